"""The report of a cluster's objects is a fact, so it must have no secrets."""

from __future__ import annotations

import json
from typing import Any, ClassVar

from ansible_collections.cairn.hci.plugins.module_utils.engines.ceph.connection import Cluster
from ansible_collections.cairn.hci.plugins.module_utils.engines.ceph.keyring import new_secret
from ansible_collections.cairn.hci.plugins.module_utils.engines.network.links import PRIVATE
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.ceph.report import (
    CONNECTION,
    managed_objects,
    seed_addresses,
)
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.names import HELD

SECRET = new_secret()


class Recorded(Cluster):
    """A cluster that gives recorded answers."""

    answers: ClassVar[dict[str, Any]] = {
        "auth export": [{"entity": "client.libvirt", "key": SECRET, "caps": {"mon": "profile rbd"}}],
        "config dump": [
            {"section": "osd", "mask": "", "name": "osd_memory_target", "value": "4294967296"},
            {"section": "mgr", "mask": "", "name": "mgr/dashboard/key", "value": SECRET},
            {"section": "client.rgw", "mask": "", "name": "rgw_keystone_admin_password", "value": SECRET},
        ],
        "osd crush rule dump": [],
        "osd tree": {"nodes": []},
        "df": {"pools": []},
        "osd pool ls": [],
    }

    def command(self, command: dict[str, Any], data: bytes = b"", *, manager: bool = False) -> Any:
        """Return the recorded answer."""
        return self.answers[command["prefix"]]


def test_the_report_of_a_cluster_has_no_secrets() -> None:
    found = managed_objects(Recorded(CONNECTION))
    assert found["ceph_config"]["osd"]["options"] == {"osd_memory_target": "4294967296"}
    assert SECRET not in json.dumps(found)


def test_the_report_of_the_network_has_no_passwords() -> None:
    text = "iface wlan0 inet dhcp\n    wpa-ssid office\n    wpa-psk hunter2\n    dns-nameservers 192.0.2.1\n"
    assert PRIVATE.sub("", text) == "iface wlan0 inet dhcp\n    wpa-ssid office\n\n    dns-nameservers 192.0.2.1\n"


def test_addresses_are_found_in_seeds_also_during_a_rename() -> None:
    record = {"metadata_cairn.addresses": b'{"lan": "192.0.2.137"}'}
    images = {"vms/a.seed": record, f"vms/b.seed{HELD}": record, "vms/c.seed": {}, "vms/a.disk0": record}
    assert seed_addresses(images) == {path: {"lan": "192.0.2.137"} for path in ("vms/a.seed", "vms/b.seed")}
