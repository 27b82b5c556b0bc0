"""replace_disk.yml as Ansible runs it, with a small simulated cluster."""

from __future__ import annotations

from typing import Any

from .conftest import Play

NODES = {"nodes": {"hosts": {f"node{n}": {} for n in (1, 2, 3)}, "vars": {"ceph_osd_devices": ["/dev/sd*"]}}}


def world() -> dict[str, Any]:
    """osd.3 on an old disk of node1, and an empty disk beside it."""
    osd = {"id": 3, "uuid": "old-3", "host": "node1", "up": True, "in": True}
    return {
        "osds": {"3": osd | {"destroyed": False, "new": False, "replacing": False}},
        "daemons": {"node1": {"3": {"id": 3, "data": ["/dev/sda"], "db": []}}},
        "empty": {"node1": ["/dev/sdb"]},
        "judged": {"safe": True, "stoppable": True, "dispensable": False, "obstacle": None},
    }


def test_an_osd_moves_to_the_empty_disk_step_by_step(play: Play) -> None:
    done = play("playbooks/replace_disk.yml", NODES, world(), "-e", "osd=3")
    assert done.status == 0, done.text
    changing = [call for call in done.calls if call[0] in ("ceph_osd_map", "ceph_osd_daemon")]
    changes = [(name, (options.get("osds") or options["daemons"])[0]) for name, _host, options in changing]
    assert changes == [
        ("ceph_osd_map", {"id": 3, "in": False}),
        ("ceph_osd_daemon", {"id": 3, "running": False}),
        ("ceph_osd_map", {"id": 3, "state": "destroyed"}),
        ("ceph_osd_daemon", {"id": 3, "state": "absent", "wipe": "db"}),
        ("ceph_osd_map", {"id": 3, "in": True, "by_size": True}),
        ("ceph_osd_daemon", {"id": 3, "overwrite": True}),
        ("ceph_osd_map", {"id": 3, "replacing": False}),
    ]
    assert done.osds["3"] == world()["osds"]["3"] | {"uuid": "new-3"}


def test_check_mode_changes_nothing(play: Play) -> None:
    done = play("playbooks/replace_disk.yml", NODES, world(), "-e", "osd=3", "--check")
    assert done.status == 0, done.text
    assert done.osds == world()["osds"]
    assert "Erasing the old data on /dev/sda of node1." in done.text


def test_the_disk_of_a_removed_osd_is_erased(play: Play) -> None:
    done = play("playbooks/remove_osd.yml", NODES, world(), "-e", "osd=3")
    assert done.status == 0, done.text
    assert done.calls[-1][2]["daemons"] == [{"id": 3, "state": "absent", "wipe": "all", "overwrite": True}]


def test_no_osd_is_stopped_if_the_speaker_is_lost_before_it_is_empty(play: Play) -> None:
    """With any_errors_fatal, Ansible would go on with the plays of the other hosts."""
    trouble = {"node1": {"unreachable": True, "msg": "No route to host."}}
    done = play("playbooks/remove_osd.yml", NODES, world() | {"trouble": trouble}, "-e", "osd=3")
    assert done.calls[-1][0] == "ceph_settle", done.text
