# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Only OpenTofu 1.8 and later reads this file. With Terraform, the output webhook_warnings has the same warning.

check "monitoring_webhook" {
  assert {
    condition     = length(local.webhook_warnings) == 0
    error_message = join("\n", [for warning in local.webhook_warnings : "settings.${warning}"])
  }
}
