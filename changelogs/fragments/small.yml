# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - The manual states the cost of AWS Config while a peer is missing, and the yearly renewal of Terraform's AMI. See the production checklist.
  - A variable with another role's prefix gets a hint.
bugfixes:
  - The acceptance test does not repeat ``destroy`` when the credentials have expired.
