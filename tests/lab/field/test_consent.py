"""Stale entries in ceph_osd_wipe never erase the OSDs of a cluster that has lost its monitors."""

from __future__ import annotations

import json
import re

import pytest

from tests.lab.harness.basics import play, succeed

pytestmark = [pytest.mark.lab("field"), pytest.mark.number(8)]

LOST = r"no node has a monitor store for osd\.\d+ of the cluster (\S+) on .* set ceph_osd_wipe: \[(.+)\]\."
# What administrators may have left in the inventory.
STALE = ([], ["/dev/disk/by-id/*"], ["*"], ["nvme-disk1@0123456789ab"])
FSID = "timeout 20 ceph fsid"


def test_only_the_entries_that_the_refusal_suggests_erase_the_osds(lab, machines):
    old = machines.run(machines.nodes[0], FSID).strip()
    for node in machines.nodes:
        lab("kill", node, "--bmc")
    for node in machines.nodes:
        lab("reinstall", node, "--keep-disks")
    for wipe in STALE:
        output = play(lab.inventory, "site", "-e", json.dumps({"ceph_osd_wipe": wipe})).stdout
        found = {word: fsid for fsid, words in re.findall(LOST, output) for word in words.split(", ")}
        assert set(found.values()) == {old}, wipe
        assert len(found) >= len(machines.nodes), f"with {wipe}, it does not name all OSDs"
        assert "Nothing was changed" in output, wipe
    succeed(lab.inventory, "site", "-e", json.dumps({"ceph_osd_wipe": list(found)}))
    assert machines.run(machines.nodes[0], FSID).strip() not in ("", old)
