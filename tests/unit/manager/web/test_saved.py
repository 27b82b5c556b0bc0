"""Snapshots and backups on a VM's page, and new VMs made from them."""

from __future__ import annotations

import re
from datetime import UTC, datetime
from typing import Any

import pytest
from cairn.errors import Missing
from cairn.models import Saved
from cairn.server.web.copies import copy_of, free_name
from cairn.server.web.pages.saved import days
from cairn.words import Clock

from ..conftest import Bring, Visit
from ..demo.state import NOW, saved

CLOCK = Clock(datetime.now(UTC), UTC)
HOSTS = """\
nodes:
  hosts: {node1: {ansible_host: 192.0.2.11}}
  vars: {network_bridges: {lan: {ports: [eno1]}}}
vms:
  children: {shop: }
  vars: {vm_memory: 2GiB, vm_nics: [{network: lan}]}
shop:
  hosts:
    web1:
      ansible_host: 192.0.2.101
      vm_memory: 4GiB
      vm_power: stopped
      vm_priority: 5
      vm_disks: [{size: 20GiB}, {size: 40GiB, iops: 500}]
      vm_nics: [{network: lan, mac: "52:54:00:00:00:01"}, {network: lan, address: 192.0.2.201}]
      vm_pci_devices: ["0000:01:00.0"]
      vm_user_data: {chpasswd: {list: "root:hunter2"}}
    web2: {ansible_host: 192.0.2.102}
  vars: {vm_vcpus: 2}
"""


def there(vm: str) -> Saved:
    """What VMs can be restored from."""
    return saved() if vm == "web1" else Saved()


def test_a_column_for_each_day() -> None:
    found = days(saved(), Clock(NOW, UTC))
    assert [len(day.backups) for day in found] == [1] * 13 + [0]
    assert [len(day.snapshots) for day in found].count(1) == 1


def test_the_page_shows_two_weeks(visit: Visit) -> None:
    text = visit("ops1").get("/vms/erp1").text
    row = text[text.index('id="points"') : text.index('id="nics"')]
    # The state is as old as the test run, which may have begun yesterday.
    shown = days(saved(), Clock(datetime.now(UTC), UTC))
    assert len(re.findall(r'class="backup', row)) == sum(bool(day.backups) for day in shown) > 0
    assert len(re.findall(r'class="snapshot', row)) == 1
    assert "before-upgrade" in row
    assert "1 snapshot was made by schedule." in row
    assert "No backups and no snapshots yet." in visit("ops1").get("/vms/mail1").text


def test_each_one_can_become_a_new_vm(visit: Visit) -> None:
    text = visit("ops1").get("/vms/erp1/saved").text
    links = re.findall(r'href="(/new\?source=[^"]+%40[^"]+)"', text)
    assert len(links) == 16
    assert "Its disks are a copy of those of erp1, from the backup of" in visit("ops1").get(links[-1]).text
    assert visit("ops1").get("/new?source=erp1@gone").status_code == 404
    assert "/new?source=" not in visit("audit1").get("/vms/erp1/saved").text


@pytest.mark.parametrize(("source", "status"), [("web1", 200), ("db1", 404), ("backup:db1@a90c7d10", 404)])
def test_a_tenant_copies_only_their_own(visit: Visit, source: str, status: int) -> None:
    assert visit("shop1").get(f"/new?source={source}").status_code == status
    assert visit("shop1").get("/vms/db1/saved").status_code == 404
    # Nor does the answer say whether another one has a snapshot.
    assert "There is no VM db1" in visit("shop1").get("/new?source=db1@gone").text


def test_a_copy_with_cloud_init_is_connected(bring: Bring) -> None:
    declared = bring({"hosts": HOSTS.replace("{vm_vcpus: 2}", "{vm_image: debian-13}")}).declared()
    copy = copy_of("web1", declared, there, CLOCK, whole=True)
    assert copy.settings["vm_nics"] == [{"network": "lan"}, {"network": "lan"}]
    assert "unplugged" not in copy.text


def test_a_copy_shares_nothing_that_must_be_unique(bring: Bring) -> None:
    declared = bring({"hosts": HOSTS}).declared()
    copy = copy_of("web1@before-upgrade", declared, there, CLOCK, whole=True)
    assert copy.group == "shop"
    assert copy.settings == {
        "vm_memory": "4GiB",
        "vm_priority": 5,
        "vm_disks": [{"size": "20GiB"}, {"size": "40GiB", "iops": 500}],
        "vm_nics": [{"network": "lan", "link": False}, {"network": "lan", "link": False}],
    }
    assert "starts with its cables unplugged" in copy.text
    assert copy.note == "Not copied: First-start settings (cloud-config) and PCI devices."
    assert "snapshot before-upgrade" in copy.text
    tenant = copy_of("web1", declared, there, CLOCK, whole=False)
    assert set(tenant.settings) == {"vm_memory", "vm_disks", "vm_nics"}
    for wrong in ("web9", "web1@gone", "backup:web1@gone", "backup"):
        with pytest.raises(Missing):
            copy_of(wrong, declared, there, CLOCK, whole=True)


@pytest.mark.parametrize(("vm", "name"), [("web1", "web3"), ("cairn", "cairn2"), ("web2", "web3")])
def test_a_free_name(vm: str, name: str) -> None:
    taken: Any = {"web1", "web2", "cairn"}
    assert free_name(vm, taken) == name


def test_the_simulated_manager_rolls_back_and_restores(visit, manager):
    def do(verb, **answers):
        admin.post("/api/v1/runs", json={"verb": verb, "answers": answers}).raise_for_status()
        return {vm.name: vm for vm in manager.cluster.now.vms}

    admin = visit("ops1")
    since = do("status")["erp1"].since
    assert do("rollback", vm="erp1", snapshot="before-upgrade")["erp1"].since > since
    assert manager.cluster.saved("erp1").snapshots[-1].kind == "rollback"
    copy = do("restore", vm="erp1", connected=False)["erp1-restored"]
    assert (copy.state, copy.declared, copy.nics) == ("running", False, [])
    do("restore_over", over="erp1")
    assert "erp1.disk0" in [one.name for one in manager.cluster.unused if one.trashed]
    assert manager.cluster.saved("erp1").snapshots == []
