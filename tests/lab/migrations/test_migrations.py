"""A migration that fails leaves its VM running where it was, and no migration delays a failover."""

from __future__ import annotations

import json
import os
import signal
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.lab.harness.basics import start, wait
from tests.lab.harness.migrations import (
    LIBVIRT,
    PORTS,
    SECONDS,
    SlowCopy,
    block,
    refuse_migrations,
    starve,
    unfinished,
    unharmed,
)
from tests.lab.harness.sampler import first_elsewhere

pytestmark = pytest.mark.lab("faults")

GUEST = "web1"
# Far less than the slow copy takes.
FAILOVER_SECONDS = 20
SETTINGS = "/usr/local/lib/cairn/migration.json"


@pytest.fixture(autouse=True)
def witness(cluster):
    cluster.install_witness()


@pytest.fixture
def background():
    with ThreadPoolExecutor() as pool:
        yield pool.submit


def others(cluster, guest=GUEST):
    """The nodes without a guest, the emptiest first."""
    homes = cluster.homes()
    return sorted(cluster.nodes.keys() - {homes[guest]}, key=lambda node: (list(homes.values()).count(node), node))


def guests_on(cluster, node):
    return {guest for guest, home in cluster.homes().items() if home == node}


def unmoved(cluster, *nodes):
    return [] if cluster.homes().get(GUEST) in nodes else [f"{GUEST} has not moved"]


def await_report(cluster, node, since):
    """Wait until a node reports that a migration has failed."""
    command = f"journalctl -u cairn-migrate --since @{since:.0f} | grep 'It stays on'"
    wait(lambda: [] if cluster.succeeds(node, command) else [f"{node} reports no failure"], SECONDS)


def configure(cluster, node, **changes):
    """Change the settings of a node's migrations until the cluster is healed."""
    settings = cluster.run(node, f"cat {SETTINGS}")
    cluster.repairs.callback(cluster.on, node, f"cat > {SETTINGS}", stdin=settings.encode())
    cluster.run(node, f"cat > {SETTINGS}", stdin=json.dumps(json.loads(settings) | changes).encode())


def kill_libvirtd(cluster, node):
    cluster.run(node, "systemctl kill --kill-whom=main --signal=KILL libvirtd")


def target_killed(copy):
    copy.cluster.kill(copy.target)


def target_qemu_killed(copy):
    copy.signal_copy("KILL")


def target_qemu_frozen(copy):
    copy.signal_copy("STOP")


def target_libvirtd_killed(copy):
    kill_libvirtd(copy.cluster, copy.target)


def source_libvirtd_killed(copy):
    kill_libvirtd(copy.cluster, copy.source)


def link_cut(copy):
    block(copy.cluster, copy.target, f"tcp dport {{ {PORTS}, {LIBVIRT} }} drop")


def no_memory(copy):
    starve(copy.cluster, copy.target, copy.guest)


def answer_lost(copy):
    """The target gets the whole guest, but the source never learns that."""
    block(copy.cluster, copy.target, f"tcp sport {LIBVIRT} drop", hook="output")
    copy.hurry()


FAULTS = (
    target_qemu_killed,
    target_qemu_frozen,
    target_libvirtd_killed,
    source_libvirtd_killed,
    link_cut,
    no_memory,
    target_killed,
)
CASES = [(fault, moment) for fault in FAULTS for moment in ("early", "late")] + [(answer_lost, "early")]


def test_a_drain_stops_at_refused_ports_and_finishes_when_they_are_open(cluster, site, play):
    node = cluster.homes()[GUEST]
    with unharmed(cluster):
        refuse_migrations(cluster, *others(cluster))
        done = site.play("drain", node=node)
        assert done.status
        assert f"It stays on {node}." in done.text
    assert cluster.homes()[GUEST] == node
    with unharmed(cluster):
        play("drain", node=node)
        assert not guests_on(cluster, node)
        play("undrain", node=node)
    assert cluster.homes()[GUEST] == node


def test_ctrl_c_cancels_a_migration(cluster):
    with unharmed(cluster):
        copy, since = SlowCopy(cluster, GUEST, others(cluster)[0]), time.time()
        with start(cluster.inventory, "vm/migrate", "-e", f"vms={GUEST} to={copy.target}") as run:
            copy.await_begin()
            os.killpg(run.pid, signal.SIGINT)
        await_report(cluster, copy.source, since)
    assert cluster.homes()[GUEST] == copy.source


@pytest.mark.parametrize(("fault", "moment"), CASES, ids=[f"{fault.__name__}_{moment}" for fault, moment in CASES])
def test_a_fault_in_the_copy(cluster, site, background, fault, moment):
    with unharmed(cluster) as lost:
        copy = SlowCopy(cluster, GUEST, others(cluster)[0])
        lost.update(guests_on(cluster, copy.target) if fault is target_killed else ())
        run = background(site.play, "vm/migrate", vms=GUEST, to=copy.target)
        copy.await_begin()
        if moment == "late":
            copy.hold_in_last_phase()
        fault(copy)
        done = run.result()
        assert done.status
        assert f"{GUEST} did not migrate to {copy.target}: " in done.text
        wait(cluster.silent, SECONDS)
    assert cluster.homes()[GUEST] == copy.source


@pytest.mark.parametrize("end", [SlowCopy.hurry, answer_lost], ids=["snapshot_waits", "snapshot_answer_lost"])
def test_a_snapshot_during_a_migration(cluster, site, play, background, end):
    """A guest with two disks and no agent is paused for its snapshot. That waits for the end of the copy."""
    guest, name = "db1", f"beside-{time.time():.0f}"

    def claims():
        return len(cluster.ask("rados -p vms listomapkeys cairn.claims").split())

    with unharmed(cluster):
        # The guest's init starts the agent again, unless it can't.
        agent = cluster.run(guest, "readlink /proc/$(pidof qemu-ga)/exe").strip()
        cluster.repairs.callback(cluster.on, guest, f"chmod +x {agent}")
        cluster.run(guest, f"chmod a-x {agent} && kill $(pidof qemu-ga)")
        copy = SlowCopy(cluster, guest, others(cluster, guest)[0])
        migration = background(site.play, "vm/migrate", vms=guest, to=copy.target)
        copy.await_begin()
        before = claims()
        snapshot = background(site.succeed, "vm/snapshot", vms=guest, snapshot=name)
        wait(lambda: [] if claims() > before or snapshot.done() else ["the snapshot has not begun"], SECONDS)
        for _look in range(5):
            assert (copy.virsh("domstate").strip(), snapshot.done()) == ("running", False)
            time.sleep(1)
        end(copy)
        assert bool(migration.result().status) == (end is answer_lost)
        assert f"for the migration of {guest}" in snapshot.result()
        for node in cluster.nodes:
            assert not cluster.run(node, "systemctl list-units --no-legend 'cairn-resume-*'").strip()
        wait(cluster.silent, SECONDS)
    assert cluster.homes()[guest] == (copy.source if end is answer_lost else copy.target)
    play("vm/remove_snapshot", vm=guest, snapshot=name)


def test_a_migration_with_several_streams_fails_and_succeeds(cluster, site, play, background):
    copy = SlowCopy(cluster, GUEST, others(cluster)[0])
    with unharmed(cluster):
        configure(cluster, copy.source, streams=2)
        run = background(site.play, "vm/migrate", vms=GUEST, to=copy.target)
        copy.await_begin()
        target_qemu_killed(copy)
        assert f"It stays on {copy.source}." in run.result().text
        copy.hurry()
        play("vm/migrate", vms=GUEST, to=copy.target)
    assert cluster.homes()[GUEST] == copy.target


def test_a_drain_restarts_a_vm_if_the_inventory_allows_it(cluster, play):
    node = cluster.homes()[GUEST]
    with unharmed(cluster, *guests_on(cluster, node)):
        configure(cluster, node, restart=True)
        refuse_migrations(cluster, *others(cluster))
        assert "It is restarted on another node." in play("drain", node=node)
        assert not guests_on(cluster, node)
        cluster.repairs.close()
        play("undrain", node=node)


def test_a_move_for_a_standby_fails_and_is_tried_again(cluster):
    node, targets, since = cluster.homes()[GUEST], others(cluster), time.time()
    with unharmed(cluster):
        refuse_migrations(cluster, *targets)
        cluster.run(node, f"crm_standby --node {node} --update on")
        try:
            await_report(cluster, node, since)
            assert cluster.places()[GUEST] == {node}
            cluster.repairs.close()
            # The cluster rests for a minute first, or for two after an earlier failure.
            wait(lambda: unmoved(cluster, *targets) or unfinished(cluster), 2 * SECONDS)
        finally:
            cluster.run(node, f"crm_standby --node {node} --delete")


def test_a_vm_that_cannot_leave_and_crashes_is_started_elsewhere(cluster):
    node, targets, since = cluster.homes()[GUEST], others(cluster), time.time()
    with unharmed(cluster, GUEST):
        refuse_migrations(cluster, *targets)
        cluster.run(node, f"crm_standby --node {node} --update on")
        try:
            await_report(cluster, node, since)
            cluster.run(node, f"virsh destroy {GUEST}")
            wait(lambda: unmoved(cluster, *targets), SECONDS)
        finally:
            cluster.run(node, f"crm_standby --node {node} --delete")


@pytest.mark.parametrize("refused", [False, True], ids=["stop_migrates", "stop_restarts"])
def test_pacemaker_stops_when_its_vms_have_left(cluster, refused):
    node, targets = cluster.homes()[GUEST], others(cluster)
    with unharmed(cluster, *(guests_on(cluster, node) if refused else ())):
        refuse_migrations(cluster, *(targets if refused else ()))
        try:
            cluster.run(node, "systemctl stop pacemaker", seconds=SECONDS)
            assert node not in cluster.places()[GUEST]
        finally:
            cluster.run(node, "systemctl start pacemaker", seconds=SECONDS)


def test_a_node_that_dies_during_the_migration_of_two_others(cluster, site, play, background, record_property):
    with unharmed(cluster) as lost:
        target, third = others(cluster)
        if not guests_on(cluster, third):
            play("vm/migrate", vms="web2", to=third)
        lost.update(guests_on(cluster, third))
        copy = SlowCopy(cluster, GUEST, target)
        run = background(site.play, "vm/migrate", vms=GUEST, to=target)
        copy.await_begin()
        begin = time.monotonic()
        cluster.kill(third)

        def moved():
            return [first_elsewhere(cluster.sampler.seen[guest], begin, frozenset([third])) for guest in lost]

        wait(lambda: [f"the VMs of {third} don't run"] * (None in moved()), FAILOVER_SECONDS)
        record_property("VMs run elsewhere during a migration", f"{max(moved()) - begin:.1f} s")
        print(f"The VMs of {third} run elsewhere after {max(moved()) - begin:.1f} s.")
        copy.await_begin()
        copy.hurry()
        # The run itself may have used that node.
        run.result()
        wait(lambda: [f"{GUEST} has not moved"] * (cluster.homes().get(GUEST) != target), SECONDS)


@pytest.mark.parametrize("standby", [False, True], ids=["source_killed", "source_killed_in_standby"])
def test_a_vm_whose_node_dies_during_the_copy_is_failed_over(cluster, site, background, standby):
    with unharmed(cluster) as lost:
        copy = SlowCopy(cluster, GUEST, others(cluster)[0])
        lost.update(guests_on(cluster, copy.source))
        if standby:
            cluster.repairs.callback(cluster.ask, f"crm_standby --node {copy.source} --delete")
            cluster.ask(f"crm_standby --node {copy.source} --update on")
        run = None if standby else background(site.play, "vm/migrate", vms=GUEST, to=copy.target)
        copy.await_begin()
        runs, begin = cluster.runs(), time.monotonic()
        cluster.kill(copy.source)
        wait(lambda: [f"{GUEST} has not restarted"] * (GUEST not in cluster.restarted(runs)), SECONDS)
        moved = first_elsewhere(cluster.sampler.seen[GUEST], begin, frozenset([copy.source]))
        assert moved - begin <= FAILOVER_SECONDS
        if run:
            cluster.heal()
            assert run.result().status


def test_a_migration_outlives_the_service(cluster, site, background):
    with unharmed(cluster):
        copy = SlowCopy(cluster, GUEST, others(cluster)[0])
        run = background(site.succeed, "vm/migrate", vms=GUEST, to=copy.target)
        copy.await_begin()
        cluster.run(copy.source, "systemctl kill --signal=KILL cairn-migrate")
        copy.hurry()
        run.result()
    assert cluster.homes()[GUEST] == copy.target


def test_a_migration_shows_its_progress_and_is_cancelled_by_another_run(cluster, site, play, background):
    with unharmed(cluster):
        copy = SlowCopy(cluster, GUEST, others(cluster)[0])
        run = background(site.play, "vm/migrate", vms=GUEST, to=copy.target)
        copy.await_begin()
        assert "migrating" in play("status")
        play("vm/cancel_migration", vms=GUEST)
        assert f"the migration was cancelled. It stays on {copy.source}." in run.result().text
    assert cluster.homes()[GUEST] == copy.source
