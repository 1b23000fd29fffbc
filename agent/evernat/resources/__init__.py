# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""What every kind of service does on a host, whatever moves: an interface (`eni/`), or an Elastic IP (`eip/`)."""
