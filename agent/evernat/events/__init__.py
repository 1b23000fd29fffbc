# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""What happens to the pair, for the journal, a webhook and an SNS topic."""
