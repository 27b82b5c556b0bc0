"""The balance, the placement of a new VM, and nodes that sleep."""

from __future__ import annotations

import json
import re
import time
from contextlib import contextmanager
from datetime import datetime
from xml.etree import ElementTree as ET

import pytest

from tests.lab.harness import table
from tests.lab.harness.basics import succeed, wait
from tests.lab.harness.cluster import Cluster

pytestmark = [pytest.mark.lab("night", guests="none", slow=4), pytest.mark.story]

SLEEPERS = ("node4", "node5", "node6")
LONG = 600


@pytest.fixture
def converge():
    def build(lab):
        # It has the packages of a full member. On a stock server, apt installs and starts those of a remote node.
        lab("ssh", "node6", "apt-get remove -y corosync pacemaker", check=False)
        succeed(lab.inventory, "site")

    return build


def everywhere(cluster: Cluster, command: str) -> str:
    """Return the output of a command on all nodes that have power."""
    return "".join(cluster.on(node, command).stdout.decode() for node in cluster.nodes if node not in cluster.off())


def booted(cluster: Cluster, since: int) -> list[str]:
    """Return the VMs for which libvirt has started a QEMU that did not wait for a migration."""
    logs = everywhere(cluster, "find /var/log/libvirt/qemu -name '*.log' ! -name '*-console.log' -exec cat {} +")
    parts = re.split(r"(?m)^(.*): starting up libvirt", logs)
    return [
        re.findall(r"-name guest=([^,]+)", text)[0]
        for moment, text in zip(parts[1::2], parts[2::2], strict=True)
        if datetime.fromisoformat(moment).timestamp() >= since and "-incoming" not in text
    ]


@contextmanager
def only_migrations(cluster: Cluster):
    """Fail if a VM restarts or a node is fenced meanwhile, or if no VM migrates."""
    since, before = int(time.time()), cluster.homes()
    yield
    log = everywhere(cluster, f"journalctl -u pacemaker -u cairn-migrate --since @{since}")
    assert re.search(r"vm\d+ runs on node\d\.", log), "the journals show no migration"
    assert re.findall("Requesting fencing.*", log) == []
    assert booted(cluster, since) == []
    assert before.keys() <= cluster.homes().keys()


def hours(cluster: Cluster, begin: int, end: int) -> list[str]:
    """Return a window, from minutes after now."""
    return ["-".join(cluster.ask(f"date -d '{minutes} min' +%H:%M").strip() for minutes in (begin, end))]


def set_hours(cluster: Cluster, begin: int, end: int) -> None:
    """Change ha_sleep behind the back of site.yml, which would wake the nodes."""
    value = json.dumps(hours(cluster, begin, end))
    for node in SLEEPERS:
        pair = ET.tostring(ET.Element("nvpair", id=f"cairn-attributes.cairn-sleep-hours-{node}", value=value))
        cluster.run("node1", "cibadmin --modify --xml-pipe", stdin=pair)


def await_stages(cluster: Cluster, *wanted: str) -> None:
    """Wait until the nodes with ha_sleep are in these stages, and exactly those that are asleep have no power."""

    def others() -> list[str]:
        time.sleep(5)
        nodes = ET.fromstring(cluster.ask("cibadmin --query --scope nodes") or "<none/>")
        found = [json.loads(one.attrib["value"]) for one in nodes.iterfind(".//nvpair[@name='cairn-sleep']")]
        dark = [node for node in cluster.off() if node in SLEEPERS]
        reached = sorted(one[0] for one in found) == sorted(wanted) and len(dark) == wanted.count("asleep")
        return [] if reached else [f"{found}; off: {dark}"]

    wait(others, LONG)


def fall_asleep(cluster: Cluster) -> None:
    """Begin another night."""
    set_hours(cluster, 1, 120)
    await_stages(cluster, "asleep", "asleep", "needed")


@pytest.mark.number(221, 222)
def test_one_command_gives_an_empty_node_its_share(cluster, play, record_property):
    with only_migrations(cluster):
        node = cluster.homes()["vm1"]
        play("drain", node=node)
        # As after a failure, its VMs don't return.
        cluster.run("node1", table.changing("[table.set(name, home='') for name in list(table.vms)]"))
        play("undrain", node=node)
        before = cluster.homes()
        assert node not in before.values()
        assert "the imbalance from" in play("balance", measure_seconds=0)
        assert cluster.homes() == before
        assert "the imbalance from" in play("balance", "--check", measure_seconds=0, apply=True)
        assert cluster.homes() == before

        text = play("balance", apply=True)
        planned = dict(re.findall(r"(vm\d) node\d (node\d)", text))
        assert node in planned.values()
        assert cluster.homes() == before | planned
        play("balance", apply=True, measure_seconds=0)
        assert cluster.homes() == before | planned, "a second run moves more"
    record_property(f"imbalance after {len(planned)} migrations", re.findall("imbalance (from .*? points)", text)[0])


@pytest.mark.number(223)
def test_a_new_vm_starts_where_the_planner_says(cluster, site, play):
    since, before = int(time.time()), cluster.homes()
    site.tree["vms"]["hosts"]["new"] = {}
    said = re.search(r"new starts on (node\d), which keeps .*?\)\.", play("site", "--tags", "vm"))
    assert said, "the placement is not explained"
    assert cluster.homes() == before | {"new": said[1]}
    assert booted(cluster, since) == ["new"]
    assert "-new" not in cluster.run("node1", "cibadmin --query")


@pytest.mark.number(224)
def test_the_cluster_balances_itself_in_the_hours_of_ha_balance(cluster, site, play):
    with only_migrations(cluster):
        cluster.ask("crm_standby --node node2 --update on")
        emptied = "until crm_mon -1 | grep -q 'node2: standby$'; do sleep 2; done; crm_resource --wait"
        cluster.on("node1", emptied, seconds=LONG)
        cluster.ask("crm_standby --node node2 --delete")
        assert "node2" not in cluster.homes().values()
        site.tree["nodes"]["vars"]["ha_balance"] = {"hours": hours(cluster, 0, 30), "measure_seconds": 1}
        play("site", "--tags", "ha")
        cluster.on("node1", "until journalctl -u cairn-move | grep 'The imbalance'; do sleep 5; done", seconds=LONG)
        assert "node2" in cluster.homes().values()


@pytest.mark.number(225)
def test_two_nodes_go_to_sleep_and_a_third_stays_on_for_the_quorum(cluster, site, play):
    with only_migrations(cluster):
        del site.tree["nodes"]["vars"]["ha_balance"]
        for node in SLEEPERS:
            site.hosts[node]["ha_sleep"] = hours(cluster, 0, 120)
        play("site", "--tags", "ha")
        await_stages(cluster, "asleep", "asleep", "needed")
        dark, text = cluster.off(), play("status")
        assert [one for one in ("node6 asleep", "leave no quorum", "HEALTH_OK") if one not in text] == []
        assert [one for one in ("DOES NOT", "node6 failed") if one in text] == []
        done = site.play("site", "--check")
        assert done.status
        assert "node6 is asleep" in done.text
        assert cluster.off() == dark


@pytest.mark.number(226)
def test_in_the_morning_the_nodes_are_switched_on_and_get_vms(cluster, record_property):
    with only_migrations(cluster):
        dark = cluster.off()
        set_hours(cluster, -60, 1)
        end = time.time() // 60 * 60 + 60
        await_stages(cluster, "awake", "awake", "needed")
        record_property("in service after their hours", f"{time.time() - end:.0f} s")
        cluster.on("node1", "systemctl start cairn-move", seconds=LONG)  # It runs already, so this only waits.
        assert set(dark) <= set(cluster.homes().values())


@pytest.mark.number(227)
def test_the_sleepers_are_woken_when_the_node_with_the_schedule_fails(cluster, record_property):
    fall_asleep(cluster)
    before, since = cluster.homes(), time.monotonic()
    cluster.kill_bmc("node1")
    cluster.kill("node1")
    await_stages(cluster, "woken", "woken", "needed")
    record_property("in service after the loss of another node", f"{time.monotonic() - since:.0f} s")
    after = cluster.homes()
    cluster.start("node1")
    assert after.keys() == before.keys()
    assert "node1" not in after.values()
    wait(cluster.ill, LONG)


@pytest.mark.number(228)
def test_site_wakes_the_nodes_and_changes_nothing_else(cluster, site, play):
    fall_asleep(cluster)
    window = json.loads(cluster.ask("crm_attribute --node node6 --name cairn-sleep-hours --query --quiet"))
    for node in SLEEPERS:
        site.hosts[node]["ha_sleep"] = window
    text = play("site", "--tags", "ha,verify")
    assert cluster.off() == []
    assert re.findall(r"changed=([1-9]\d*)", text) == ["1"]


def test_wake_puts_the_nodes_back_in_service(cluster, site):
    fall_asleep(cluster)
    done = site.play("wake")
    assert not done.status
    assert done.changed
    assert cluster.off() == []
    states = {(one.get("online"), one.get("standby")) for one in cluster.crm_mon().iterfind("nodes/node")}
    assert states == {("true", "false")}
    await_stages(cluster, "woken", "woken", "awake")
    again = site.play("wake")
    assert (again.status, again.changed) == (0, [])


@pytest.mark.number(228)
def test_without_its_variables_the_schedule_is_removed(cluster, site, play):
    for node in SLEEPERS:
        del site.hosts[node]["ha_sleep"]
    play("site", "--tags", "ha")
    assert not cluster.succeeds("node1", "systemctl is-active cairn-schedule.timer")
