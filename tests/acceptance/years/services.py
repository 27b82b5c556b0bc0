"""Test what the cluster serves to others, with real clients and the files that client.yml writes.

    python tests/acceptance/years/services.py INVENTORY built|handed|block|s3|files|killed|crashed|fenced|changed|paused

Each test continues with the lab of the one before; the first one recreates it. The clients run on node1.
"""

from __future__ import annotations

import json
import re
import subprocess
import tempfile
import time
from collections.abc import Callable
from itertools import pairwise
from pathlib import Path

import yaml

from tests.lab.harness.basics import expect, expect_no_change, lab_py, main, play, recreate, succeed, wait
from tests.lab.harness.cluster import Cluster

ADDRESS, HERE, GUEST, LONG = "10.112.0.20", "node1", "guest", 600
S3 = "cd photos && s3cmd -c s3cfg"
WRITERS = {
    "S3": "s3cmd -q -c s3cfg put ca.pem s3://album/$now",
    "NFS": f"nfs-cp ca.pem nfs://{ADDRESS}/media/$now?version=4 >&2",
}


class Clients(Cluster):
    """The lab, as its clients see it."""

    def __init__(self, inventory: Path) -> None:
        """Be patient: the clients share the processors with the cluster."""
        super().__init__(inventory, slow=6)
        self.locks.close()
        self.sampler.close()

    def does(self, command: str, host: str = HERE, stdin: bytes = b"") -> str:
        """Run a command that must succeed, and return its output."""
        return self.run(host, command, stdin=stdin, seconds=LONG)

    def refuses(self, command: str, why: str = "not permitted|denied") -> None:
        """Run a command that must fail for this reason."""
        done = self.on(HERE, command)
        text = (done.stdout + done.stderr).decode()
        expect(done.returncode and re.search(why, text, re.IGNORECASE), f"{command} is not refused: {text[-400:]}")

    def holders(self) -> list[str]:
        """Return the nodes that have the address."""
        return [node for node in self.nodes if self.on(node, f"ip -o address show to {ADDRESS}", seconds=20).stdout]


def login(key: str) -> str:
    """Return the options with which Ceph's programs use nothing but the files of a client."""
    folder = key.partition(".")[0]
    return f"-c {folder}/ceph.conf -n client.served.{key} --keyring {folder}/ceph.client.served.{key}.keyring"


def nfs(path: str) -> str:
    """Return the URL of a file for libnfs."""
    return f"'nfs://{ADDRESS}/{path}?version=4'"


def serve(inventory: Path, **variables: object) -> None:
    """Run the role, with other variables."""
    succeed(inventory, "site", "-t", "services", "-e", json.dumps(variables))


def hand_over(cluster: Clients, names: str, *words: str) -> int:
    """Copy the files of clients to where they run, and return their number."""
    with tempfile.TemporaryDirectory() as folder:
        done = play(cluster.inventory, "client", "-v", "--diff", "-e", f"client={names} to={folder}", *words)
        files = list(Path(folder).glob("*/*"))
        expect(
            not done.status and not any(file.stat().st_mode & 0o77 for file in files),
            "client.yml fails, or shares files",
        )
        secrets = re.findall(r"(?:\t|secret_)key = (\S+)", "".join(file.read_text() for file in files))
        expect(secrets and not any(secret in done.text for secret in secrets), "client.yml shows a secret")
        cluster.does("tar -x", stdin=subprocess.check_output(("tar", "-c", *names.split(",")), cwd=folder))
    return len(files)


def built(inventory: Path) -> None:
    """One run builds the cluster with all services."""
    recreate(inventory)
    succeed(inventory, "site")
    expect_no_change(inventory, "site")
    print("5 clients and 3 shares with the first site.yml; the second changes nothing")


def handed(inventory: Path) -> None:
    """The clients get their files."""
    with Clients(inventory) as cluster:
        count = hand_over(cluster, "k8s,cloud,render,photos,small")
        cluster.does("apt-get install -y --no-install-recommends s3cmd libnfs-utils && head -c 6M /dev/urandom > data")
    print(f"{count} files for 5 clients, no secret in the output")


def block(inventory: Path) -> None:
    """The keys allow what ceph-csi and OpenStack do, and nothing that could harm a VM."""
    with Clients(inventory) as cluster:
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
    print(f"volumes written, cloned and unlocked with the clients' keys; {len(forbidden)} attempts at more refused")


def s3(inventory: Path) -> None:
    """A user stores objects over TLS; another one can neither read them nor exceed its quota."""
    with Clients(inventory) as cluster:
        cluster.does(f"{S3} mb s3://album")
        cluster.does(f"{S3} put --multipart-chunk-size-mb=5 ../data s3://album")
        cluster.does(f"{S3} get s3://album/data - | cmp - ../data")
        cluster.refuses(f"{S3} --ca-certs /etc/pki/CA/cacert.pem ls", "verif")
        small = S3.replace("photos", "small")
        cluster.refuses(f"{small} ls s3://album")
        cluster.does(f"{small} mb s3://little")
        cluster.refuses(f"{small} put ../data s3://little", "QuotaExceeded")
    print("multipart upload read back over verified TLS; another user and an upload over the quota refused")


def cephfs(share: str, code: str) -> str:
    """Return a command that mounts a share with libcephfs as `fs`, and runs some Python."""
    options = "{'keyring': 'render/ceph.client.served.render.keyring'}, 'render/ceph.conf', 'served.render'"
    return f"python3 -c \"import cephfs, sys; fs = cephfs.LibCephFS({options}); fs.mount(b'/{share}'); {code}\""


def files(inventory: Path) -> None:
    """NFS and CephFS show the same files, but only to those who may see them."""
    with Clients(inventory) as cluster:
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
    print("written over NFS, read over CephFS; quota, root squash, read-only and foreign shares hold")


def survive(cluster: Clients, node: str, fault: Callable[[], object]) -> str:
    """Let a node fail that has the gateways and the metadata server, while clients write. Return the figures."""
    cluster.on(HERE, f"crm_resource -r service-address --move -N {node}")
    cluster.does("crm_resource --wait && crm_resource -r service-address --clear")
    others = [one for one in cluster.nodes if one != node]
    for other in others:
        cluster.does("systemctl stop ceph-mds@cairn.$HOSTNAME", other)
    wait(lambda: [] if f"{node}=up:active" in cluster.does("ceph mds stat") else ["the MDS has not moved"], LONG)
    for other in others:
        cluster.does("systemctl start ceph-mds@cairn.$HOSTNAME", other)
    expect(cluster.holders() == [node], "the address has not moved")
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
    expect(all(one in stored[name] for name in written for one in written[name]), "records are lost")
    expect(len(cluster.holders()) == 1, "two nodes have the address")
    cluster.heal()
    wait(lambda: [] if "2 up:standby" in cluster.does("ceph mds stat") else ["an MDS has not returned"], LONG)
    wait(lambda: [] if "3 up" in cluster.does("ceph osd stat") else ["an OSD has not returned"], LONG)
    stall = {name: max(int(then) - int(now) for now, then in pairwise(written[name])) for name in written}
    count = sum(map(len, written.values()))
    return f"S3 back after {stall['S3']} s, NFS after {stall['NFS']} s; 0 of {count} records lost"


def killed(inventory: Path) -> None:
    """The serving node loses its power."""
    with Clients(inventory) as cluster:
        figure = survive(cluster, "node2", lambda: cluster.kill("node2"))
    print(figure)


def crashed(inventory: Path) -> None:
    """The gateways die and move without a fence, so Ceph still has the session of the old NFS server."""
    crash = "systemctl kill -s KILL cairn-nfs cairn-s3; crm_resource -r service-address --move -N node3"
    with Clients(inventory) as cluster:
        figure = survive(cluster, "node2", lambda: cluster.does(crash, "node2"))
        expect(cluster.holders() == ["node3"], "the gateways have not moved")
        cluster.does("crm_resource -r service-address --clear && crm_resource --cleanup")
    print(figure)


def fenced(inventory: Path) -> None:
    """The serving node loses its storage, and can't be switched off. It must let go of the address itself."""
    with Clients(inventory) as cluster:
        cluster.kill_bmc("node3")
        figure = survive(cluster, "node3", lambda: lab_py(inventory, "cut", "node3", "--network", "storage"))
    print(figure)


def changed(inventory: Path) -> None:
    """One run replaces a secret, revokes two clients and opens a share."""
    users = {
        "photos": {"type": "s3", "access_key": "photos-2"},
        "small": {"type": "s3", "state": "absent"},
        "k8s": {"type": "kubernetes", "state": "absent"},
    }
    shares = {"private": {"nfs": ["0.0.0.0/0"]}, "archive": {"state": "absent"}}
    serve(inventory, services_clients=users, services_shares=shares)
    with Clients(inventory) as cluster:
        cluster.refuses(f"{S3} ls", "InvalidAccessKeyId")
        cluster.refuses(f"{S3.replace('photos', 'small')} ls", "InvalidAccessKeyId")
        cluster.refuses(f"rbd {login('k8s')} ls")
        cluster.does(f"nfs-ls {nfs('private')}")
        cluster.refuses(f"nfs-ls {nfs('media')}", "NOENT")
    print("a secret replaced, two clients revoked, one share opened and one closed")


def paused(inventory: Path) -> None:
    """Without the daemons, Ceph is healthy. With them, all data is back."""
    serve(inventory, services_running=False)
    with Clients(inventory) as cluster:
        left = [node for node in cluster.nodes if cluster.on(node, "pgrep 'radosgw|ganesha|ceph-mds'").stdout]
        expect(not left and not cluster.holders(), "a daemon or the address is left")
        wait(lambda: re.findall(r"(?:MDS|FS)_\w+", cluster.does("ceph health detail")), 60)
        serve(inventory)
        hand_over(cluster, "photos")
        cluster.does(f"{S3} get s3://album/data - | cmp - ../data")
        # The server opens no file until its former clients have had time to return.
        same = f"nfs-cat {nfs('media/part')} | cmp - part"
        wait(lambda: [] if cluster.succeeds(HERE, same) else ["the file is not back"], 120)
    print("all daemons removed and set up again; objects and files are unchanged")


if __name__ == "__main__":
    main(built, handed, block, s3, files, killed, crashed, fenced, changed, paused)
