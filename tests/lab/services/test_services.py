"""What the cluster serves to others, with real clients on node1 and the files that client.yml writes."""

from __future__ import annotations

import json
import re
import subprocess
import time
from collections.abc import Callable
from itertools import pairwise

import pytest
import yaml

from tests.lab.harness.basics import wait
from tests.lab.harness.cluster import Cluster
from tests.lab.harness.gateways import gather_on

pytestmark = [pytest.mark.lab("services"), pytest.mark.story]

ADDRESS, HERE, GUEST, LONG = "10.112.0.20", "node1", "guest", 600
S3 = "cd photos && s3cmd -c s3cfg"
WRITERS = {
    "S3": "s3cmd -q -c s3cfg put ca.pem s3://album/$now",
    "NFS": f"nfs-cp ca.pem nfs://{ADDRESS}/media/$now?version=4 >&2",
}


class Clients(Cluster):
    """The lab, as its clients see it."""

    def does(self, command: str, host: str = HERE, stdin: bytes = b"") -> str:
        """Run a command that must succeed, and return its output."""
        return self.run(host, command, stdin=stdin, seconds=LONG)

    def refuses(self, command: str, why: str = "not permitted|denied") -> None:
        """Run a command that must fail for this reason."""
        done = self.on(HERE, command)
        text = (done.stdout + done.stderr).decode()
        assert done.returncode, f"{command} is not refused"
        assert re.search(why, text, re.IGNORECASE), command

    def holders(self) -> list[str]:
        """Return the nodes that have the address."""
        return [node for node in self.nodes if self.on(node, f"ip -o address show to {ADDRESS}", seconds=20).stdout]


@pytest.fixture
def cluster(lab):
    """It is patient, because the clients share the processors with the cluster."""
    with Clients(lab.inventory, "none", slow=6) as found:
        found.locks.close()
        found.sampler.close()
        yield found


@pytest.fixture
def hand_over(cluster, play, tmp_path):
    """`hand_over("k8s,cloud")` copies the files of clients to where they run."""

    def copy(names):
        text = play("client", "-v", "--diff", "-e", f"client={names} to={tmp_path}")
        files = list(tmp_path.glob("*/*"))
        assert [file for file in files if file.stat().st_mode & 0o77] == []
        secrets = re.findall(r"(?:\t|secret_)key = (\S+)", "".join(file.read_text() for file in files))
        assert secrets
        assert [secret for secret in secrets if secret in text] == []
        cluster.does("tar -x", stdin=subprocess.check_output(("tar", "-c", *names.split(",")), cwd=tmp_path))

    return copy


def login(key: str) -> str:
    """Return the options with which Ceph's programs use nothing but the files of a client."""
    folder = key.partition(".")[0]
    return f"-c {folder}/ceph.conf -n client.served.{key} --keyring {folder}/ceph.client.served.{key}.keyring"


def nfs(path: str) -> str:
    """Return the URL of a file for libnfs."""
    return f"'nfs://{ADDRESS}/{path}?version=4'"


def cephfs(share: str, code: str) -> str:
    """Return a command that mounts a share with libcephfs as `fs`, and runs some Python."""
    options = "{'keyring': 'render/ceph.client.served.render.keyring'}, 'render/ceph.conf', 'served.render'"
    return f"python3 -c \"import cephfs, sys; fs = cephfs.LibCephFS({options}); fs.mount(b'/{share}'); {code}\""


@pytest.mark.number(261)
def test_one_run_has_built_all_services(site):
    site.unchanged()


@pytest.mark.number(262)
def test_clients_get_private_files_and_no_secret_is_shown(cluster, hand_over):
    hand_over("k8s,cloud,render,photos,small")
    cluster.does("apt-get install -y --no-install-recommends s3cmd libnfs-utils && head -c 6M /dev/urandom > data")


@pytest.mark.number(263)
def test_keys_allow_what_ceph_csi_and_openstack_do_and_nothing_that_harms_a_vm(cluster):
    secret, kind = yaml.safe_load_all(cluster.does("cat k8s/storage.yaml"))
    monitors = ",".join(yaml.safe_load(cluster.does("cat k8s/values.yaml"))["csiConfig"][0]["monitors"])
    csi = "-c /dev/null -m {} --id {userID} --key {userKey}".format(monitors, **secret["stringData"])
    name, glance, cinder = f"i{time.time():.0f}", login("cloud.glance"), login("cloud.cinder")
    claim, image = f"{kind['parameters']['pool']}/{name}", f"served.cloud.images/{name}"
    cluster.does(f"rbd {csi} import data {claim} && rbd {csi} export {claim} - | cmp - data")
    # Breaking a lock blocklists its owner.
    (lock,) = json.loads(cluster.does(f"rbd {csi} lock add {claim} x && rbd {csi} lock ls {claim} --format json"))
    cluster.does(f"rbd {csi} lock rm {claim} x {lock['locker']} && ceph osd blocklist ls | grep {lock['address']}")
    cluster.does(f"rbd {csi} trash mv {claim} && rbd {csi} trash purge served.k8s")
    cluster.does(f"rbd {glance} import data {image} && rbd {glance} snap create {image}@s")
    cluster.does(f"rbd {glance} snap protect {image}@s && rbd {cinder} clone {image}@s served.cloud.volumes/{name}")
    cluster.does(f"rbd {cinder} export served.cloud.volumes/{name} - | cmp - data")
    cluster.does(f"ceph {cinder} df && ceph {cinder} osd pool get-quota served.cloud.volumes | grep '1 GiB'")
    cluster.does(f"rbd {cinder} rm served.cloud.volumes/{name} && rbd {glance} snap unprotect {image}@s")
    forbidden = [
        *(f"rbd {key} export vms/{GUEST}.disk0 -" for key in (csi, cinder)),
        f"rados {csi} -p vms put x data",
        f"rbd {csi} info {image}",
        f"rados {cinder} -p served.cloud.images put x data",
        f"ceph {csi} rbd task add remove {claim}",
        f"ceph {csi} config-key dump",
        f"ceph {csi} osd blocklist range add 192.0.2.0:0/24",
        *(f"ceph {csi} osd blocklist add 10.112.1.99:0/{nonce}" for nonce in (0, 2**32)),
    ]
    for command in forbidden:
        cluster.refuses(command)


@pytest.mark.number(264)
def test_s3_stores_objects_over_tls_and_keeps_users_apart_and_within_their_quota(cluster):
    cluster.does(f"{S3} mb s3://album")
    cluster.does(f"{S3} put --multipart-chunk-size-mb=5 ../data s3://album")
    cluster.does(f"{S3} get s3://album/data - | cmp - ../data")
    cluster.refuses(f"{S3} --ca-certs /etc/pki/CA/cacert.pem ls", "verif")
    small = S3.replace("photos", "small")
    cluster.refuses(f"{small} ls s3://album")
    cluster.does(f"{small} mb s3://little")
    cluster.refuses(f"{small} put ../data s3://little", "QuotaExceeded")


@pytest.mark.number(265)
def test_nfs_and_cephfs_show_the_same_files_to_those_who_may_see_them(cluster):
    cluster.does(f"head -c 500K data > part && nfs-cp part {nfs('media/part')}")
    read = "sys.stdout.buffer.write(fs.read(fs.open('part', 'r'), 0, 2**20))"
    cluster.does(f"{cephfs('media', read)} | cmp - part")
    cluster.does(cephfs("media", "assert fs.stat('part').st_uid != 0"))
    cluster.refuses(cephfs("media", "fs.write(fs.open('large', 'w'), b'x', 2**31)"), "quota")
    cluster.refuses(cephfs("media", "fs.setxattr('/', 'ceph.quota.max_bytes', b'0', 0)"))
    cluster.refuses(cephfs("private", "pass"))
    cluster.refuses(f"rados {login('render')} -p shares.data -N private put x part")
    cluster.does(f"nfs-ls {nfs('archive')}")
    cluster.refuses(f"nfs-cp part {nfs('archive/part')}", "ROFS")
    cluster.refuses(f"nfs-ls {nfs('private')}", "NOENT")


def survive(cluster: Clients, node: str, fault: Callable[[], object]) -> str:
    """Let a node fail that has the gateways and the metadata server, while clients write. Return the figures."""
    gather_on(cluster, node)
    assert cluster.holders() == [node]
    for name, write in WRITERS.items():
        unit = f"systemd-run --collect -d -u {name} -p StandardOutput=truncate:/tmp/{name} -p StandardError=journal"
        loop = f"while sleep 2; do now=`date +%s`; timeout 20 {write} && echo $now; done"
        cluster.does(f"cd photos && {unit} sh -c '{loop}'")

    def acks() -> dict[str, list[str]]:
        return {name: cluster.does(f"cat /tmp/{name}").split() for name in WRITERS}

    def await_writes() -> None:
        before = acks()
        wait(lambda: [f"{name} is stuck" for name, now in acks().items() if len(now) < len(before[name]) + 4], 300)

    try:
        await_writes()
        fault()
        await_writes()
    finally:
        cluster.on(HERE, "systemctl stop S3 NFS")
    written = acks()
    stored = {"S3": cluster.does(f"{S3} ls s3://album"), "NFS": cluster.does(f"nfs-ls {nfs('media')}")}
    assert [(name, one) for name in written for one in written[name] if one not in stored[name]] == []
    assert len(cluster.holders()) == 1
    cluster.heal()
    wait(lambda: [] if "2 up:standby" in cluster.does("ceph mds stat") else ["an MDS has not returned"], LONG)
    wait(lambda: [] if "3 up" in cluster.does("ceph osd stat") else ["an OSD has not returned"], LONG)
    stall = {name: max(int(then) - int(now) for now, then in pairwise(written[name])) for name in written}
    count = sum(map(len, written.values()))
    return f"S3 back after {stall['S3']} s, NFS after {stall['NFS']} s; 0 of {count} records lost"


def test_a_pool_of_xcp_ng_gets_its_commands_and_a_share_in_which_root_is_root(cluster, play, tmp_path):
    assert f"server={ADDRESS} device-config:serverpath=/xen" in play("client", "-e", f"client=xen to={tmp_path}")
    subprocess.run(("sh", "-n", tmp_path / "xen/xe.sh"), check=True)
    cluster.does(f"nfs-cp part {nfs('xen/disk.vhd')}")
    assert cluster.does(f"nfs-ls {nfs('xen')}").split()[2] == "0"


@pytest.mark.number(266)
def test_clients_lose_nothing_when_the_serving_node_loses_its_power(cluster, record_property):
    record_property("without power", survive(cluster, "node2", lambda: cluster.kill("node2")))


@pytest.mark.number(267)
def test_clients_lose_nothing_when_the_gateways_crash(cluster, record_property):
    """They move without a fence, so Ceph still has the session of the old NFS server."""
    crash = "systemctl kill -s KILL cairn-nfs cairn-s3; crm_resource -r service-address --move -N node3"
    record_property("after a crash", survive(cluster, "node2", lambda: cluster.does(crash, "node2")))
    assert cluster.holders() == ["node3"]
    cluster.does("crm_resource -r service-address --clear && crm_resource --cleanup")


@pytest.mark.number(268)
def test_a_node_without_storage_and_bmc_lets_go_of_the_address(cluster, lab, record_property):
    cluster.kill_bmc("node3")
    figures = survive(cluster, "node3", lambda: lab("cut", "node3", "--network", "storage"))
    record_property("without storage and BMC", figures)


@pytest.mark.number(269)
def test_one_run_replaces_a_secret_revokes_two_clients_and_opens_a_share(cluster, play):
    # The lines of small and k8s are deleted.
    users = {"photos": {"type": "s3", "access_key": "photos-2"}}
    shares = {"private": {"nfs": ["0.0.0.0/0"]}, "archive": {"state": "absent"}}
    play("site", "-t", "services", services_clients=users, services_shares=shares)
    cluster.refuses(f"{S3} ls", "InvalidAccessKeyId")
    cluster.refuses(f"{S3.replace('photos', 'small')} ls", "InvalidAccessKeyId")
    cluster.refuses(f"rbd {login('k8s')} ls")
    cluster.does(f"nfs-ls {nfs('private')}")
    cluster.refuses(f"nfs-ls {nfs('media')}", "NOENT")


@pytest.mark.number(270)
def test_ceph_is_healthy_without_the_daemons_and_all_data_returns_with_them(cluster, play, hand_over):
    play("site", "-t", "services", services_running=False)
    assert [node for node in cluster.nodes if cluster.on(node, "pgrep 'radosgw|ganesha|ceph-mds'").stdout] == []
    assert cluster.holders() == []
    wait(lambda: re.findall(r"(?:MDS|FS)_\w+", cluster.does("ceph health detail")), 60)
    play("site", "-t", "services")
    hand_over("photos")
    cluster.does(f"{S3} get s3://album/data - | cmp - ../data")
    # The server opens no file until its former clients have had time to return.
    same = f"nfs-cat {nfs('media/part')} | cmp - part"
    wait(lambda: [] if cluster.succeeds(HERE, same) else ["the file is not back"], 120)
