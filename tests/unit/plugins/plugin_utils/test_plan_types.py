"""The plan has the keys of its type, and roles and playbooks use no others."""

from __future__ import annotations

import re
from functools import cache
from types import UnionType
from typing import Any, get_args, get_type_hints, is_typeddict

from ansible_collections.cairn.hci.plugins.plugin_utils.cluster.plan_types import HaPlan, NodePlan, Plan, VmSummary

from tests.unit.programs import ROOT

from .conftest import World

PATH = re.compile(r"\bcairn_plan((?:\.\w+\b(?!\()|\[[\w.']+\])+)")
keys_of = cache(get_type_hints)


def exists(path: str) -> bool:
    """Whether a path such as .nodes[name].kernel leads somewhere, as far as the types tell."""
    kind: Any = Plan
    for step in re.findall(r"\.\w+|\[.*?\]", path):
        kind = get_args(kind)[0] if isinstance(kind, UnionType) else kind
        if not is_typeddict(kind):
            kind = (get_args(kind) or [Any])[-1]
        elif step.startswith((".", "['")):
            if (kind := keys_of(kind).get(step.strip(".[']"))) is None:
                return False
        else:
            kind = Any
    return True


def test_roles_and_playbooks_use_only_keys_that_exist() -> None:
    files = [path for kind in ("playbooks/**/*.yml", "roles/**/*.yml", "roles/**/*.j2") for path in ROOT.glob(kind)]
    used = {(str(file.relative_to(ROOT)), path) for file in files for path in PATH.findall(file.read_text())}
    assert len(used) > 200
    assert sorted(one for one in used if not exists(one[1])) == []


def test_the_rule_follows_a_path_to_its_end() -> None:
    assert exists(".nodes[inventory_hostname].kernel.reboot")
    assert not any(map(exists, (".node", "['node']", ".ha.tokens", ".nodes[inventory_hostname].kernel.reboots")))


def test_the_plan_has_all_keys_of_its_types(cluster: World) -> None:
    plan = cluster.plan()
    parts = ((plan, Plan), (plan["ha"], HaPlan), (plan["nodes"]["node1"], NodePlan), (plan["vms"]["db1"], VmSummary))
    assert [part.keys() ^ keys_of(kind).keys() for part, kind in parts] == [set()] * len(parts)
