"""Commands for a node that read and change the table of the VMs."""

from __future__ import annotations

import shlex

# Runs a script with a node's library.
PYTHON = "PYTHONPATH=/usr/local/lib/cairn/library/current python3"
IMPORTS = """
import json
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha import stored
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.view import read_view
"""


def command(script: str) -> str:
    """Return the command that runs a script."""
    return f"{PYTHON} -c {shlex.quote(IMPORTS + script)}"


def changing(expression: str) -> str:
    """Return the command that changes the `table` behind the back of site.yml."""
    return command(f"stored.order(lambda table: {expression})")


# Prints `homes`, the node of each VM that runs; `off`, those that should run and don't; `unfinished`, what is left of
# migrations and drains; `away`, the VMs that a drained node takes back; and whether the cluster is `busy` or `stopped`.
VIEW = command("""
view = read_view(5)
vms, nodes = view.table.vms.items(), view.table.nodes.items()
homes = {name: one["nodes"][0] for name, one in view.vms.items() if one["role"] == "Started"}
unfinished = [f"{name} has yet to leave {vm.node}" for name, vm in vms if vm.to or vm.copy or vm.evicted]
unfinished += [f"{name} is being emptied" for name, node in nodes if node.drain or node.leaving]
away = [name for name, vm in vms if vm.home]
found = {"homes": homes, "off": view.off, "unfinished": unfinished, "away": away}
print(json.dumps(found | {"busy": view.busy, "stopped": view.table.stopped}))
""")
# Prints what changes with each write to the table, or to the reports of the nodes.
REVISIONS = command("""
with stored.opened() as store:
    print(store.revision(stored.TABLE), store.revision(stored.REPORTS))
""")
