"""A cluster's second year: what happens to it is repaired with the commands of the handbook, and with no others.

It has 20 VMs, or the number in VMS. They halt in their firmware. Every tenth has a disk.
"""

from __future__ import annotations

import datetime
import time

import pytest

from tests.lab.harness.basics import wait
from tests.lab.harness.certificates import grow_old
from tests.lab.harness.drift import DRIFTS
from tests.lab.harness.machines import Machines
from tests.lab.harness.rooms import LONG
from tests.lab.second_year.year import NODE, WRITER, Year

pytestmark = [pytest.mark.lab("second_year", start="stock"), pytest.mark.story]

SMALL = {"vm_memory": "32MiB", "vm_nics": [], "vm_vnc": False, "vm_shutdown_timeout": 1, "vm_wait": 0}
# No VM may stop here, and a cluster without a manager has no exporters.
BY_HAND = [one for one in DRIFTS if one.title not in ("VM stopped", "exporter stopped")]


def update(year: Year, library: str) -> None:
    """Replace a library as dpkg does, on all nodes but the writer. After the update, no daemon has the old one."""
    replace = f'f=$(realpath /usr/lib/*/{library}* | head -n 1) && cp "$f" "$f.new" && mv "$f.new" "$f"'
    # What runs in a session of SSH is no daemon.
    groups = f"grep -ls '{library}.*deleted' /proc/*/maps | sed s/maps/cgroup/"
    in_use = f"{groups} | xargs -r grep -Ls /session- | grep ."
    nodes = sorted(year.nodes.keys() - {WRITER})
    with year.undisturbed(f"an update of {library}"):
        for node in nodes:
            year.enter(replace, node)
        assert year.succeeds(NODE, in_use), f"nothing uses {library}, so this tests nothing"
        year.follow("maintenance/rolling", "ansible-playbook playbooks/rolling_update.yml")
        assert [node for node in nodes if year.succeeds(node, in_use)] == []


@pytest.mark.number(401)
def test_two_rooms_get_many_small_vms(year):
    site = year.site
    site.tree["nodes"]["vars"]["libvirt_cpu_overcommit"] = year.count
    site.succeed("site")
    # Later, Debian's own updates might reboot the node that writes.
    site.succeed("rolling_update")
    year.replace_firmware()
    for number in range(1, year.count):
        year.vms[f"web{number}"] = SMALL | {"vm_disks": [{"size": "16MiB"}] if number % 10 == 1 else []}
    done = site.play("site")
    assert not done.status
    year.record(f"creating {year.count} VMs", f"{done.seconds:.0f} s")
    site.unchanged()


@pytest.mark.number(412)
def test_after_the_loss_of_the_dc_the_next_one_reads_the_state_of_all_vms(year):
    lost = year.ask("crmadmin --dc_lookup --quiet").strip()
    others, since = year.nodes.keys() - {lost}, int(time.time())
    # Fencing would switch it on again.
    year.kill_bmc(lost)
    year.kill(lost)

    def logged(text: str) -> list[str]:
        search = f"journalctl -u pacemaker --since @{since} --grep '{text}'"
        return [node for node in others if year.succeeds(node, search)]

    seconds = wait(lambda: [] if logged("Calculated transition") else ["no node has taken over"], 90)
    seconds += wait(lambda: [vm for vm in year.vms if not year.sampler.nodes(vm) & others], LONG)
    year.record(f"{year.count} VMs run after the loss of Pacemaker's DC", f"{seconds:.0f} s")
    assert not logged("Could not recover"), "the new DC has given up"
    year.start(lost)
    wait(lambda: year.ill() or year.unclean(), LONG)


@pytest.mark.number(402)
def test_an_update_restarts_libvirt(year):
    update(year, "libvirt.so")


@pytest.mark.number(403)
def test_a_server_that_still_works_makes_way_for_a_new_one(year):
    with year.undisturbed("replacing a node"):
        year.follow("maintenance/drain", "ansible-playbook playbooks/drain.yml -e node=node2")
        year.on(NODE, "systemctl poweroff")
        year.wait_off(NODE)
        year.expect_status(f"{NODE} DOES NOT ANSWER")
        year.lab.reinstall([year.nodes[NODE]], keep_disks=False)
        year.follow("maintenance/remove-node", "ansible-playbook playbooks/replace_node.yml -e node=node2")
        assert year.enter("virsh list --name", NODE).split(), f"{NODE} has not got its VMs back"
        year.replace_firmware()


@pytest.mark.number(404)
def test_all_vms_run_in_one_room_when_the_other_is_lost(year):
    """site.yml verifies that they do."""
    year.record(f"the loss of a room, with {year.count} VMs", year.lose_room(year.site))


@pytest.mark.number(405)
def test_the_room_that_is_back_gets_vms_again(year):
    with year.undisturbed("balancing"):
        year.follow("maintenance/balance", "ansible-playbook playbooks/balance.yml -e apply=true")
        assert [node for node in year.servers if not year.enter("virsh list --name", node).split()] == []


@pytest.mark.number(406)
def test_an_expired_authority_is_renewed(year):
    """The next update shows that VMs migrate with the new certificates."""
    with year.undisturbed("renewing certificates"):
        grow_old(Machines(year.inventory), -datetime.timedelta(hours=1))
        year.expect_status(f"The certificate of {NODE} expired")
        year.follow("maintenance/secrets", "ansible-playbook playbooks/site.yml")


@pytest.mark.number(407)
def test_an_update_restarts_what_uses_the_library_of_ceph(year):
    update(year, "ceph/libceph-common.so")


@pytest.mark.number(408)
def test_ceph_recovers_from_being_full(year):
    """A disk in the trash fills it. The limits are lowered, to leave BlueStore room on the lab's small OSDs."""

    def full() -> list[str]:
        return [check for check in year.ceph("health")["checks"] if check.endswith("FULL")]

    with year.undisturbed("a full Ceph"):
        osds = year.ceph("osd df")["nodes"]
        used, size = max(osd["utilization"] for osd in osds) / 100, osds[0]["kb"] // 1024 // 5
        year.enter(f"rbd create --thick-provision --size {size} vms/ballast && rbd trash mv vms/ballast")
        for limit, share in (("nearfull", 0.1), ("backfillfull", 0.11), ("full", 0.12)):
            year.enter(f"ceph osd set-{limit}-ratio {used + share:.2f}")
        wait(lambda: [] if "POOL_FULL" in full() else ["Ceph is not full"], LONG)
        written = len(year.writes)
        year.expect_status("OSD_FULL", "recovery/full.md")
        assert len(year.writes) <= written + 1, "writes go on, so this tests nothing"
        year.follow("recovery/full", "ceph osd set-full-ratio 0.96", "rbd trash purge vms")
        # The two lower limits show that there is room again.
        wait(full, LONG)
        year.follow("recovery/full", "ceph osd set-full-ratio 0.95")
        year.enter("ceph osd set-backfillfull-ratio 0.9 && ceph osd set-nearfull-ratio 0.85")


@pytest.mark.number(409)
def test_a_node_recovers_from_a_full_system_disk(year):
    with year.undisturbed("a full system disk"):
        # It fails, and keeps all that there was.
        year.on(NODE, "fallocate --length 1T /var/log/ballast.1.gz")
        year.expect_status("recovery/full.md")
        done = year.site.play("site")
        assert done.status
        assert "recovery/full.md" in done.text
        year.follow("recovery/full", "apt-get clean", "journalctl --vacuum-size=200M", node=NODE)
        year.follow("recovery/full", "find /var/log -name '*.gz' -delete", node=NODE)
        year.follow("recovery/full", "ansible-playbook playbooks/site.yml")


@pytest.mark.number(410)
def test_changes_by_hand_are_shown_or_put_back(year):
    with year.undisturbed("changes by hand"):
        year.enter("crm_attribute -n maintenance-mode -v true")
        year.enter("ceph osd set noout")
        year.expect_status("Pacemaker is in maintenance mode", "recovery/by-hand.md")
        year.follow("recovery/by-hand", "crm_attribute -n maintenance-mode -D")
        year.follow("recovery/by-hand", "ceph osd unset noout")
        for one in BY_HAND:
            year.enter(f"{one.change} && ! ( {one.repaired} )", NODE)
        year.follow("recovery/by-hand", "ansible-playbook playbooks/site.yml")
        assert [one.title for one in BY_HAND if not year.succeeds(NODE, one.repaired)] == []


@pytest.mark.number(411)
def test_an_update_of_systemd_reboots_the_nodes(year):
    update(year, "systemd/libsystemd-core")
