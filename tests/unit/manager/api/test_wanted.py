"""PUT, DELETE and POST /wanted: they can be repeated, only predict, and notice what others have changed."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any
from unittest.mock import patch

import pytest
from cairn.models import ChangeState, Edit, Problem, RunState, Vm, VmState, WantedVm
from cairn.server.changes.wanted import Comparison
from cairn.server.manager import Manager
from cairn.server.runs.folder import Folder
from fastapi.testclient import TestClient

from ..conftest import HOSTS, OPS1, Bring, Visit

SMALL = {"vm_memory": "512MiB", "vm_disks": [{"size": "4GiB"}]}


@contextmanager
def fail_runs(parts: Manager) -> Iterator[None]:
    """Let the runs that apply a change fail halfway."""
    write = Folder.write_progress

    def failed(folder: Folder, progress: Any) -> None:
        if progress.state == RunState.DONE and not folder.run().check:
            progress.state, progress.problems = RunState.FAILED, [Problem(text="The pool is full.")]
        write(folder, progress)

    with patch.object(Folder, "write_progress", failed), patch.object(vars(parts.runs)["nodes"], "perform", str):
        yield


@pytest.fixture
def admin(visit: Visit) -> TestClient:
    return visit("ops1")


def ask(client: TestClient, request: str, status: int, body: Any = None, **headers: str) -> Any:
    method, path = request.split()
    given = {name.replace("_", "-"): value for name, value in headers.items()}
    answer = client.request(method, f"/api/v1/{path}", json=body, headers=given)
    assert answer.status_code == status, answer.text
    return answer.json() | {"etag": answer.headers.get("etag"), "text": answer.text}


def fates(outcome: dict[str, Any]) -> dict[str, str]:
    return {one["name"]: one["fate"] for one in outcome["objects"]}


def live(manager: Manager) -> dict[str, Vm]:
    return {vm.name: vm for vm in manager.cluster.state().vms}


def test_a_vm_is_created_changed_and_removed_once_each(admin: TestClient, manager: Manager) -> None:
    for request, body, fate, memory in [
        ("PUT vms/app1", {"settings": SMALL}, "created", 512 << 20),
        ("PUT vms/app1", {"settings": {"vm_memory": "2g"}}, "changed", 2 << 30),
        ("PUT vms/app1", {"settings": {"vm_memory": None}}, "changed", 1 << 30),
        ("DELETE vms/app1?delete_disks=true", None, "removed", None),
    ]:
        first = ask(admin, request, 202, body)
        assert (first["changed"], fates(first), first["changes"][0]["state"]) == (True, {"app1": fate}, "applied")
        assert getattr(live(manager).get("app1"), "memory", None) == memory
        again = ask(admin, request, 200, body)
        assert (again["changed"], again["changes"], again["etag"]) == (False, [], first["etag"])
    assert [one.name for one in manager.cluster.stored_images() if one.trashed and one.owner == "app1"] == [
        "app1.disk0"
    ]


def test_what_holds_already_takes_no_run_no_commit_and_no_ansible(admin: TestClient, manager: Manager) -> None:
    same = {
        "vm_memory": "16g",
        "vm_vcpus": "4",
        "vm_vnc": "yes",
        "vm_image": "debian-13",  # from its group
        "vm_user": None,
        "vm_ssh_keys": None,  # Only its group sets it.
        "vm_power": "running",  # the default
        "vm_disks": [{"size": "40GiB", "bus": "virtio"}, {"iops": 5000, "size": "400G"}],
        "ansible_host": "192.0.2.109",
    }
    lan = {"kind": "bridge", "name": "lan", "options": {"ports": ["eno1"], "mtu": None}}
    wanted = {"vms": [{"name": "erp1", "settings": same}, {"name": "old", "state": "absent"}], "networks": [lan]}
    ask(admin, "POST wanted", 200, wanted)
    runs = manager.runs.list()
    with patch.object(manager.inventory.git, "run") as git, patch.object(manager.inventory.reader, "read") as read:
        assert set(fates(ask(admin, "POST wanted", 200, wanted)).values()) == {"unchanged"}
    assert (git.call_args_list, read.call_args_list, manager.runs.list()) == ([], [], runs)


def test_secrets_and_templates_are_compared_but_not_shown_or_run(admin: TestClient, manager: Manager) -> None:
    def wish(password: str, **more: str) -> dict[str, Any]:
        return {"settings": {"vm_user_data": {**more, "password": password, "final_message": "{{ 6 * 7 }}"}}}

    assert "Sesame" not in ask(admin, "PUT vms/web1", 202, wish("Sesame1"))["text"]
    ask(admin, "PUT vms/web1", 200, wish("Sesame1"))
    assert "Sesame" not in ask(admin, "PUT vms/web1", 202, wish("Sesame2"))["text"]
    ask(admin, "PUT vms/web1", 202, wish("Sesame2", locale="C"))
    assert manager.inventory.declared().vms["web1"]["vm_user_data"]["final_message"] == "{{ 6 * 7 }}"


def test_a_prediction_changes_nothing_and_can_be_applied(admin: TestClient, manager: Manager) -> None:
    head = manager.inventory.head()
    (change,) = ask(admin, "PUT vms/web1?check=true", 200, {"settings": {"vm_memory": "8GiB"}})["changes"]
    assert change["effects"][0]["text"] == "web1: memory 6 → 8 GiB. No restart."
    assert fates(ask(admin, "DELETE vms/ci1?check=true", 200)) == {"ci1": "removed"}
    assert (manager.inventory.head(), "ci1" in live(manager)) == (head, True)
    ask(admin, f"POST changes/{change['id']}/apply", 202)
    assert live(manager)["web1"].memory == 8 << 30


@pytest.mark.parametrize(
    ("path", "first", "second"),
    [
        ("vms/app1", {"settings": SMALL}, {"settings": {"vm_vcpus": 3}}),
        ("networks/security-group/web", {"options": {"allow": ["tcp/80"]}}, {"options": {"allow": ["tcp/443"]}}),
    ],
)
def test_etags(admin: TestClient, path: str, first: Any, second: Any) -> None:
    ask(admin, f"PUT {path}", 412, first, if_match="*")
    old = ask(admin, f"PUT {path}", 202, first, if_none_match="*")["etag"]
    ask(admin, f"PUT {path}", 412, first, if_none_match="*")
    ask(admin, "PUT vms/web1", 202, {"settings": {"vm_vcpus": 3}})
    assert ask(admin, f"GET {path}", 200)["etag"] == old
    new = ask(admin, f"PUT {path}", 202, second, if_match=f'"other", {old}')["etag"]
    ask(admin, f"PUT {path}", 412, first, if_match=old)
    ask(admin, f"DELETE {path}", 412, if_match=old)
    ask(admin, f"DELETE {path}", 202, if_match=new)
    ask(admin, f"DELETE {path}", 200)
    ask(admin, f"GET {path}", 404)


@pytest.mark.parametrize("moment", ["propose", "apply"])
def test_a_change_during_the_request_is_not_overwritten(admin: TestClient, manager: Manager, moment: str) -> None:
    etag, changes = ask(admin, "GET vms/web1", 200)["etag"], manager.changes
    other, step = changes.propose([Edit(host="web1", settings={"vm_vcpus": 6})], OPS1), getattr(changes, moment)

    def overtaken(*given: Any) -> Any:
        type(changes).apply(changes, other.id, OPS1)
        return step(*given)

    with patch.object(changes, moment, overtaken):
        ask(admin, "PUT vms/web1", 412, {"settings": {"vm_vcpus": 3}}, if_match=etag)
    assert (live(manager)["web1"].vcpus, changes.list(1)[0].state) == (6, ChangeState.DISCARDED)


def test_networks_and_their_vms_are_one_change(admin: TestClient, manager: Manager) -> None:
    networks = [
        {"kind": "security-group", "name": "front", "options": {"allow": ["tcp/443"]}},
        {"kind": "security-group", "name": "back", "options": {"allow": [{"port": "tcp/5432", "from": "front"}]}},
        {"kind": "router", "name": "gate", "options": {"uplink": "lan", "address": "192.0.2.50"}},
        {"kind": "isolated", "name": "inner", "options": {"cidr": "10.1.0.0/24", "router": "gate"}},
    ]
    vm = {"name": "app1", "settings": {"vm_nics": [{"network": "inner", "groups": ["back"]}]}}
    outcome = ask(admin, "POST wanted", 202, {"vms": [vm], "networks": networks})
    assert (list(fates(outcome).values()), len(outcome["changes"])) == (["created"] * 5, 1)
    ask(admin, "POST wanted", 200, {"vms": [vm], "networks": networks})
    assert "inner is used by app1" in ask(admin, "DELETE networks/isolated/inner", 422)["text"]
    ask(admin, "DELETE vms/app1", 202)
    ask(admin, "POST wanted", 202, {"networks": [one | {"state": "absent"} for one in networks]})
    assert {part["name"] for part in admin.get("/api/v1/networks/parts").json()} == {"lan", "dmz"}


def test_tags_remove_only_vms_that_have_all_and_are_neither_protected_nor_named(
    admin: TestClient, manager: Manager
) -> None:
    both = {"vm_tags": ["ci", "old"]}
    vms = {"ci1": both, "git1": both | {"vm_protected": True}, "stage1": both, "mon1": {"vm_tags": ["ci"]}}
    ask(admin, "POST wanted", 202, {"vms": [{"name": name, "settings": own} for name, own in vms.items()]})
    wanted = {"vms": [{"tags": ["old", "ci"], "state": "absent"}, {"name": "stage1"}]}
    with fail_runs(manager):
        assert fates(ask(admin, "POST wanted", 202, wanted)) == {
            "git1": "protected",
            "ci1": "removed",
            "stage1": "unchanged",
        }
    assert ask(admin, "POST wanted", 202, wanted)["changed"]
    assert vms.keys() - live(manager).keys() == {"ci1"}
    ask(admin, "POST wanted", 200, wanted)
    assert "vm_protected" in admin.delete("/api/v1/vms/git1").text
    assert "git1" in live(manager)


def test_asking_again_finishes_a_failed_change_but_no_more_than_is_asked(admin: TestClient, manager: Manager) -> None:
    wanted = {"vms": [{"name": name, "settings": SMALL} for name in ("app1", "app2")]}
    with fail_runs(manager):
        (failed,) = ask(admin, "POST wanted", 202, wanted)["changes"]
    assert (failed["state"], "app1" in live(manager)) == ("failed", False)
    assert failed["id"] in ask(admin, "PUT vms/app1", 409, {"settings": SMALL})["text"]
    ask(admin, "PUT vms/web1", 200, {})
    tags = [Edit(host=name, settings={"vm_tags": ["new"]}) for name in ("app1", "app2")]
    manager.changes.apply(manager.changes.propose(tags, OPS1).id, OPS1)  # That does nothing of it.
    (again,) = ask(admin, "POST wanted", 202, wanted)["changes"]
    assert (again["id"], again["state"], "app1" in live(manager)) == (failed["id"], "applied", True)
    ask(admin, "POST wanted", 200, wanted)


def test_a_vm_is_in_exactly_its_groups(admin: TestClient, manager: Manager) -> None:
    steps = [("app1", ["shop", "nightly"]), ("app1", ["nightly"]), ("app2", ["nightly"]), ("app2", [])]
    for cpus, (vm, groups) in enumerate(steps, 3):
        wish = {"settings": SMALL | {"vm_vcpus": cpus}, "groups": groups}
        ask(admin, f"PUT vms/{vm}", 202, wish)
        ask(admin, f"PUT vms/{vm}", 200, wish)
        assert manager.inventory.declared().labels(vm)["groups"] == sorted(groups)
    ask(admin, "PUT vms/app1", 200, {})
    ask(admin, "PUT vms/cairn", 200, {"groups": []})
    assert "belongs to the cluster itself" in ask(admin, "PUT vms/app3", 422, {"groups": ["nodes"]})["text"]


@pytest.mark.parametrize(
    ("wish", "changes"),
    [
        ({"groups": ["inner"]}, False),  # It is in outer through that.
        ({"groups": ["large"], "settings": {"vm_vcpus": 1}}, True),
        ({"settings": {"vm_flavour": "big", "vm_vcpus": 1}}, True),
    ],
)
def test_a_wanted_value_outlasts_another_group_or_flavour(bring: Bring, wish: Any, changes: bool) -> None:
    more = """\
    vm_flavours: {big: {vcpus: 8, memory: 8GiB}}
  children:
    outer: {children: {inner: {hosts: {web1: }}}}
    large: {vars: {vm_vcpus: 4}, hosts: {db1: }}
"""
    inventory = bring({"hosts": HOSTS + more})
    first = Comparison(inventory, inventory.declared())
    first.add_vms([WantedVm(name="web1", **wish)])
    draft = inventory.draft(first.edits)
    second = Comparison(inventory, draft.after)
    second.add_vms([WantedVm(name="web1", **wish)])
    assert (bool(first.edits), draft.problems, second.edits) == (changes, [], [])
    assert draft.after.vms["web1"]["vm_vcpus"] == 1


def test_mistakes_change_nothing(admin: TestClient, manager: Manager) -> None:
    cluster: Any = manager.cluster
    cluster.change(vms=[*live(manager).values(), Vm(name="loose", state=VmState.RUNNING, declared=False)])
    earlier = manager.changes.list()
    head, good = manager.inventory.head(), {"name": "web1", "settings": {"vm_vcpus": 3}}
    for vm, status, sentence in [
        ({"name": "web2", "settings": {"vm_memory": "lots"}}, 422, "'lots' is not a size"),
        ({"name": "web2", "settings": {"vm_memroy": None}}, 422, "did you mean vm_memory?"),
        ({"name": "web1"}, 422, "listed more than once"),
        ({"name": "node1"}, 422, "has node1 already"),
        ({"name": "a b"}, 422, "is not a name"),
        ({"name": "cairn", "state": "absent"}, 422, "can't remove itself"),
        ({"tags": [], "state": "absent"}, 422, "either a name or tags"),
        ({"tags": ["web"]}, 422, "only select VMs for the state absent"),
        ({"name": "loose"}, 409, "declare it"),
        ({"name": "loose", "state": "absent"}, 409, "declare it"),
    ]:
        assert sentence in ask(admin, "POST wanted", status, {"vms": [good, vm]})["text"]
    assert manager.inventory.head() == head
    assert {one.state for one in manager.changes.list() if one not in earlier} == {ChangeState.DISCARDED}


def test_rights(visit: Visit, manager: Manager) -> None:
    tenant, tagged = visit("shop1"), {"settings": {"vm_tags": ["web"]}}
    ask(visit("ops2"), "PUT vms/web1", 403, {})
    ask(visit("ops1"), "POST wanted", 202, {"vms": [{"name": name, **tagged} for name in ("web2", "proxy1")]})
    ask(tenant, "PUT vms/web3", 403, {"settings": SMALL})
    etag = ask(tenant, "PUT vms/web3", 202, {"settings": SMALL, "groups": ["shop"]})["etag"]
    assert ask(tenant, "PUT vms/web3", 200, {"settings": SMALL, "groups": ["shop"]})["etag"] == etag
    ask(tenant, "PUT vms/web3", 403, {"settings": {"vm_node": "node1"}})
    ask(tenant, "POST wanted", 403, {"networks": [{"kind": "bridge", "name": "lan"}]})
    assert ask(tenant, "DELETE vms/proxy1", 200)["etag"] is None
    assert fates(ask(tenant, "POST wanted", 202, {"vms": [{"tags": ["web"], "state": "absent"}]})) == {
        "web2": "removed"
    }
    assert {"web2", "web3", "proxy1"} & live(manager).keys() == {"web3", "proxy1"}
