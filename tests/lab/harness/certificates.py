"""Make the certificates of a cluster old."""

from __future__ import annotations

import datetime
import json
from unittest.mock import patch

from ansible_collections.cairn.hci.plugins.module_utils.base import certificates

from tests.lab.harness.machines import Machines

STORE = "cairn/tls"
FILES = {
    "authority": "CA/cacert.pem qemu/ca-cert.pem",
    "certificate": "libvirt/servercert.pem libvirt/clientcert.pem qemu/server-cert.pem qemu/client-cert.pem",
    "key": "libvirt/private/serverkey.pem libvirt/private/clientkey.pem qemu/server-key.pem qemu/client-key.pem",
}


def grow_old(machines: Machines, left: datetime.timedelta) -> None:
    """Replace the cluster's certificates with ones whose authority expires after the time `left`."""
    first = machines.nodes[0]
    with patch.object(certificates, "LIFETIME", left):
        authority = certificates.make_authority(certificates.common_name("an old authority"), certificates.new_key())
    machines.run(first, f"ceph config-key set {STORE}/ca -i -", stdin=json.dumps(authority))
    for name in machines.nodes:
        old = json.loads(machines.run(first, f"ceph config-key get {STORE}/{name}"))
        known = certificates.to_dict(name, old, authority)
        pair = certificates.make_certificate(authority, known, certificates.load_key(old["key"]))
        machines.run(first, f"ceph config-key set {STORE}/{name} -i -", stdin=json.dumps(pair))
        for kind, text in {**pair, "authority": authority["certificate"]}.items():
            machines.run(name, f"cd /etc/pki && tee {FILES[kind]} > /dev/null", stdin=text)
        # As after a reboot. With an expired authority, libvirtd does not start.
        machines.run(name, "systemctl restart libvirtd.service || true")
