"""Quotas in the console, the API and a push, on the simulated cluster; and in a task without a playbook."""

from __future__ import annotations

import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path
from typing import Any

import pytest
from cairn.cli.show import show
from cairn.models import UNDER_WAY, ChangeState, Disk, Edit, Quota, Role, Vm, VmState
from cairn.server.access.scope import OTHERS
from cairn.server.app import create_app
from cairn.server.inventory import Inventory
from cairn.server.inventory.reader import Reader
from cairn.server.people.person import People, Person
from fastapi.testclient import TestClient

from . import test_direct, test_push
from .conftest import HOSTS, OPS1, Bring
from .demo.manager import INVENTORY, PASSWORD, USERS, demo_inventory, simulate

clone, programs = test_push.clone, test_direct.programs
GIB = 1024**3
# shop has 2 VMs, 4 CPUs, 12 GiB and 880 GiB. office is over its quota. nightly has web1 and git1, with 14 GiB.
QUOTAS = """
    preflight_quotas:
      shop: {vms: 3, cpus: 8, memory: 16GiB, disks: {vms: 1000GiB}}
      office: {vms: 1, memory: 8GiB}
      nightly: {cpus: 5}
"""
GROUPS = "\noffice:\n  hosts: {erp1: , mail1: }\n\nnightly:\n  hosts: {web1: , git1: }\n\nmanager:"
SMALL = {"vm_vcpus": 1, "vm_memory": "1GiB", "vm_disks": [{"size": "10GiB"}]}
REMEDY = "; ask for less, free some elsewhere, or have the quota raised."


class Site:
    """The simulated cluster, whose runs take two seconds."""

    def __init__(self, folder: Path, reader: Reader) -> None:
        hosts = (
            (INVENTORY / "hosts").read_text().replace("\n    ansible_user: root\n", f"\n    ansible_user: root{QUOTAS}")
        )
        hosts = hosts.replace("children: {shop: }", "children: {shop: , office: }").replace("\nmanager:", GROUPS)
        for name in ("laptop", "home"):
            (folder / name).mkdir()
        (folder / "laptop/hosts").write_text(hosts)
        self.inventory = demo_inventory(folder / "home", folder / "laptop")
        self.inventory.reader, settings = reader, self.inventory.settings
        office = Person(name="office1", password=PASSWORD, role=Role.CHANGE, vms=["office"])
        settings.users.write_text(People(users=[*USERS, office]).model_dump_json())
        self.parts = simulate(self.inventory, step_seconds=0.5)
        self.cluster = self.parts.cluster
        self.app = create_app(settings, self.parts)

    def user(self, name: str) -> TestClient:
        """Log somebody in."""
        token = self.parts.users.start(self.parts.users.person(name), "test")
        return TestClient(self.app, "https://cairn", headers={"Authorization": f"Bearer {token}"})

    def propose(self, user: str, **edit: Any) -> dict[str, Any]:
        """Return the change of one edit."""
        answer = self.user(user).post("/api/v1/changes", json={"edits": [edit]})
        assert answer.status_code == 201, answer.text
        return dict(answer.json())

    def refusal(self, user: str, **edit: Any) -> list[str]:
        """Return what is wrong with an edit."""
        return [one["text"] for one in self.propose(user, **edit)["problems"]]

    def settle(self) -> None:
        """Wait for the runs of all changes."""
        deadline = time.monotonic() + 60
        while any(run.change and run.state in UNDER_WAY for run in self.parts.runs.list()):
            assert time.monotonic() < deadline
            time.sleep(0.05)


@pytest.fixture
def site(tmp_path: Path, reader: Reader) -> Iterator[Site]:
    found = Site(tmp_path, reader)
    with TestClient(found.app, "https://cairn"):  # The cluster needs the application's event loop.
        yield found
        found.settle()


def meeting(inventory: Inventory, count: int) -> Any:
    """Let the first attempts to move the main branch begin at the same moment."""
    barrier, advance, waits = threading.Barrier(count), inventory.advance, iter(range(count))

    def together(*arguments: Any) -> None:
        if next(waits, None) is not None:
            barrier.wait(120)
        advance(*arguments)

    return together


@pytest.mark.parametrize("in_turn", [True, False], ids=["with the locks", "only git decides"])
@pytest.mark.parametrize(
    ("edits", "sentence"),
    [
        ([{"host": vm, "settings": {"vm_memory": "9GiB"}} for vm in ("web1", "web2")], "18 GiB of memory"),
        ([{"host": vm, "new": True, "group": "shop", "settings": SMALL} for vm in ("a1", "a2", "a3")], "4 VMs"),
    ],
    ids=["memory", "new VMs"],
)
def test_changes_that_only_fit_alone_do_not_both_land(
    site: Site, monkeypatch: pytest.MonkeyPatch, edits: list[dict[str, Any]], sentence: str, in_turn: bool
) -> None:
    users = ["shop1", "ops1", "shop1"][: len(edits)]
    changes = [site.propose(user, **edit) for user, edit in zip(users, edits, strict=True)]
    assert [one["problems"] for one in changes] == [[]] * len(edits)
    if not in_turn:  # Each has passed all checks, and is about to commit, as a click and a push can be.
        commits = site.parts.changes.commits
        commits._rebasing, commits._taking_room = threading.Semaphore(len(edits)), threading.Semaphore(len(edits))
        monkeypatch.setattr(site.inventory, "advance", meeting(site.inventory, len(edits)))
    before, start, clients = site.inventory.head(), threading.Barrier(len(edits)), list(map(site.user, users))

    def apply(client: TestClient, change: dict[str, Any]) -> Any:
        start.wait(120)
        return client.post(f"/api/v1/changes/{change['id']}/apply")

    with ThreadPoolExecutor(len(edits)) as pool:
        answers = list(pool.map(apply, clients, changes))
    assert sorted(one.status_code for one in answers) == [202] + [422] * (len(edits) - 1)
    assert all(f"shop would have {sentence}" in one.text for one in answers if one.status_code == 422)
    assert site.inventory.git.text("rev-list", "--count", f"{before}..{site.inventory.head()}").strip() == "1"
    site.settle()
    own = [vm for vm in site.cluster.state().vms if vm.name in ("web1", "web2", "a1", "a2", "a3")]
    assert (len(own), sum(vm.memory for vm in own)) == ((3, 13 * GIB) if "new" in edits[0] else (2, 15 * GIB))


def test_changes_that_fit_together_both_land(site: Site) -> None:
    changes = [site.propose("shop1", host=vm, settings={"vm_memory": "8GiB"}) for vm in ("web1", "web2")]
    with ThreadPoolExecutor() as pool:
        answers = pool.map(site.user("shop1").post, [f"/api/v1/changes/{one['id']}/apply" for one in changes])
    assert [one.status_code for one in answers] == [202, 202]
    assert site.user("shop1").get("/api/v1/quotas").json()[0]["memory"]["left"] == 0


def test_each_way_to_grow_is_refused(site: Site) -> None:
    refusal, head = partial(site.refusal, "shop1"), site.inventory.head()
    memory = f"shop would have 18 GiB of memory, but its quota allows 16 GiB{REMEDY}"
    disks = f"shop would have 1320 GiB of disks in the pool vms, but its quota allows 1000 GiB{REMEDY}"
    assert refusal(host="web2", settings={"vm_disks": [{"size": "480GiB"}, {"size": "400GiB"}]}) == [f"web2: {disks}"]
    assert refusal(host="web3", new=True, group="shop", settings={"vm_from": "web1"}) == [f"web3: {disks}"]
    assert refusal(host="shop", whole_group=True, settings={"vm_vcpus": 5})[0].startswith(
        "web1, web2: shop would have 10"
    )
    assert "disk0 needs a size" in refusal(host="web3", new=True, group="shop", settings={"vm_disks": []})[0]
    change = site.propose("shop1", host="web2", settings={"vm_memory": "12GiB"})
    answer = site.user("shop1").post(f"/api/v1/changes/{change['id']}/apply")
    assert (answer.status_code, answer.json()["problems"][0]["text"]) == (422, f"web2: {memory}")
    assert site.inventory.head() == head


def test_a_copy_is_as_large_as_the_disk_in_the_cluster(site: Site) -> None:
    site.cluster.images |= {"vms/web1.disk0"}
    edit = {"host": "web3", "new": True, "group": "shop"}
    settings = {"vm_from": "web1", "vm_disks": [{}, {"size": "91GiB"}]}
    assert "would have 1001 GiB" in site.refusal("shop1", **edit, settings=settings)[0]


def test_a_group_over_its_quota_can_do_all_but_grow(site: Site) -> None:
    refusal = partial(site.refusal, "office1", host="mail1")
    assert "office would have 25 GiB" in refusal(settings={"vm_memory": "9GiB"})[0]
    for settings in ({"vm_memory": "7GiB"}, {"vm_power": "stopped"}, {"vm_vcpus": 6}):
        assert refusal(settings=settings) == []
    assert refusal(new_name="mail2") == refusal(remove=True) == []


def test_a_vm_that_exists_can_be_declared_but_a_removed_one_is_new(site: Site) -> None:
    disks = [Disk(name="disk0", size=10 * GIB, pool="vms")]
    found = Vm(name="old7", state=VmState.RUNNING, vcpus=1, memory=GIB, disks=disks, declared=False)
    edit = {"host": "old7", "new": True, "group": "office", "settings": SMALL}
    assert len(site.refusal("ops1", **edit)) == 2
    site.cluster.now.vms += [found]
    assert site.refusal("ops1", **edit) == []
    site.parts.changes.apply(site.propose("ops1", host="mail1", remove=True)["id"], OPS1)
    site.cluster.state = lambda **_: site.cluster.now.model_copy(
        update={"vms": [found.model_copy(update={"name": "mail1"})]}
    )
    assert len(site.refusal("ops1", **edit | {"host": "mail1"})) == 2


def test_a_tenant_sees_only_quotas_of_their_own_vms(site: Site, capsys: pytest.CaptureFixture[str]) -> None:
    listed = {user: site.user(user).get("/api/v1/quotas").json() for user in ("audit1", "shop1", "office1")}
    names = {user: [one["name"] for one in found] for user, found in listed.items()}
    assert names == {"audit1": ["shop", "office", "nightly"], "shop1": ["shop"], "office1": ["office"]}
    assert listed["office1"][0]["memory"] == {"limit": 8 * GIB, "used": 24 * GIB, "left": 0}
    show([Quota.model_validate(one) for one in listed["shop1"]])
    assert [" ".join(line.split()) for line in capsys.readouterr().out.splitlines()] == [
        "Quota Of Used Limit Left",
        "shop VMs 2 3 1",
        "shop CPUs 4 8 4",
        "shop Memory 12 GiB 16 GiB 4 GiB",
        "shop Disks in vms 880 GiB 1000 GiB 120 GiB",
    ]
    edit = {"host": "web1", "settings": {"vm_vcpus": 4}}
    assert site.refusal("ops1", **edit) == [f"web1: nightly would have 6 CPUs, but its quota allows 5{REMEDY}"]
    assert site.refusal("shop1", **edit) == [OTHERS]


@pytest.mark.parametrize(
    ("path", "left"),
    [
        ("/new", ["1 VM", "4 CPUs and 4 GiB of memory", "120 GiB in the pool vms"]),
        ("/new?source=web1", ["1 VM", "4 CPUs and 4 GiB of memory", "120 GiB in the pool vms"]),
        ("/vms/web1/settings/vm_vcpus,vm_memory", ["4 CPUs", "4 GiB of memory"]),
        ("/vms/web1/items/vm_disks/new", ["120 GiB in the pool vms"]),
        ("/groups/shop/settings/vm_memory", ["4 GiB of memory"]),
        ("/vms/web1/settings/vm_user", []),
    ],
)
def test_forms_say_what_is_left(site: Site, path: str, left: list[str]) -> None:
    page = site.user("shop1").get(path, headers={"HX-Request": "true"}).text
    said = [part.partition("<")[0] for part in page.split('<small class="quota">')[1:]]
    assert said == [f"The quota of shop has {one} left." for one in left]
    assert "nightly" not in page


def test_a_refusal_is_at_its_field(site: Site) -> None:
    typed = {"vm_memory": "11", "vm_memory.unit": "GiB"}
    page = site.user("shop1").post("/vms/web2/settings/vm_memory", data=typed, headers={"HX-Request": "true"}).text
    assert "shop would have 17 GiB" in page.partition('id="problem-vm-memory"')[2].partition("</small>")[0]


def test_a_push(inventory: Inventory, clone: test_push.Clone) -> None:
    clone.write(
        "    ceph_osd", "    preflight_quotas: {vsm: {memory: 5GiB, disks: {vms: 1GiB}}}\n    ceph_osd", "A quota"
    )
    assert "preflight_quotas.vsm: vsm is neither a group nor a tenant; did you mean vms?" in clone.git("push")
    clone.write("vsm", "vms", "A quota below what there is")
    # Its disk has no size.
    clone.write("db1:", "db2:", "Another name")
    assert "rejected" not in clone.git("push")
    head = inventory.head()
    clone.write("vm_memory: 4GiB", "vm_memory: 5GiB", "More memory")
    assert f"db2: vms would have 7 GiB of memory, but its quota allows 5 GiB{REMEDY}" in clone.git("push")
    assert inventory.head() == head


def test_the_quota_of_a_tenant(bring: Bring) -> None:
    users = "manager:\n  hosts:\n    console:\n      ansible_host: 192.0.2.103\n"
    users += f"      manager_users: [{{name: alice, password: '{PASSWORD}', vms: [web1]}}]\n"
    hosts = HOSTS.replace("    ceph_osd", "    preflight_quotas: {alice: {memory: 3GiB}}\n    ceph_osd")
    inventory = bring({"hosts": hosts + users})
    assert inventory.declared().findings == []
    web1, db1 = (inventory.preview([Edit(host=vm, settings={"vm_memory": "5GiB"})])[1] for vm in ("web1", "db1"))
    assert ([one.text for one in web1], db1) == (
        [f"web1: alice would have 5 GiB of memory, but its quota allows 3 GiB{REMEDY}"],
        [],
    )


def test_a_task_without_a_playbook_counts_the_vms_outside_its_excerpt(tmp_path: Path, bring: Bring) -> None:
    """Only the nodes know the size of the disks of a1 to a4, and the task reads no more than one of these VMs."""
    site = test_direct.Site(tmp_path, bring)
    inventory, facts, vms = site.changes.inventory, site.answers["192.0.2.11"]["node"], ["a1", "a2", "a3", "a4"]
    facts["images"] |= {f"vms/{vm}.disk0": 10 * GIB for vm in vms} | {"vms/web1.disk0": 20 * GIB}
    facts["images"] |= {"vms/db1.disk0": 20 * GIB, "vms/db1.disk1": 50 * GIB}
    facts["vm_sizes"] = {vm: {"vcpus": 1, "memory": GIB} for vm in vms}
    edits = [Edit(host=vm, new=True) for vm in vms]
    quota = Edit(host="nodes", whole_group=True, settings={"preflight_quotas": {"vms": {"disks": {"vms": "135GiB"}}}})
    for step in (edits, [quota]):
        head = inventory.head()
        inventory.advance(inventory.commit(step, "Prepared", OPS1, head), head, "push", OPS1)
    excerpt = inventory.excerpt(inventory.head(), ["web1"])
    assert excerpt is not None
    assert excerpt.others
    change = site.predict(vm_disks=[{"size": "26GiB"}])
    text = f"web1: vms would have 136 GiB of disks in the pool vms, but its quota allows 135 GiB{REMEDY}"
    assert (change.state, [(one.text, one.field) for one in change.problems]) == (
        ChangeState.REFUSED,
        [(text, "vm_disks")],
    )
    assert site.runs.get(change.run).direct
    assert site.predict(vm_disks=[{"size": "25GiB"}]).state == ChangeState.READY
