# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The inventory that playbooks/bootstrap.yml writes, and the encrypted files beside it.

Private to the collection.
"""

from __future__ import annotations

import json
import sys
import textwrap
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import yaml
from ansible.errors import AnsibleError
from ansible.parsing.vault import VaultLib, VaultSecret

from ...module_utils.base.command import CommandFailed, run
from ...module_utils.base.formats import versioned
from ...module_utils.base.resource import Object, ResourceError
from ..cluster.store import store_kind
from ..common.archive import RECOVERY
from . import laptop
from .dialog import UNCHANGED, prompt
from .proposal import usual

HOSTS, KEYS, VAULT = "hosts", "group_vars/nodes/keys.yml", "group_vars/manager/vault.yml"
STORAGE_KEYS = "group_vars/storage_vms/keys.yml"
# The variables that nodes may share, in their order in the file.
SHARED = {
    "network_bonds": "Ports that stand in for each other.",
    "network_vlans": "VLANs that the servers already have.",
    "network_bridges": "The bridge for VMs, which also has the server's address.",
    "network_storage": "The network for Ceph and live migration. Each node gets an address there, and keeps it.",
    "ceph_osd_memory": "Less than the usual 4GiB for each disk, to leave memory for VMs.",
    "ha_watchdog": "Resets a node that has lost the others. Remove it to fence only at the storage.",
    "base_ntp_servers": "The time servers that the servers have used so far.",
}
WITHOUT_CEPH = {
    "network_storage": "The network for the copies and live migration. Each node gets an address there, and keeps it.",
    "ha_watchdog": "Resets a node that has lost the others.",
}
TEMPLATE = """\
# Written by playbooks/bootstrap.yml, and yours to edit. docs/variables.md lists all variables.
nodes:
  hosts:
    # {storage} uses exactly these disks.
{hosts}
  vars:
    ansible_user: root
{shared}
vms:{children}
  hosts:
    # The manager. Add your own VMs here, or in its console.
    console: {{ansible_host: {manager}, vm_vcpus: 2, vm_memory: 2GiB, vm_disks: [{{size: 20GiB}}]}}
  vars:
    ansible_user: debian
    ansible_ssh_common_args: -o StrictHostKeyChecking=accept-new
    vm_images: {images}
    vm_image: debian-13
    vm_nics: {nics}
manager:
  hosts: {{console: }}
"""
STORAGE_VMS = """\
storage_vms:
  hosts:
    # Each runs the OSDs of a node with ceph_osd_placement: vm. Its memory and CPUs follow the number of disks.
{hosts}
  vars:
    vm_disks: [{{size: 20GiB}}]
"""


def flow(value: Any) -> str:
    """A value as YAML on one line."""
    return yaml.safe_dump([value], default_flow_style=True, sort_keys=False, width=sys.maxsize).strip()[1:-1]


def compose(
    nodes: dict[str, Object], manager: str, network: str, image: str, storage_vms: dict[str, Object] | None = None
) -> str:
    """The text of an inventory. What all nodes have is written for the group, with the value that most of them have."""
    everywhere = [name for name in SHARED if all(name in variables for variables in nodes.values())]
    shared = {name: usual(variables[name] for variables in nodes.values()) for name in everywhere}

    def lines(name: str, variables: Object) -> Iterator[str]:
        own = {key: value for key, value in variables.items() if shared.get(key) != value}
        if len(line := f"    {flow(name)}: {flow(own)}") <= 140:
            yield line
        else:
            yield from [f"    {flow(name)}:", *(f"      {key}: {flow(value)}" for key, value in own.items())]

    store = store_kind([variables.get for variables in nodes.values()])
    storage, comments = {"Ceph": ("Ceph", SHARED), "etcd": ("The mirrored pool", SHARED | WITHOUT_CEPH)}[store.name]
    text = TEMPLATE.format(
        storage=storage,
        children="\n  children: {storage_vms: }" if storage_vms else "",
        hosts="\n".join(line for name, variables in nodes.items() for line in lines(name, variables)),
        shared="\n".join(f"    # {comments[name]}\n    {name}: {flow(value)}" for name, value in shared.items()),
        manager=manager,
        images=flow({"debian-13": {"path": image}}),
        nics=flow([{"network": network}]),
    )
    stores = [line for name, variables in (storage_vms or {}).items() for line in lines(name, variables)]
    return text + (STORAGE_VMS.format(hosts="\n".join(stores)) if stores else "")


def is_ours(folder: Path) -> bool:
    """Whether an earlier run has written an inventory. Raise ResourceError if somebody else has."""
    if (folder / HOSTS).exists() and not (folder / VAULT).exists():
        raise ResourceError(
            f"{folder / HOSTS} exists, and was not written by this playbook; apply it with playbooks/site.yml, or "
            f"choose another folder with -e inventory=FOLDER. {UNCHANGED}"
        )
    return (folder / HOSTS).exists()


def encrypted(text: str, passphrase: str) -> str:
    """A text as Ansible Vault encrypts it."""
    return str(VaultLib().encrypt(text, VaultSecret(passphrase.encode())).decode())


def decrypted(text: str, passphrase: str) -> str | None:
    """The inverse; None if the passphrase is wrong."""
    try:
        return str(VaultLib([("default", VaultSecret(passphrase.encode()))]).decrypt(text).decode())
    except AnsibleError:
        return None


def passphrase_for(text: str, folder: Path, given: str | None) -> str:
    """Return the passphrase that opens a text: the given one, the one that this machine keeps, or the answer."""
    kept = laptop.passphrase_file(folder)
    if not given and kept.exists() and decrypted(text, found := kept.read_text(encoding="utf-8").strip()) is not None:
        return found
    found = str(given or prompt("Passphrase of the cluster:", "the variable passphrase", secret=True)).strip()
    if decrypted(text, found) is None:
        raise ResourceError(f"That is not the passphrase of this cluster; use the one from its first run. {UNCHANGED}")
    return found


def unlock(folder: Path, given: str | None) -> str:
    """Return the passphrase of an inventory that exists."""
    text = textwrap.dedent((folder / VAULT).read_text(encoding="utf-8").partition("!vault |\n")[2])
    return passphrase_for(text, folder, given)


def create_folder(folder: Path, text: str, host_keys: dict[str, list[str]], *, storage_vms: bool = False) -> None:
    """Write an inventory with all that belongs to it. Its main file comes last: with it, the rest is there."""
    # They may be the only keys to a cluster whose inventory was deleted.
    for old in (laptop.passphrase_file(folder), folder / RECOVERY):
        if old.exists():
            old.rename(f"{old}.{old.stat().st_mtime_ns}")
    passphrase, key = laptop.new_passphrase(), laptop.scratch("recovery_key")
    run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "cairn-recovery", "-f", str(key))
    laptop.write_safely(laptop.passphrase_file(folder), f"{passphrase}\n", 0o600)
    recovery = {
        "usage": "ansible-playbook playbooks/bootstrap.yml -e restore=ADDRESS_OF_A_NODE -e recovery=THIS_FILE",
        "ssh_key": key.read_text(encoding="ascii"),
        "host_keys": host_keys,
    }
    laptop.write_safely(
        folder / RECOVERY, encrypted(json.dumps(versioned("recovery", recovery), indent=1), passphrase), 0o600
    )
    key.unlink()
    public = key.with_suffix(".pub").read_text(encoding="ascii").strip()
    keys = "".join(f"  - {flow(line)}\n" for line in (laptop.ensure_own_key(), public))
    laptop.write_safely(folder / KEYS, f"# These keys may log in to all nodes as root.\nbase_ssh_keys:\n{keys}")
    if storage_vms:
        laptop.write_safely(folder / STORAGE_KEYS, f"# These keys may log in to new storage VMs.\nvm_ssh_keys:\n{keys}")
    value = textwrap.indent(encrypted(passphrase, passphrase), "  ")
    comment = "# The passphrase, encrypted with itself: that is how the manager gets it."
    laptop.write_safely(folder / VAULT, f"{comment}\nmanager_vault_password: !vault |\n{value}")
    laptop.write_safely(folder / HOSTS, text)


def read_groups(folder: Path, passphrase: str) -> dict[str, dict[str, Object]]:
    """The variables of the hosts in nodes, manager and storage_vms. Raise ResourceError if they can't be read."""
    laptop.write_safely(laptop.scratch("passphrase"), passphrase, 0o600)
    command = (sys.executable, "-m", "ansible", "inventory", "--list", "-i", str(folder / HOSTS))
    strict = {"ANSIBLE_INVENTORY_UNPARSED_FAILED": "true", "ANSIBLE_INVENTORY_ENABLED": "yaml", "ANSIBLE_NOCOLOR": "1"}
    try:
        listed = json.loads(run(*command, f"--vault-password-file={laptop.scratch('passphrase')}", environment=strict))
    except CommandFailed as error:
        reason = " ".join(error.words.partition("\n\n")[0].split())
        raise ResourceError(f"{folder / HOSTS} can't be read ({reason}); correct it.") from None

    def hosts(group: str) -> list[str]:
        entry = listed.get(group, {})
        return [*entry.get("hosts", []), *(host for child in entry.get("children", []) for host in hosts(child))]

    variables = listed["_meta"]["hostvars"]
    found = {
        group: {name: {"ansible_host": name} | variables.get(name, {}) for name in hosts(group)}
        for group in ("nodes", "manager", "storage_vms")
    }
    if not (found["nodes"] and found["manager"]):
        raise ResourceError(f"{folder / HOSTS} needs hosts in the groups nodes and manager; correct it.")
    return found


def handed_on(folder: Path, passphrase: str, groups: dict[str, dict[str, Object]]) -> Object:
    """Let this machine work with the cluster, and return what the rest of playbooks/bootstrap.yml needs to know."""
    laptop.write_safely(laptop.passphrase_file(folder), f"{passphrase}\n", 0o600)
    laptop.keep_host_keys()
    manager, node = (next(iter(groups[name].values())) for name in ("manager", "nodes"))
    port = manager.get("manager_port", 443)
    return {
        "folder": str(folder.resolve()),
        "passphrase_file": str(laptop.passphrase_file(folder)),
        "declared_keys": node.get("base_ssh_keys", []),
        "own_key": laptop.ensure_own_key(),
        "console": f"https://{manager['ansible_host']}{'' if port == 443 else f':{port}'}",
        "image": ((manager.get("vm_images") or {}).get(manager.get("vm_image")) or {}).get("path"),
    }
