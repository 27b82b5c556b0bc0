"""Rules for the folders below plugins/ and for the imports between them."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator
from fnmatch import fnmatch
from pathlib import Path

import pytest
from ansible_collections.cairn.hci.plugins.plugin_utils.runs import programs

ROOT = Path(__file__).resolve().parents[2]
PLUGINS = ROOT / "plugins"
PACKAGE = "ansible_collections.cairn.hci.plugins."
# Code that runs on the nodes, with a folder for each thing that it talks to. A folder may only import from itself and
# from the lines above its own.
LAYERS = (
    {"module_utils"},
    {"module_utils/capacity", "module_utils/support"},
    {"module_utils/balance"},
    {"module_utils/network", "module_utils/disk", "module_utils/image", "module_utils/ovn"},
    {"module_utils/node", "module_utils/pools", "module_utils/tiny", "module_utils/vsphere"},
    {"module_utils/ceph", "module_utils/discovery", "module_utils/installer"},
    {"module_utils/store"},
    {"module_utils/operations"},
    {"module_utils/osd"},
    {"module_utils/pools/ceph", "module_utils/pools/directory", "module_utils/pools/lvm"},
    {"module_utils/pools/local", "module_utils/pools/nfs", "module_utils/pools/san", "module_utils/pools/stored"},
    {"module_utils/pools/mirrored"},
    {"module_utils/pools/storage"},
    {"module_utils/adoption", "module_utils/libvirt"},
    {"module_utils/base_images", "module_utils/pacemaker"},
    {"module_utils/ha"},
    {"module_utils/migrate", "module_utils/services"},
    {"module_utils/snapshot"},
    {"module_utils/health", "module_utils/mirror", "module_utils/relocation", "module_utils/trash"},
    {"module_utils/backup", "module_utils/look"},
    {"module_utils/restore", "module_utils/usage", "module_utils/benchmark", "module_utils/schedule"},
    {"module_utils/selftest", "module_utils/transfer"},
    {"module_utils/verbs"},
    # The programs of the nodes, and those that the manager runs there.
    {"module_utils/agent", "module_utils/command_line", "module_utils/watch"},
    {"module_utils/steps"},
    # Modules are sent to a node without the controller's code, and are never imported.
    {"modules"},
)
# Code that runs on the controller, under the same rule. It may also import the nodes' code, of which it only runs pure
# functions.
CONTROLLER = (
    {"plugin_utils/common", "plugin_utils/internals"},
    {"plugin_utils/capacity", "plugin_utils/cluster"},
    {"plugin_utils/read"},
    {"plugin_utils/reports", "plugin_utils/runs"},
    {"plugin_utils/actions", "plugin_utils/ha", "plugin_utils/services"},
    {"plugin_utils/vm"},
    {"plugin_utils/guest_networks", "plugin_utils/storage"},
    {"plugin_utils/planning"},
    # One task each.
    {"plugin_utils/bootstrap", "plugin_utils/selftest", "plugin_utils/support", "plugin_utils/verbs"},
    {"plugin_utils/adoption", "plugin_utils/work", "plugin_utils/xcp"},
    {"action", "callback", "filter", "inventory", "lookup", "vars"},
)
KNOW_ALL_POOLS = ("assignment", "creation", "disposal", "images", "places", "secure_boot", "seeds", "storage")
# Ceph itself: our code for it, its bindings, and the connection behind the pools.
CEPH = re.compile(
    r"module_utils\.(ceph|osd|pools\.ceph|store\.ceph\w*)[ .]|^ *import (rados|rbd)\b|storage\.(ceph|cluster)\b"
    r"|basics import (\([^)]*|.*)\b(rados|rbd|ceph_client)\b|basics\.(rados|rbd|ceph_client)\b",
    re.MULTILINE,
)
# The files that may use it. All others ask a pool, the store or the mark.
MAY_USE_CEPH = (
    # What is behind these three.
    "module_utils/pools/ceph/*",
    "module_utils/pools/storage.py",
    "module_utils/store/opener.py",
    # Their subject is Ceph. In other packages, the file's name says so.
    *(f"module_utils/{name}/*" for name in ("ceph", "osd", "adoption", "mirror", "services")),
    "module_utils/*/ceph*.py",
    *(f"module_utils/agent/{name}.py" for name in ("maintenance", "start_nfs", "steering")),
    *(f"module_utils/{name}.py" for name in ("benchmark/run", "benchmark/storage", "usage/report")),
    *(f"modules/{name}.py" for name in ("ceph_*", "rbd_*", "outdated_info", "s3_user")),
    *(f"module_utils/steps/{name}.py" for name in ("mirrored_vm", "rbd_import")),
    *(f"plugin_utils/{name}/*" for name in ("adoption", "services", "storage")),
    *(f"plugin_utils/{name}.py" for name in ("cluster/ceph", "cluster/members", "ha/domains", "vm/storage_vms")),
    *(f"plugin_utils/{name}.py" for name in ("planning/adoption", "planning/inherited", "common/specs")),
    "plugin_utils/actions/reported.py",
    "filter/maintenance.py",
    "doc_fragments/_ceph.py",
    "cairn/server/cluster/news/ceph.py",
    # Where there is Ceph, seeds and the variables of UEFI are RBD images.
    "modules/cloud_init_seed.py",
    "module_utils/steps/secure_boot_certificates.py",
)

# The files that may ask whether the cluster has Ceph. All others ask what they have chosen for what they need.
MAY_ASK_FOR_CEPH = {
    # They find it out, or report it.
    *(f"plugins/module_utils/{name}.py" for name in ("store/opener", "look/node")),
    *("plugins/modules/node_info.py", "plugins/plugin_utils/cluster/inventory.py"),
    "plugins/plugin_utils/bootstrap/inventory_folder.py",
    # They choose the code, the settings or the tasks of a store.
    *(f"plugins/module_utils/{name}.py" for name in ("look/store", "selftest/store", "watch/watcher", "watch/etcd")),
    *(f"plugins/module_utils/pools/{name}.py" for name in ("images", "parts", "storage")),
    *(f"plugins/plugin_utils/{name}.py" for name in ("cluster/etcd", "planning/plan")),
    *("playbooks/store/part.yml", "roles/ha/vars/main.yml"),
    # They measure Ceph, or name it in a sentence.
    *(f"plugins/module_utils/{name}.py" for name in ("benchmark/run", "usage/report", "selftest/failover")),
    "plugins/plugin_utils/planning/room.py",
    *(f"playbooks/{name}.yml" for name in ("benchmark", "rolling/ask_updates", "rolling/upgrade")),
    # They do more without Ceph, because each node then has volumes of its own.
    *(f"playbooks/{name}.yml" for name in ("trash", "vm/import", "node/erase", "rolling/await_storage")),
}

# The files that may import pacemaker/. All others ask ha/ where a VM runs, and to start, stop or move it.
PACEMAKER_ITSELF = (
    "module_utils/pacemaker/*",
    "module_utils/ha/*",
    # The service that makes the migrations for it, and the readers of its state.
    *(f"module_utils/migrate/{name}.py" for name in ("holds", "mover", "service", "turns")),
    "*/pacemaker.py",
    # The modules whose work is in that package.
    *(f"modules/{name}.py" for name in ("balance_info", "cib", "cluster_node*", "vm", "vm_power")),
    *(f"{kind}/{name}.py" for kind in ("modules", "action") for name in ("migration", "settle")),
    *(f"module_utils/steps/{name}.py" for name in ("vm_receive", "vm_steps")),
)
# Membership, fencing, sleeping nodes, and the addresses of services.
PACEMAKER_FOR_NODES = (
    *(f"module_utils/{name}.py" for name in ("command_line/show", "look/health", "look/node")),
    *(f"module_utils/{name}.py" for name in ("schedule/job", "schedule/switch", "selftest/bmc", "services/cib")),
    *(f"plugin_utils/{name}.py" for name in ("planning/preflight", "selftest/plan")),
    *(f"cairn/server/cluster/{name}.py" for name in ("outlook/places", "picture/nodes", "picture/problems")),
    "filter/ha.py",
)
PACEMAKER_FOR_VMS = {
    "module_utils/schedule/move.py",
    "module_utils/schedule/need.py",
    "module_utils/selftest/failover.py",
    "module_utils/selftest/guests.py",
    "plugin_utils/reports/status.py",
}
# What the files for nodes may not name.
PACEMAKERS_VMS = re.compile(r"\b(resource_id|vm_of|moves\.(vms|running_on)|cli\.resources|where_running)\(")


def folder(path: Path) -> str:
    """Return the folder of a file or package, relative to plugins/. The files that know all pools are above them."""
    if path.parent == PLUGINS / "module_utils/pools" and path.stem in KNOW_ALL_POOLS:
        return "module_utils/pools/storage"
    return str(path.parent.relative_to(PLUGINS))


def imported(path: Path) -> Iterator[Path]:
    """Return the files of the collection that a file imports."""
    for node in ast.walk(ast.parse(path.read_text())):
        if isinstance(node, ast.ImportFrom) and (node.module or "").startswith(PACKAGE):
            found = PLUGINS / str(node.module).removeprefix(PACKAGE).replace(".", "/")
            yield from (found / name.name for name in node.names) if found.is_dir() else [found]


def allowed(own: str) -> set[str]:
    """Return the folders from which the files of a folder may import."""
    layers = (*LAYERS, *CONTROLLER)
    below = next(number for number, layer in enumerate(layers) if own in layer)
    return {own, *set().union(*layers[:below])} - {"modules", *CONTROLLER[-1]}


def test_imports_run_downwards() -> None:
    files = [path for path in PLUGINS.rglob("*.py") if folder(path) != "doc_fragments"]
    wrong = [
        f"{path.relative_to(PLUGINS)} imports {other.relative_to(PLUGINS)}.py"
        for path in files
        for other in imported(path)
        if folder(other) not in allowed(folder(path))
    ]
    assert len(files) > 100
    assert wrong == []


def test_only_code_about_ceph_uses_it() -> None:
    files = [(path, top) for top in (PLUGINS, ROOT / "manager") for path in top.rglob("*.py")]
    users = [str(path.relative_to(top)) for path, top in files if CEPH.search(path.read_text())]
    assert [name for name in users if not any(fnmatch(name, pattern) for pattern in MAY_USE_CEPH)] == []
    assert [pattern for pattern in MAY_USE_CEPH if not any(fnmatch(name, pattern) for name in users)] == []


def test_few_files_ask_whether_there_is_ceph() -> None:
    tops, kinds = ("plugins", "roles", "playbooks", "manager/cairn"), {".py", ".yml", ".j2", ".html"}
    files = [path for top in tops for path in (ROOT / top).rglob("*") if path.suffix in kinds]
    assert {str(path.relative_to(ROOT)) for path in files if "has_ceph" in path.read_text()} <= MAY_ASK_FOR_CEPH


def test_five_files_know_that_pacemaker_runs_the_vms() -> None:
    files = [(path, top) for top in (PLUGINS, ROOT / "manager") for path in top.rglob("*.py")]
    texts = {str(path.relative_to(top)): path.read_text() for path, top in files}
    users = {name for name, text in texts.items() if f"{PACKAGE}module_utils.pacemaker" in text}
    outside = {name for name in users if not any(fnmatch(name, pattern) for pattern in PACEMAKER_ITSELF)}
    assert outside == {*PACEMAKER_FOR_NODES, *PACEMAKER_FOR_VMS}
    assert [name for name in PACEMAKER_FOR_NODES if PACEMAKERS_VMS.search(texts[name])] == []
    assert len(PACEMAKER_FOR_VMS) <= 5


def needed(path: Path, found: set[str]) -> set[str]:
    """Return a file below module_utils and all that it imports, directly or not."""
    name = f"{path.with_suffix('').relative_to(programs.FOLDER.resolve())}.py"
    if name not in found:
        found.add(name)
        for other in imported(path.with_suffix(".py")):
            needed(other, found)
    return found


@pytest.mark.parametrize(
    ("program", "shared"),
    [
        *((f"agent.{name}", ["basics.py", "etcd.py"]) for name in ("fence_cairn_storage", "guard", "power", "tpm")),
        ("agent.lookout", ["basics.py", "etcd.py"]),
        ("agent.fence_cairn_bmc", []),
        ("node.redfish", ["node/redfish.py"]),
    ],
)
def test_fencing_depends_on_little(program: str, shared: list[str]) -> None:
    files = needed(PLUGINS / "module_utils" / program.replace(".", "/"), set())
    assert sorted(name for name in files if not name.startswith("agent/")) == shared
    assert programs.needed(program).keys() == files, "a daemon would miss a change of its code"


def test_the_programs_of_the_nodes_are_in_the_library() -> None:
    """Except for those that run without it: in Ceph's manager, and beside the installer's image."""
    files = [path for path in ROOT.glob("roles/*/files/**/*") if path.is_file() and "__pycache__" not in path.parts]
    found = [path.name for path in files if path.suffix == ".py" or b"from __future__" in path.read_bytes()]
    assert sorted(found) == ["bcrypt.py", "cairn_pxe.py", "sitecustomize.py"]


def test_a_task_file_has_under_80_lines() -> None:
    assert [path for path in ROOT.glob("roles/*/tasks/*.yml") if path.read_text().count("\n") >= 80] == []
