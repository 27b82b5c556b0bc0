---
namespace: cairn
name: hci
version: 2.0.0
readme: README.md
authors:
  - The cairn.hci authors
description: A hyper-converged cluster (KVM, libvirt, Ceph) and its virtual machines on stock Debian servers, from one inventory
license:
  - GPL-3.0-or-later
tags: [infrastructure, linux, storage, virtualization, kvm, libvirt, ceph, debian, cluster, hci]
dependencies: {}
# A placeholder, because Galaxy refuses a collection without this key. Before you publish it, write the URL of your repository.
repository: https://git.example.com/cairn.hci.git
# The artifact holds what a user of the collection needs; the links below collections/ must never be in it.
build_ignore:
  - .ansible-lint
  - .ansible
  - .cache
  - .ci
  - .config
  - .gitignore
  - .hypothesis
  - .mypy_cache
  - .pytest_cache
  - .ruff_cache
  - .schemathesis
  - "*.tar.gz"
  - Makefile
  - ansible.cfg
  - benchmarks
  - build
  - changelogs/.plugin-cache.yaml
  - collections
  - context
  - docs/generate.py
  - execution-environment.yml
  - installer
  - inventories/lab
  - inventories/lab-mirrored
  # The handbook's places for your own inventory, with its secrets.
  - inventories/mine
  - inventories/restored
  - inventory
  - lab
  - molecule
  - pyproject.toml
  - requirements-*
  # These need the lab or the repository's history.
  - tests/awx.py
  - tests/changed.*
  - tests/console
  - tests/execution_environment.sh
  - tests/lab
  - tests/quick_ansible.py
  - tests/releases.yml
  - tests/unit
