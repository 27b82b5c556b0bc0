"""The operator's playbooks on a cluster without Ceph."""

from __future__ import annotations

import re

from tests.lab.harness import leaks
from tests.lab.harness.machines import Machines
from tests.lab.mirrored.copies import LAB, POOL, survived
from tests.lab.wide.test_support import unpacked

pytestmark = LAB
AUTHORITY = "cat /etc/cairn/etcd/ca.pem"


def test_the_support_archive_has_etcd_and_drbd_but_no_secret(site, tmp_path):
    site.succeed("support", to=str(tmp_path))
    files, secrets = unpacked(tmp_path), leaks.Lab(site.path).secrets()
    assert {"the secret of twice/one.disk0", "the authority of etcd"} <= set(secrets.values())
    assert leaks.betrayed(files.items(), secrets) == set()
    assert leaks.Lab(site.path).search(secrets) == set()
    for node in site.hosts:
        own = "".join(text for name, text in files.items() if name.startswith(f"machines/{node}/"))
        assert "ETCD_NAME" in own
        assert "UpToDate" in own


def test_an_overlay_is_added(site, writing):
    site.tree["nodes"]["vars"]["network_overlays"] = {"blue": {"vni": 100}}
    with survived(writing):
        site.succeed("site")
    for number, node in enumerate(writing.nodes, 1):
        writing.run(node, f"ip address add 172.16.0.{number}/24 dev blue")
        writing.run(node, "bash -c 'echo > /dev/tcp/172.16.0.1/22'")


def test_new_secrets_and_a_rolling_update_and_reboot_disturb_no_guest(site, writing, record_property):
    site.save()
    machines, authority = Machines(site.path), writing.ask(AUTHORITY)
    boots = machines.boots(machines.nodes)
    with survived(writing):
        site.succeed("rotate_secrets", older_than=0)
        site.succeed("rolling_update")
        done = site.play("rolling_reboot")
        assert not done.status, done.text
    assert writing.ask(AUTHORITY) not in ("", authority)
    assert [node for node, boot in machines.boots(machines.nodes).items() if boot == boots[node]] == []
    record_property("a rolling reboot without Ceph", f"{done.seconds:.0f} s")


def test_the_cluster_stops_and_starts_cold(site, writing):
    with survived(writing, *writing.nodes):
        site.succeed("cluster_stop", poweroff=True)
        writing.wait_off(*writing.nodes)
        writing.start(*writing.nodes)
        site.succeed("cluster_start")


def test_the_cluster_is_destroyed_only_with_its_id(site, cluster):
    done = site.play("destroy", destroy_cluster="yes")
    assert (bool(done.status), done.changed) == (True, [])
    site.succeed("destroy", destroy_cluster=re.findall(r"ID is (\w+)", done.text)[0])
    for node in site.hosts:
        assert not cluster.succeeds(node, "pgrep '^(etcd|corosync|qemu-system)' || grep cs: /proc/drbd")
        assert f"cairn-{POOL}" in cluster.run(node, "vgs")
