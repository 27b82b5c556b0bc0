"""Nodes with the real etcd, on addresses of the loopback interface. This process acts as one of them at a time."""

from __future__ import annotations

import grp
import itertools
import json
import os
import pwd
import shutil
import signal
import subprocess
from contextlib import closing
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import Object, Resource, converge
from ansible_collections.cairn.hci.plugins.module_utils.engines import etcd
from ansible_collections.cairn.hci.plugins.module_utils.engines.store import etcd_authority, etcd_member, etcd_report

FSID = "5d0f2f4d-3c1d-4c8e-9a07-0b8f6a527e11"
ELECTION_MS = 500
START_SECONDS = 120
NUMBERS = itertools.count()
needs_etcd = pytest.mark.skipif(not shutil.which("etcd"), reason="needs etcd")


def apply(resource: Resource, *items: Object, check: bool = False) -> Object:
    with closing(resource):
        return converge(resource, list(items), check)


class Node:
    """The files of a node, and its etcd in the place of systemd's."""

    def __init__(self, cluster: Cluster, name: str, address: str) -> None:
        self.cluster, self.name, self.address = cluster, name, address
        self.folder = cluster.folder / name
        self.folder.mkdir()
        self.process: subprocess.Popen[bytes] | None = None
        self.variables: dict[str, str] = {}
        self.enabled, self.starts = False, 0

    def enter(self) -> Node:
        """Act as this node from now on."""
        patch = self.cluster.patch
        for module, names in (
            (etcd, ("SETTINGS", "TRUSTED", "IDENTITY")),
            (etcd_authority, ("AUTHORITY",)),
            (etcd_report, ("ENVIRONMENT", "DATA")),
        ):
            for name in names:
                patch.setattr(module, name, self.folder / name.lower())
        patch.setattr(etcd_member, "Service", lambda: self)
        patch.setattr(etcd_report, "unit_states", lambda unit, **_options: {unit: {"running": self.runs}})
        return self

    @property
    def runs(self) -> bool:
        return self.process is not None and self.process.poll() is None

    def is_enabled(self) -> bool:
        return self.enabled

    def environment(self) -> dict[str, str]:
        return self.variables if self.runs else {}

    def restart(self) -> None:
        self.kill()
        self.variables = etcd_report.environment((self.folder / "environment").read_text())
        self.enabled, self.starts = True, self.starts + 1
        with (self.folder / "log").open("ab") as log:
            self.process = subprocess.Popen([str(shutil.which("etcd"))], env=self.variables, stdout=log, stderr=log)

    def stop(self) -> None:
        self.kill()

    def kill(self) -> None:
        if self.process:
            self.process.kill()
            self.process.wait()

    def signal(self, number: int) -> None:
        assert self.process
        self.process.send_signal(number)
        if number == signal.SIGSTOP:  # Its threads go on until one of them has handled that.
            os.waitid(os.P_PID, self.process.pid, os.WSTOPPED)

    def authority(self, *, check: bool = False, **options: Any) -> Object:
        self.enter()
        item = {"fsid": FSID, "replace": None, "replace_before": 0} | options
        return dict(apply(etcd_authority.EtcdAuthority({}), item, check=check)["authorities"][0])

    def certificate(self, authority: str, *, check: bool = False) -> Object:
        """Connections to all these addresses come from the first one of the interface."""
        self.enter()
        item = {"name": self.name, "addresses": [self.address, "127.0.0.1"]}
        return apply(etcd_authority.EtcdCertificate({"authority": authority}), item, check=check)

    def member(self, *items: Object, check: bool = False, **options: Any) -> Object:
        """Run etcd_member; without `items`, for this node itself."""
        self.enter()
        peers = [node.address for node in self.cluster.nodes]
        params = {"peers": peers, "found": False, "election_ms": ELECTION_MS, "timeout": 15} | options
        own = {"name": self.name, "address": self.address, "state": "present"}
        return apply(etcd_member.EtcdMember(params), *(items or [own]), check=check)

    def remove(self, *nodes: Node, **options: Any) -> Object:
        return self.member(*({"name": one.name, "address": None, "state": "absent"} for one in nodes), **options)


class Cluster:
    """Nodes that have their certificates."""

    def __init__(self, folder: Path, patch: pytest.MonkeyPatch, count: int) -> None:
        self.folder, self.patch = folder, patch
        patch.setattr(etcd_authority, "OWNER", (pwd.getpwuid(os.getuid()).pw_name, grp.getgrgid(os.getgid()).gr_name))
        patch.setattr(etcd_authority, "OWNER_OF_KEY", etcd_authority.OWNER)
        # The ports are fixed, so each process takes addresses of its own.
        network = f"127.{1 + os.getpid() // 250 % 250}.{os.getpid() % 250}"
        first = 1 + 8 * (next(NUMBERS) % 30)
        self.nodes = [Node(self, f"node{one + 1}", f"{network}.{first + one}") for one in range(count)]
        self.issue()

    def issue(self, **options: Any) -> None:
        secret = self.nodes[0].authority(**options)["secret"]
        for node in self.nodes:
            node.certificate(secret)

    def tell(self, members: list[Node]) -> None:
        """Write the settings on all nodes."""
        settings = {"fsid": FSID, "home": "vms", "members": {one.name: one.address for one in members}}
        for node in self.nodes:
            (node.folder / "settings").write_text(json.dumps(settings))

    def start(self, members: list[Node]) -> None:
        """Start members together, which is quicker than letting them join."""
        first = ",".join(f"{one.name}={etcd_member.url(one.address, etcd.PEER_PORT)}" for one in members)
        for node in members:
            node.enter()
            variables = etcd_member.configuration(node.name, node.address, ELECTION_MS)
            etcd_member.configure(variables | {"ETCD_INITIAL_CLUSTER": first, "ETCD_INITIAL_CLUSTER_STATE": "new"})
            node.restart()
            etcd_member.configure(variables)
        self.tell(members)
        self.await_members(members)

    def await_members(self, members: list[Node]) -> None:
        self.nodes[0].enter()
        assert len(etcd_report.in_quorum((one.address for one in members), START_SECONDS)) == len(members)

    def close(self) -> None:
        for node in self.nodes:
            node.kill()
        shutil.rmtree(self.folder)  # Each member reserves 128 MB for its log.
