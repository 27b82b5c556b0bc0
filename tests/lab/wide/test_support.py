"""support.yml writes an archive with what a bug report needs, and with no secret of the cluster."""

from __future__ import annotations

import tarfile

import pytest
import yaml

from tests.lab.harness import leaks

pytestmark = pytest.mark.lab("default")
HIDDEN = {"password": "[hidden]"}


def unpacked(folder):
    """Return the texts in the only archive of a folder, by their names."""
    (archive,) = folder.iterdir()
    assert archive.stat().st_mode & 0o777 == 0o600
    with tarfile.open(archive) as tar:
        return {entry.name.partition("/")[2]: tar.extractfile(entry).read().decode() for entry in tar}


def test_the_archive_has_every_machine_and_no_secret(site, tmp_path):
    site.save()
    machines = leaks.Lab(site.path)
    secrets, first = machines.secrets(), machines.nodes[0]
    # No daemon logs a password. So a text that many of them log becomes one.
    fsid = machines.run(first, "timeout 60 ceph fsid").strip()
    done = site.play("support", "-vvv", "--diff", to=str(tmp_path), own_password=fsid)
    assert (done.status, done.changed) == (0, ["localhost"])
    assert "names and addresses" in done.text
    files, bait = unpacked(tmp_path), {site.hosts[first]["ansible_host"]: leaks.BAIT}
    found = leaks.betrayed(files.items(), secrets | bait | {fsid: "own_password"})
    assert {whose for whose, _where in found} == {leaks.BAIT}, [one for one in found if one[0] != leaks.BAIT]
    assert leaks.betrayed([("the output", done.stdout + done.stderr)], secrets) == set()
    assert "fsid = [hidden]" in files[f"machines/{first}/files/etc/ceph/ceph.conf"]
    assert len(set(secrets.values())) > 10

    # Earlier tests may have left the logs of many VMs.
    assert [line for line in files["README.txt"].splitlines()[4:] if "only the newest" not in line] == []
    assert "web1" in files["status.txt"]
    assert files["preflight.txt"]
    assert "Nothing was changed." not in files["preflight.txt"]
    assert yaml.safe_load(files["inventory.yml"])["hosts"][first]["ha_bmc"] == site.hosts[first]["ha_bmc"] | HIDDEN
    assert "cairn" in files["machines/console/manager/cairn.txt"]
    assert "quorum" in files[f"machines/{first}/ceph-cluster/ceph-status.txt"]
    assert "/web1 {" in files[f"machines/{first}/vms/python3.txt"]
    for node in machines.nodes:
        assert "pacemaker" in files[f"machines/{node}/system/dpkg-query.txt"]
        assert "corosync" in files[f"machines/{node}/corosync/journal.txt"]
        assert f"fence-bmc-{node}" in files[f"machines/{node}/files/var/lib/pacemaker/cib/cib.xml"]


def test_a_silent_node_and_a_refused_inventory_are_named(site, tmp_path):
    *others, silent = site.hosts
    more = {"nodes": {"hosts": {silent: {"ansible_port": 1}}, "vars": {"ceph_copies": "many"}}}
    (tmp_path / "more.yml").write_text(yaml.safe_dump(more))
    said = site.succeed("support", "-i", str(tmp_path / "more.yml"), to=str(tmp_path / "out"), journal_hours=1)
    files = unpacked(tmp_path / "out")
    assert f"{silent}: everything: " in said
    assert f"{silent}: everything: " in files["README.txt"]
    assert "ceph_copies" in files["preflight.txt"]
    assert "DOES NOT ANSWER" in files["status.txt"]
    assert {name.split("/")[1] for name in files if name.startswith("machines/")} == {*others, "console"}
