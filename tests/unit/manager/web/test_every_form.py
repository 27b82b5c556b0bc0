"""All forms and verbs, found by following the console's links: each is sent as it appears, and with other answers."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml
from cairn.models import Change, Edit
from cairn.server.runs.order import as_yaml
from cairn.server.web import pages
from cairn.server.web.fields import vm_fields

from tests.unit.programs import run_playbook

from ..conftest import OPS1
from .conftest import Desk
from .forms import Form, Page

# These write nothing, or only decide about what a form has proposed.
OTHERS = ("/alerts/", "/login", "/logout", "/me/", "/users", "/problems/", "/changes/", "/runs/")
OTHERS += ("/uploads", "/images/", "/import/")  # These need a file; see test_guests.py.
OTHERS += ("/pools/of/", "/quotas/of/")  # These need a pool or a quota; see test_setup.py.
OTHERS += ("/backups/off", "/vms/{name}/cables/")  # See test_setup.py and tenants/test_copies.py.
ELSEWHERE = ("/handbook", "/history", "/search", "/changes", "/runs", "/api", "/me")
# What a group may set for all its VMs, and what somebody wants instead for one of them. None can be a default.
INHERITED: dict[str, tuple[Any, Any]] = {
    "vm_os": ("windows", "linux"),
    "vm_cdroms": (["installer"], []),
    "vm_vcpus": (2, 1),
    "vm_vcpus_max": (6, 4),
    "vm_memory": ("2G", "1GiB"),
    "vm_memory_max": ("8GiB", "4GiB"),
    "vm_cpu_model": ("host-passthrough", "host-model"),
    "vm_machine": ("pc-q35-8.2", "q35"),
    "vm_firmware": ("uefi", "bios"),
    "vm_secure_boot": (True, False),
    "vm_hardware": (2, 1),
    "vm_secure_boot_update": (True, False),
    "vm_tpm": (True, False),
    "vm_hyperv": (True, False),
    "vm_clock": ("localtime", "utc"),
    "vm_disks": ([{"size": "30GiB", "bus": "scsi"}, {"size": "5GiB"}], [{"size": "40GiB"}]),
    "vm_nics": ([{"network": "lan", "queues": 2}, {"network": "dmz"}], [{"network": "lan"}]),
    "vm_user": ("ops", "admin"),
    "vm_ssh_keys": (["ssh-ed25519 AAAA all"], ["ssh-ed25519 AAAA one"]),
    "vm_user_data": ({"packages": ["vim"]}, {}),
    "vm_priority": (5, 0),
    "vm_nodes": (["node1", "node2"], []),
    "vm_prefer": (["node1"], []),
    "vm_apart": (["web"], []),
    "vm_guest_shutdown": ("restart", "stop"),
    "vm_autostart": (False, True),
    "vm_guest_agent": (False, True),
    "vm_snapshots": ({"daily": 7}, {}),
    "vm_backup": ("weekly", "daily"),
    "vm_backup_test": ("never", "monthly"),
    "vm_backup_keep": ({"daily": 3}, {"daily": 7, "weekly": 4, "monthly": 12}),
    "vm_monitoring": (True, False),
    "vm_wait": (0, 600),
    "vm_pinned_cpus": ("0-1", ""),
    "vm_numa_nodes": ("0", ""),
    "vm_watchdog": (True, False),
    "vm_rng": (False, True),
    "vm_vnc": (False, True),
    "vm_console_log": (False, True),
    "vm_restart": ("allowed", "never"),
    "vm_delete_disks": (True, False),
    "vm_shutdown_timeout": (60, 120),
    "vm_image": ("debian-13", ""),
}
GROUP = {name: values[0] for name, values in INHERITED.items()}
ANSWERS = {"vm": "plain", "vms": "plain", "node": "node1", "osd": "3"}


def forms(desk: Desk, without: tuple[str, ...]) -> Iterator[tuple[str, Form]]:
    """Yield each form that links lead to, once for each address that it can be sent to."""
    paths, actions = ["/"], set()
    for path in paths:
        page = Page(desk.text(path))
        links = [link.partition("#")[0] for link in page.links if link.startswith("/") and not link.startswith(without)]
        links = [link for link in links if "/console" not in link and ("?" not in link or link.startswith("/new"))]
        paths += [link for link in dict.fromkeys(links) if link not in paths]
        for form in page.forms.values():
            for action in form.actions:
                key = action, form.values.get("source")
                if key not in actions and not action.startswith(OTHERS):
                    actions.add(key)
                    yield action, form


def check_defaults(desk: Desk, action: str, values: dict[str, str]) -> None:
    """A form that shows a VM changes nothing by itself. One that adds or removes something does only that."""
    before = desk.parts.inventory.declared()
    found = desk.post(action, values)
    if action.startswith(("/backups/", "/pools/", "/quotas/")):  # test_setup.py fills them in.
        assert found == "", action
    elif action.startswith("/networks/"):  # Those that can be removed are in use.
        assert isinstance(found, str), action
        assert ("is used by" in found) == action.endswith("/remove"), action
    elif (
        action.endswith(("/rename", "/tags", "/groups"))
        or "/settings/" in action
        or ("/items/" in action and not action.endswith(("/new", "/detach")))
    ):
        assert found == "", action
    elif action.startswith("/vmware"):  # It says what is missing.
        assert isinstance(found, str), action
        assert found, action
    elif action.endswith(("/new", "/attach", "/detach", "/remove", "/node", "/declare")):
        assert isinstance(found, Change), f"{action}: {found}"
        after, (edit,) = desk.parts.inventory.declared(found.commit), found.edits
        changed = {name for name in before.vms | after.vms if before.vms.get(name) != after.vms.get(name)}
        assert changed == ({edit.host} - after.nodes.keys() - before.groups.keys()), action
        desk.plan(found)
    else:
        assert action.startswith(("/newcomers/", "/vms/plain/power/", "/vms/own/power/", "/vms/new9/power/")), action
        assert found == "" or (isinstance(found, Change) and found.problems == []), action


@pytest.mark.parametrize(
    ("shared", "vm", "other"), [({}, "own", "plain"), (GROUP, "plain", "own")], ids=["own", "inherited"]
)
@pytest.mark.slow
def test_every_form_as_it_appears(desk: Desk, vm: str, other: str) -> None:
    desk.imported("new9")
    desk.cluster.images |= {f"vms/{vm}.old"}
    desk.parts.changes.apply(
        desk.parts.changes.propose([Edit(host="nobody", whole_group=True, new=True)], OPS1).id, OPS1
    )
    found = list(forms(desk, (*ELSEWHERE, f"/vms/{other}/settings")))
    # The page of a new server follows its host key.
    desk.post(*next((action, form.values) for action, form in found if action.startswith("/newcomers/")))
    found += [("/newcomers/192.0.2.14/node", desk.form("/newcomers/192.0.2.14/node"))]
    # What is applied at once comes last.
    for action, form in sorted(found, key=lambda pair: pair[0].endswith("/declare") + 2 * ("/power/" in pair[0])):
        if not action.startswith("/do/"):
            named = {"name": form.values["name"] or "web7"} if action == "/new" else {}
            check_defaults(desk, action, form.values | named)
    # Only a manager with several clusters links to this one.
    assert "shows no other cluster" in desk.client.post("/moves", data={"vm": vm}).text
    found += [("/moves", Form())]
    routes: list[Any] = [route for router in pages.routers for route in router.routes]
    missed = [
        route.path
        for route in routes
        if "POST" in route.methods and not route.path.startswith(OTHERS)
        if not any(route.path_regex.match(action.partition("?")[0]) for action, _form in found)
    ]
    assert missed == []
    settings = {f"/vms/{vm}/settings/{name}" for name in vm_fields(desk.parts.settings.collection)}
    assert settings <= {action for action, _form in found}


@pytest.mark.parametrize("shared", [GROUP])
def test_every_inherited_setting_can_be_overridden(desk: Desk) -> None:
    """Also with nothing, and with the default."""
    fields, typed = vm_fields(desk.parts.settings.collection), {}
    for name, (_group, value) in INHERITED.items():
        if fields[name].type == "size":
            typed[name], typed[f"{name}.unit"], _units = fields[name].parts(value)
        elif fields[name].type == "numbers":
            typed |= {f"{name}.{key}": str(value.get(key, "")) for key in fields[name].options}
        else:
            typed[name] = fields[name].text(value) if value or isinstance(value, int) else ""
    change = desk.change(f"/vms/plain/settings/{','.join(INHERITED)}", typed)
    desk.plan(change)
    now = desk.settings(change, "plain")
    assert {name: now[name] for name in INHERITED} == {name: values[1] for name, values in INHERITED.items()}


def test_every_verb_as_it_appears(desk: Desk, tmp_path: Path) -> None:
    """Each starts with what it must be told, and preflight takes none of the questions for a mistake."""
    sent: dict[str, Any] = {}
    for verb in desk.parts.catalogue.verbs():
        form = Page(desk.text(f"/do/{verb.name}")).forms["act"]
        required = {
            one.name: (one.choices or [ANSWERS.get(one.type, "x")])[0] for one in verb.questions if one.required
        }
        answer = desk.client.post(form.actions[0], data=form.values | required)
        assert answer.status_code == 303, f"{verb.name}: {answer.text}"
        run = desk.runs.get(answer.headers["location"].rpartition("/")[2])
        kept = [one for one in verb.questions if one.type != "secret"]
        assert run.answers.keys() == {one.name for one in kept if one.required or one.default is not None}
        assert all(run.answers[one.name] == one.default for one in verb.questions if one.default is not None)
        sent |= {one.name: 1 if one.type == "integer" else "x" for one in verb.questions if one.name not in sent}
        sent |= run.answers
    (tmp_path / "answers.yml").write_text(as_yaml(sent))
    inventory = yaml.safe_load((tmp_path / "laptop/hosts").read_text())
    for name, facts in desk.world.facts.items():
        inventory["nodes"]["hosts"][name]["_preflight_node"] = {"node": facts}
    del inventory["vms"]["hosts"]["own"]["vm_cdroms"]  # A node would have to fetch the image.
    plays = [{"hosts": "nodes", "gather_facts": False, "tasks": [{"cairn.hci.preflight": {}}]}]
    done = run_playbook(tmp_path, json.loads(json.dumps(inventory)), plays, "-e", f"@{tmp_path / 'answers.yml'}")
    assert "did you mean" not in " ".join((done.stdout + done.stderr).split())
