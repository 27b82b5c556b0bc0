"""How Ansible reaches VMs with an address from a pool, in any playbook with the cluster's inventory."""

from __future__ import annotations

import os
from pathlib import Path

from tests.unit.programs import ansible

INVENTORY = """
nodes:
  hosts: {node1: {ansible_host: 192.0.2.11}, node2: {ansible_host: 192.0.2.12}}
  vars:
    ansible_user: root
    ansible_ssh_private_key_file: "{{ inventory_dir }}/key"
    network_bridges: {lan: {pool: 192.0.2.100-192.0.2.199}}
vms:
  hosts:
    web1:
    web2: {vm_nics: [{network: lan, name: front, address: pool}]}
    older:
    fixed: {ansible_host: 192.0.2.7}
  vars: {vm_image: debian, vm_nics: [{network: lan}]}
"""
PLAY = """
- hosts: localhost
  gather_facts: false
  tasks:
    - debug: {msg: "{{ groups['vms'] | map('extract', hostvars, 'ansible_host') | join(' ') }}"}
    - debug: {msg: "again {{ hostvars['web1'].ansible_host }}"}
"""
RECORDS = '{"web1": {"lan": "192.0.2.137"}, "web2": {"front": "192.0.2.104"}, "fixed": {"lan": "192.0.2.1"}}'


def play(folder: Path, answer: str) -> tuple[str, list[str]]:
    """Run the playbook while node1 is down. Return its output, and the arguments of each ssh."""
    (folder / "hosts").write_text(INVENTORY)
    (folder / "play.yml").write_text(PLAY)
    (folder / "ssh").write_text(
        f'#!/bin/sh\necho "$@" >>{folder}/calls\ncase "$*" in *192.0.2.11*) exit 255;; esac\n{answer}\n'
    )
    (folder / "ssh").chmod(0o755)
    settings = {"PATH": f"{folder}:{os.environ['PATH']}", "ANSIBLE_STDOUT_CALLBACK": "default"}
    done = ansible("playbook", "-i", folder / "hosts", folder / "play.yml", **settings)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout + done.stderr, (folder / "calls").read_text().splitlines()


def test_a_run_asks_the_nodes_once(tmp_path: Path) -> None:
    output, calls = play(tmp_path, f"echo Welcome; echo '{RECORDS}'")
    assert "192.0.2.137 192.0.2.104 older 192.0.2.7" in output
    assert "again 192.0.2.137" in output
    assert len(calls) == 2
    assert calls[1].endswith(f"-i {tmp_path}/key root@192.0.2.12 cat /etc/cairn/addresses.json")


def test_a_cluster_that_is_down_stops_no_playbook(tmp_path: Path) -> None:
    output, calls = play(tmp_path, "exit 255")
    assert "web1 web2 older 192.0.2.7" in output
    assert "No node answers over SSH" in output
    assert len(calls) == 2
