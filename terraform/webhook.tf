# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Finds a webhook whose token or password would cross a network in clear text. webhook_warnings.tofu shows the warning.
# A name does not show whether its server is private, so the instances check the address before they send a secret.

locals {
  # The instances ignore spaces, invisible characters and typographic quotes around a pasted value.
  webhook_texts = {
    for name in ["monitoring_webhook", "monitoring_webhook_token"] :
    name => try(lower(replace(var.settings[name], "/^[\\s\\pZ\\p{Cf}\u2018-\u201e]+|[\\s\\pZ\\p{Cf}\u2018-\u201e]+$/", "")), "")
  }
  # The parts of an http:// URL. Any other URL counts as loopback.
  webhook_parts = try(
    regex("^http://(?P<login>[^/?#]*@|)(?P<host>\\[[^/?#]*\\]|[^/?#:]*)", local.webhook_texts.monitoring_webhook),
    { login = "", host = "localhost" },
  )

  webhook_has_secret  = local.webhook_texts.monitoring_webhook_token != "" || !contains(["", "@", ":@"], local.webhook_parts.login)
  webhook_is_loopback = can(regex("^(localhost|127(\\.[0-9]+){3}|\\[::1\\])$", local.webhook_parts.host))

  # The warning quotes nothing, so it is not sensitive even if the settings are.
  webhook_is_exposed = local.webhook_has_secret && !local.webhook_is_loopback
  webhook_warnings = !try(nonsensitive(local.webhook_is_exposed), local.webhook_is_exposed) ? [] : [
    "monitoring_webhook begins with http://, so anyone on the network path can read its token or password. If its address is public, the instances send it no events. Use https://, or leave the token or password out."
  ]
}

# This file must work without the others, because its test evaluates it alone.
# tflint-ignore: terraform_standard_module_structure
output "webhook_warnings" {
  description = "A warning if `settings.monitoring_webhook` would get a token or password over `http://`."
  value       = local.webhook_warnings
}
