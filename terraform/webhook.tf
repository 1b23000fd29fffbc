# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Finds a webhook whose token or password would cross the internet in clear text. checks.tf refuses it.
# tests/emulator/terraform/test_webhook_input.py compares this file with plugins/plugin_utils/_settings_checks.py.

locals {
  # Hosts that cannot be on the internet.
  private_host_patterns = [
    "(10|127)(\\.[0-9]+){3}",
    "(192\\.168|169\\.254|172\\.(1[6-9]|2[0-9]|3[01])|100\\.(6[4-9]|[7-9][0-9]|1[01][0-9]|12[0-7]))(\\.[0-9]+){2}",
    "\\[(::1|(f[cd][0-9a-f]|fe[89ab])[0-9a-f]:.*)\\]",
    "[a-z_][a-z0-9_-]*",
    ".+\\.(internal|local|localhost|localdomain|home\\.arpa|intranet|private|corp|home|lan)\\.?",
  ]

  # The instances ignore spaces, invisible characters and typographic quotes around a pasted value.
  webhook_texts = {
    for name in ["monitoring_webhook", "monitoring_webhook_token"] :
    name => try(lower(replace(var.settings[name], "/^[\\s\\pZ\\p{Cf}\u2018-\u201e]+|[\\s\\pZ\\p{Cf}\u2018-\u201e]+$/", "")), "")
  }
  # The parts of an http:// URL. Any other URL counts as private.
  webhook_parts = try(
    regex("^http://(?P<login>[^/?#]*@|)(?P<host>\\[[^/?#]*\\]|[^/?#:]*)", local.webhook_texts.monitoring_webhook),
    { login = "", host = "localhost" },
  )

  webhook_has_secret     = local.webhook_texts.monitoring_webhook_token != "" || !contains(["", "@", ":@"], local.webhook_parts.login)
  exposes_webhook_secret = local.webhook_has_secret && !can(regex("^(${join("|", local.private_host_patterns)})$", local.webhook_parts.host))
}
