"""The playbooks of the verbs that are one call: those whose entry in playbooks/vars/verbs.yml has a `play`."""

from __future__ import annotations

import importlib
import sys
from pathlib import Path
from typing import Any

import yaml

ROOT = Path(__file__).resolve().parent.parent
PLAYBOOK = """\
---
# ansible-playbook playbooks/{playbook} {usage}
# Made by `make docs`; edit its entry in playbooks/vars/verbs.yml, or its function in plugins/module_utils/verbs/.
- name: Get the state of the nodes
  ansible.builtin.import_playbook: {up}steps/ask.yml
  vars:
    _verb: {check}
    need_images: "{{{{ storage_pools | default(none) is mapping }}}}"
    need_lock: false # The VM is claimed instead.
    need_pacemaker: {pacemaker}

- name: {play}
  hosts: "{{{{ query('cairn.hci.decided', '_asked.with_disks') }}}}"
  gather_facts: false
  tasks:
    - name: {step}
      cairn.hci.step:
        run_verb:
          verb: {path}
          answers:
{answers}
          nodes: "{{{{ groups['nodes'] }}}}"
          storage_vms: "{{{{ groups['storage_vms'] | default([]) }}}}"
"""
# The answers that are not simply the variable of their name. `named` stands for the VMs of the verb.
DERIVED = {
    "vms": "_asked.vms_at[inventory_hostname] | default(vms | default([], true), true)",
    "shutdown_timeout": "{named} | cairn.hci.shutdown_timeout(hostvars)",
}


def playbook(entry: dict[str, Any], verb: Any) -> str:
    """Return the playbook of an entry and its function."""
    names = [one.name for one in verb.parameters()]
    named = "(vms | cairn.hci.comma_separated)" if "vms" in names else "[vm]"
    values = {name: DERIVED.get(name, f"{name} | default('')").format(named=named) for name in names}
    needed = {one["name"]: one.get("required") for one in entry.get("questions", []) if one["name"] in names}
    return PLAYBOOK.format(
        playbook=entry["playbook"],
        usage=" ".join(f"-e {name}=..." if required else f"[-e {name}=...]" for name, required in needed.items()),
        up="../" * entry["playbook"].count("/"),
        check=entry.get("check", "none"),
        pacemaker='"{{ ha_enabled | default(true) }}"' if entry.get("about") == "vm" else "false",
        play=entry["play"],
        step=verb.step,
        path=verb.path,
        answers="\n".join(f'            {name}: "{{{{ {value} }}}}"' for name, value in values.items()),
    )


def playbooks() -> dict[Path, str]:
    """Return the text of each, by its file."""
    sys.path.append(str(ROOT / "collections"))
    verbs = importlib.import_module("ansible_collections.cairn.hci.plugins.module_utils.verbs.table").VERBS
    entries = yaml.safe_load((ROOT / "playbooks/vars/verbs.yml").read_text())["verbs"]
    return {ROOT / "playbooks" / one["playbook"]: playbook(one, verbs[one["name"]]) for one in entries if "play" in one}
