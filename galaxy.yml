# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
namespace: evernat
name: aws
version: 0.9.0
readme: README.md
authors:
  - evernat.aws contributors
description: Highly available NAT instances for private VPC subnets, with failover that keeps the Elastic IP and open connections.
license:
  - GPL-3.0-or-later
tags:
  - aws
  - cloud
  - networking
  - nat
  - vpc
  - pacemaker
  - corosync
dependencies:
  amazon.aws: ">=11.3.0,<13.0.0"
build_ignore:
  - extensions
  - lab
  - release
  - terraform
  - tests
  - tools
  - nat-test-*
  - .checkov.yaml
  - .ci
  - .git
  - .git-blame-ignore-revs
  - .gitattributes
  - .github
  - .gitignore
  - .importlinter
  - .python-version
  - .ansible
  - .ansible-lint
  - "*.pytest_cache"
  - "*.mypy_cache"
  - "*.ruff_cache"
  - .hypothesis
  - .venv
  - changelogs/.plugin-cache.yaml
  - ruff.toml
  - mypy.ini
  - pytest.ini
  - test-requirements.txt
  - "*.tar.gz"
  - pair.yml
  - "*.pyc"
  - "*__pycache__"
