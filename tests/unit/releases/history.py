"""Let the manager of the checkout in the current folder make a history in HOME, and print it as that manager reads it.

    python history.py HOME

Its two playbooks only run on this machine.
"""

from __future__ import annotations

import json
import sys
import time
from pathlib import Path

from cairn.models import UNDER_WAY, Edit, Role, User
from cairn.server.inventory import Inventory
from cairn.server.inventory.first import adopt
from cairn.server.runs import Catalogue, Runs
from cairn.server.settings import Settings

OPS1 = User(name="ops1", role=Role.CHANGE)
HOSTS = """\
nodes:
  hosts:
    node1: {ansible_host: 127.0.0.1, ansible_connection: local}
vms:
  hosts:
    web1: {ansible_host: 127.0.0.2, vm_memory: 2GiB}
"""
TASKS = {
    "work": {"name": "Show a table", "ansible.builtin.debug": {"msg": ["VM    NODE", "web1  node1"]}},
    "refuse": {"name": "Check", "ansible.builtin.assert": {"that": False, "fail_msg": "web1: vm_memory: too much."}},
}


def collection(folder: Path) -> Path:
    """Write a collection that has the checkout's plugins, and our playbooks."""
    own = folder / "ansible_collections/cairn/hci"
    (own / "playbooks/vars").mkdir(parents=True)
    for name in ("plugins", "meta", "roles"):
        (own / name).symlink_to(Path(name).resolve())
    verbs = [{"name": name, "title": name, "playbook": f"{name}.yml"} for name in TASKS]
    (own / "playbooks/vars/verbs.yml").write_text(json.dumps({"verbs": verbs}))
    for name, task in TASKS.items():
        (own / f"playbooks/{name}.yml").write_text(
            json.dumps([{"hosts": "nodes", "gather_facts": False, "tasks": [task]}])
        )
    return folder


def main(home: Path) -> None:
    """Adopt an inventory, change it, and run both playbooks."""
    settings = Settings(home=home, collections=collection(home / "collections"))
    (home / "laptop").mkdir()
    (home / "laptop/hosts").write_text(HOSTS)
    adopt(settings, home / "laptop")
    inventory = Inventory(settings)
    base = inventory.head()
    commit = inventory.commit([Edit(host="web1", settings={"vm_memory": "4GiB"})], "More memory", OPS1, base)
    inventory.advance(commit, base, "It swaps", OPS1)
    runs = Runs(settings, inventory, Catalogue(settings))
    names = [runs.start(verb, {}, OPS1).id for verb in TASKS]
    while any(runs.get(name).state in UNDER_WAY for name in names):
        runs.look()
        time.sleep(0.1)
    found = {name: {"run": runs.get(name).model_dump(mode="json"), "output": runs.output(name)} for name in names}
    print(json.dumps({"runs": found, "changes": [change.model_dump(mode="json") for change in inventory.log()]}))
    inventory.reader.close()


if __name__ == "__main__":
    main(Path(sys.argv[1]))
