# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the lab: the emulator's conformance with AWS, the VPC, the hosts and the benchmarks."""
