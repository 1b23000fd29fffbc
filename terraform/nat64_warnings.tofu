# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Only OpenTofu 1.8 and later reads this file. With Terraform, the output subnets_without_dns64 has the same list.

check "dns64" {
  assert {
    condition     = length(local.subnets_without_dns64) == 0
    error_message = "DNS64 is disabled in ${replace(join(", ", local.subnets_without_dns64), local.long_text, "$1 ... $2")}, so IPv6-only clients there cannot reach IPv4 servers by name. Set enable_dns64 = true on each aws_subnet."
  }
}
