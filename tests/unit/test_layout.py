"""Rules for the folders below plugins/ and for the imports between them."""

from __future__ import annotations

import ast
import os
import re
from fnmatch import fnmatch
from functools import cache
from graphlib import TopologicalSorter
from pathlib import Path

import pytest
from ansible_collections.cairn.hci.plugins.plugin_utils.runs import programs

ROOT = Path(__file__).resolve().parents[2]
PLUGINS = ROOT / "plugins"
NODES = PLUGINS / "module_utils"
PACKAGE = "ansible_collections.cairn.hci.plugins."
# Code that runs on the nodes. A wing may only import from itself and from the lines above its own.
WINGS = (
    {"module_utils/base"},
    {"module_utils/engines"},
    {"module_utils/cluster"},
    {"module_utils/verbs"},
    {"module_utils/programs"},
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
KNOW_ALL_POOLS = ("places", "storage")
# Ceph itself: our code for it, its bindings, and the connection behind the pools.
OUR_CEPH = r"engines/(ceph/|osd/|pools/ceph/|store/ceph)"
CEPH = re.compile(
    r"^ *import (rados|rbd)\b|storage\.(ceph|cluster)\b"
    r"|basics import (\([^)]*|.*)\b(rados|rbd|ceph_client)\b|basics\.(rados|rbd|ceph_client)\b",
    re.MULTILINE,
)
# The files that may use it. All others ask a pool, the store or the mark.
MAY_USE_CEPH = (
    # What is behind these three.
    "module_utils/engines/pools/ceph/*",
    "module_utils/engines/pools/storage.py",
    "module_utils/engines/store/opener.py",
    # Their subject is Ceph. In other packages, the file's name says so.
    *(f"module_utils/*/{name}/*" for name in ("ceph", "osd", "adoption", "second_cluster", "sites", "services")),
    "module_utils/*/ceph*.py",
    *(f"module_utils/programs/agent/{name}.py" for name in ("maintenance", "start_nfs", "steering")),
    *(f"module_utils/verbs/{name}.py" for name in ("benchmark/run", "benchmark/storage", "usage/report")),
    *(f"modules/{name}.py" for name in ("ceph_*", "rbd_*", "outdated_info", "s3_user")),
    *(f"module_utils/programs/steps/{name}.py" for name in ("mirrored_vm", "rbd_import")),
    *(f"plugin_utils/{name}/*" for name in ("adoption", "services", "storage")),
    *(f"plugin_utils/{name}.py" for name in ("cluster/ceph", "cluster/members", "ha/domains", "vm/storage_vms")),
    *(f"plugin_utils/{name}.py" for name in ("planning/adoption", "planning/inherited", "common/specs")),
    "plugin_utils/actions/reported.py",
    "filter/maintenance.py",
    "cairn/server/cluster/news/ceph.py",
    # Where there is Ceph, seeds and the variables of UEFI are RBD images.
    "modules/cloud_init_seed.py",
    "module_utils/programs/steps/secure_boot_certificates.py",
)

# The files that may ask whether the cluster has Ceph. All others ask what they have chosen for what they need.
MAY_ASK_FOR_CEPH = {
    # They find it out, or document the fact.
    *("plugins/module_utils/engines/store/opener.py", "plugins/plugin_utils/cluster/inventory.py"),
    "plugins/modules/node_info.py",
    # They choose the code, the settings or the tasks of a store.
    *(f"plugins/module_utils/{name}.py" for name in ("cluster/state/store", "engines/pools/storage")),
    *(f"plugins/module_utils/programs/{name}.py" for name in ("selftest/store", "watch/watcher")),
    *(f"plugins/plugin_utils/{name}.py" for name in ("cluster/etcd", "planning/plan")),
    *("playbooks/store/part.yml", "roles/ha/vars/main.yml"),
    # They measure Ceph, or ask for its release.
    *(f"plugins/module_utils/verbs/{name}.py" for name in ("benchmark/run", "usage/report")),
    *(f"playbooks/{name}.yml" for name in ("benchmark", "rolling/ask_updates")),
    # Without Ceph, the default pool may be one that only some nodes reach.
    "playbooks/vm/import.yml",
}

# The files that may import pacemaker/. All others ask ha/ where a VM runs, and to start, stop or move it.
PACEMAKER_ITSELF = (
    "module_utils/cluster/pacemaker/*",
    "module_utils/cluster/ha/*",
    # The node's service, and the readers of its state.
    "module_utils/programs/vms/machine.py",
    "*/pacemaker.py",
    "modules/cib.py",
)
# Membership, fencing, sleeping nodes, and the addresses of services.
PACEMAKER_FOR_NODES = (
    *(f"module_utils/cluster/{name}.py" for name in ("state/health", "state/node", "services/cib")),
    *(f"module_utils/programs/{name}.py" for name in ("command_line/show", "selftest/bmc")),
    *(f"module_utils/programs/schedule/{name}.py" for name in ("job", "move", "need", "switch")),
    *(f"plugin_utils/{name}.py" for name in ("planning/preflight", "selftest/plan")),
    *(f"cairn/server/cluster/{name}.py" for name in ("outlook/places", "picture/nodes", "picture/problems")),
    "filter/ha.py",
)
PACEMAKER_FOR_VMS = {
    "module_utils/programs/selftest/failover.py",
    "plugin_utils/reports/status.py",
}
# What the files for nodes may not name.
PACEMAKERS_VMS = re.compile(r"\b(resource_id|vm_of|moves\.(vms|running_on)|cli\.resources|where_running)\(")


def folder(path: Path) -> str:
    """Return the folder of a file, relative to plugins/. The files that know all pools are above them."""
    if path.parent == NODES / "engines/pools" and path.stem in KNOW_ALL_POOLS:
        return "module_utils/engines/pools/storage"
    return str(path.parent.relative_to(PLUGINS))


def wing(path: Path) -> str:
    return "/".join(folder(path).split("/")[:2])


@cache
def imported(path: Path) -> list[Path]:
    """Return the files of the collection that a file imports."""
    files = []
    for node in ast.walk(ast.parse(path.read_text())):
        if isinstance(node, ast.ImportFrom) and (node.level or str(node.module).startswith(PACKAGE)):
            start = path.parents[node.level - 1] if node.level else PLUGINS
            found = start.joinpath(*(node.module or "").removeprefix(PACKAGE).split("."))
            files += [found / name.name for name in node.names] if found.is_dir() else [found]
    return [file / "__init__.py" if file.is_dir() else file.with_suffix(".py") for file in files]


def uses(path: Path, pattern: str) -> bool:
    """Whether a file imports one below module_utils that matches a pattern."""
    return any(re.match(pattern, os.path.relpath(other, NODES)) for other in imported(path))


def product() -> dict[str, Path]:
    return {str(path.relative_to(top)): path for top in (PLUGINS, ROOT / "manager") for path in top.rglob("*.py")}


def allowed(own: str) -> set[str]:
    """Return the wings and folders from which the files of one may import."""
    layers = (*WINGS, *CONTROLLER)
    below = next(number for number, layer in enumerate(layers) if own in layer)
    return {own, *set().union(*layers[:below])} - {"modules", *CONTROLLER[-1]}


def test_imports_run_downwards() -> None:
    edges = [(path, other) for path in PLUGINS.rglob("*.py") for other in imported(path)]
    assert len(edges) > 1000
    assert [(path, other) for path, other in edges if wing(other) not in allowed(wing(path))] == []
    # Within a wing, no packages import each other.
    order = TopologicalSorter()
    for path, other in edges:
        order.add(folder(path), *{folder(other)} - {folder(path)})
    order.prepare()


def test_the_collection_imports_itself_relatively() -> None:
    """programs.needed only follows such imports."""
    trees = {path: ast.parse(text) for path in PLUGINS.rglob("*.py") if f"from {PACKAGE}" in (text := path.read_text())}
    found = [(path, node) for path, tree in trees.items() for node in ast.walk(tree)]
    assert [path for path, node in found if isinstance(node, ast.ImportFrom) and PACKAGE in str(node.module)] == []


def test_what_a_program_loads_late_exists() -> None:
    """mypy doesn't see these names."""
    late = re.compile(
        rf'library\("([\w.]+)"\)|"(?:{PACKAGE}module_utils\.)?((?:base|engines|cluster|verbs|programs)\.[\w.]+)"'
    )
    names = {"".join(found) for path in NODES.glob("programs/agent/*.py") for found in late.findall(path.read_text())}
    assert len(names) > 20
    assert [name for name in names if not (NODES / f"{name.replace('.', '/')}.py").exists()] == []


def test_only_code_about_ceph_uses_it() -> None:
    users = [name for name, path in product().items() if uses(path, OUR_CEPH) or CEPH.search(path.read_text())]
    assert [name for name in users if not any(fnmatch(name, pattern) for pattern in MAY_USE_CEPH)] == []
    assert [pattern for pattern in MAY_USE_CEPH if not any(fnmatch(name, pattern) for name in users)] == []


def test_few_files_ask_whether_there_is_ceph() -> None:
    tops, kinds = ("plugins", "roles", "playbooks", "manager/cairn"), {".py", ".yml", ".j2", ".html"}
    files = [path for top in tops for path in (ROOT / top).rglob("*") if path.suffix in kinds]
    assert {str(path.relative_to(ROOT)) for path in files if "has_ceph" in path.read_text()} == MAY_ASK_FOR_CEPH


def test_few_files_ask_pacemaker_about_vms() -> None:
    files = product()
    users = {name for name, path in files.items() if uses(path, "cluster/pacemaker/")}
    outside = {name for name in users if not any(fnmatch(name, pattern) for pattern in PACEMAKER_ITSELF)}
    assert outside == {*PACEMAKER_FOR_NODES, *PACEMAKER_FOR_VMS}
    assert [name for name in PACEMAKER_FOR_NODES if PACEMAKERS_VMS.search(files[name].read_text())] == []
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
        *(
            (f"programs.agent.{name}", ["base/basics.py", "engines/etcd.py"])
            for name in ("fence_cairn_storage", "guard", "lookout", "power", "tpm")
        ),
        ("programs.agent.fence_cairn_bmc", []),
        ("engines.node.redfish", ["engines/node/redfish.py"]),
    ],
)
def test_fencing_depends_on_little(program: str, shared: list[str]) -> None:
    files = needed(NODES / program.replace(".", "/"), set())
    assert sorted(name for name in files if not name.startswith("programs/agent/")) == shared
    assert programs.needed(program).keys() == files, "a daemon would miss a change of its code"


def test_the_programs_of_the_nodes_are_in_the_library() -> None:
    """Except for those that run without it: in Ceph's manager, and beside the installer's image."""
    files = [path for path in ROOT.glob("roles/*/files/**/*") if path.is_file() and "__pycache__" not in path.parts]
    found = [path.name for path in files if path.suffix == ".py" or b"from __future__" in path.read_bytes()]
    assert sorted(found) == ["bcrypt.py", "cairn_pxe.py", "sitecustomize.py"]


def test_a_task_file_has_under_80_lines() -> None:
    assert [path for path in ROOT.glob("roles/*/tasks/*.yml") if path.read_text().count("\n") >= 80] == []
