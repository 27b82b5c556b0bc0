"""xcp.yml from three addresses to a storage repository, with a real Ceph and NFS behind a stand-in of XAPI."""

from __future__ import annotations

import json
import re
import signal
import subprocess
import time
from itertools import pairwise
from threading import Event, Thread

import pytest
from login import READ_PASSWORD, Manager

from tests.lab.harness.basics import wait
from tests.xcp.dom0 import SYSTEM

pytestmark = [pytest.mark.lab("xcp", start="stock"), pytest.mark.story]

ADDRESS, CONSOLE, LONG = "10.141.0.8", "cairn-console", 600


def nfs(program, *words, name):
    url = f"nfs://{ADDRESS}/xcp/{name}?version=4"
    return subprocess.run(("timeout", "20", program, *words, url), capture_output=True, text=True, check=False)


def osds(pool, node):
    """The flags and the state of each OSD."""
    dump = json.loads(pool.machines.ask(node, "timeout 20 ceph osd dump -f json") or '{"osds": []}')
    return [set(osd["state"]) for osd in dump["osds"]]


def await_all_osds(pool, node):
    wait(lambda: [] if (now := osds(pool, node)) == [{"exists", "up"}] * 3 else [f"the OSDs are {now}"], LONG)


def refused(pool, words, *variables, **answers):
    session = pool.play(*variables, **answers)
    assert session.finish()
    assert words in session.text
    assert (pool.changes, (pool.laptop.inventory / "hosts").exists()) == ([], False)


def test_a_wrong_password_is_refused(pool):
    refused(pool, "SESSION_AUTHENTICATION_FAILED", hosts="wrong")


def test_a_pool_without_an_iommu_is_refused(pool, monkeypatch):
    for host in pool.all("host"):
        monkeypatch.setitem(host["chipset_info"], "iommu", "false")
    refused(pool, "xcp1, xcp2, xcp3: it has no IOMMU")


def test_a_controller_in_use_is_refused(pool):
    refused(pool, f"xcp2: the controller {SYSTEM} has the host", f"controllers=xcp2/{SYSTEM}")


def test_three_addresses_become_a_repository_though_the_first_run_is_interrupted(pool, record_property):
    begin, first = time.monotonic(), pool.play()
    assert first.until("cairn-xcp2 is created"), first.text[-600:]
    first.terminal.kill(signal.SIGINT)
    first.finish()
    second = pool.play().succeed()
    record_property("from three addresses to the repository", f"{(time.monotonic() - begin) / 60:.0f} min")
    assert (first.asked, second.asked) == (["hosts", "certificate", "consent"], ["hosts", "consent"])
    assert "<pass>" not in first.text + second.text
    assert len(pool.all("PBD", SR=pool.reference("SR", name_label="cairn-xcp"), currently_attached=True)) == 3
    assert pool.changes.count("host.reboot") == 3
    await_all_osds(pool, "cairn-xcp1")


def test_a_second_run_changes_nothing(pool):
    pool.changes.clear()
    counts = re.findall(r"ok=\d+ changed=(\d+)", pool.play().succeed().text)
    assert (set(counts), pool.changes) == ({"0"}, [])


def test_the_console_shows_the_storage_and_offers_nothing_for_vms(pool):
    password, authority = (pool.machines.run(CONSOLE, one) for one in (READ_PASSWORD, "cat /etc/cairn/certificate.pem"))
    with Manager(CONSOLE, "10.141.0.7", password.strip(), authority).log_in() as cairn:
        wait(lambda: [] if [len(node.osds) for node in cairn.nodes()] == [1] * 3 else ["it lacks OSDs"], LONG)
        assert {verb.name for verb in cairn.verbs()} & {"replace_disk", "power", "balance"} == {"replace_disk"}
    assert pool.laptop.run("git", "ls-remote", "cairn@10.141.0.7:inventory.git")
    assert pool.machines.ask(CONSOLE, "systemctl is-active prometheus") == "active"


def test_a_storage_vm_that_is_shut_down_has_its_osd_in_maintenance(pool):
    pool.lab("stop", "cairn-xcp3")
    assert ["noout" in state for state in osds(pool, "cairn-xcp1")].count(True) == 1
    pool.lab("start", "cairn-xcp3")
    await_all_osds(pool, "cairn-xcp1")


def test_no_record_is_lost_with_the_storage_vm_that_serves_nfs(pool, tmp_path, record_property):
    acks, ended, nodes = {}, Event(), pool.machines.nodes

    def write():
        while not ended.wait(0.5):
            (tmp_path / "record").write_text(name := str(time.time_ns()))
            if not nfs("nfs-cp", tmp_path / "record", name=name).returncode:
                acks[name] = time.monotonic()

    def await_writes():
        before = len(acks)
        wait(lambda: [] if len(acks) >= before + 20 else ["NFS takes no records"], LONG)

    (writer := Thread(target=write)).start()
    try:
        await_writes()
        (server,) = (node for node in nodes if pool.machines.ask(node, f"ip -o address show to {ADDRESS}"))
        pool.lab("kill", server)
        await_writes()
        pool.lab("start", server)
        await_all_osds(pool, server)
        await_writes()
    finally:
        ended.set()
        writer.join()
    assert [name for name in acks if nfs("nfs-cat", name=name).stdout != name] == []
    stall = max(then - now for now, then in pairwise(acks.values()))
    record_property("loss of a storage VM", f"NFS back after {stall:.0f} s; 0 of {len(acks)} records lost")
