"""The cluster's certificate authority, with Ceph's config-key store as a dictionary."""

from __future__ import annotations

import datetime
import json
import time
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base import certificates
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import converge
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.certificate import TlsCertificate
from ansible_collections.cairn.hci.plugins.module_utils.engines.store.ceph import CephConnection
from cryptography import x509
from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.serialization import Encoding

from ..ceph import monitors

SPEC = {"name": "node1", "dns": ["node1"], "addresses": ["10.0.0.1", "192.0.2.11"], "state": "present"}


class Store(monitors.Monitors):
    """What the monitors store."""

    def __init__(self) -> None:
        super().__init__()
        self.values: dict[str, str] = {}

    def config_key_dump(self, command: dict[str, str]) -> Any:
        return {key: value for key, value in self.values.items() if key.startswith(command["key"])}

    def config_key_set(self, command: dict[str, str]) -> None:
        self.values[command["key"]] = command["val"]

    def config_key_rm(self, command: dict[str, str]) -> None:
        del self.values[command["key"]]


def run(store: Store, *items: dict[str, Any], check: bool = False, **options: Any) -> Any:
    resource = TlsCertificate({**monitors.PARAMS, "prefix": "cairn/tls", **options})
    resource.connection = CephConnection(store)
    return converge(resource, list(items), check)


def test_a_certificate_is_issued_once_by_one_authority() -> None:
    store = Store()
    assert run(store, SPEC, check=True)["changed"]
    assert store.values == {}

    first = run(store, SPEC, with_key=True)["certificates"][0]
    certificate = x509.load_pem_x509_certificate(first["certificate"].encode())
    authority = x509.load_pem_x509_certificate(first["authority"].encode())
    certificate.verify_directly_issued_by(authority)
    assert "PRIVATE KEY" in first["key"]

    other = run(store, SPEC, {**SPEC, "name": "node2", "dns": ["node2"]})
    assert [entry["changed"] for entry in other["certificates"]] == [False, True]
    assert {entry["authority"] for entry in other["certificates"]} == {first["authority"]}
    assert "PRIVATE KEY" not in json.dumps(other)


def test_new_names_renew_the_certificate_for_the_same_key() -> None:
    store = Store()
    first = run(store, SPEC, with_key=True)["certificates"][0]
    second = run(store, {**SPEC, "addresses": ["10.0.0.9"]}, with_key=True)["certificates"][0]
    assert second["changed"]
    assert second["key"] == first["key"]
    assert second["addresses"] == ["10.0.0.9"]
    assert second["certificate"] != first["certificate"]


def test_the_order_of_names_means_nothing() -> None:
    store = Store()
    run(store, SPEC)
    assert not run(store, {**SPEC, "addresses": SPEC["addresses"][::-1]})["changed"]


def test_a_certificate_about_to_expire_is_renewed(monkeypatch: pytest.MonkeyPatch) -> None:
    store = Store()
    run(store, SPEC)
    later = certificates.now() + certificates.LIFETIME - datetime.timedelta(days=30)
    monkeypatch.setattr(certificates, "now", lambda: later)
    assert run(store, SPEC)["changed"]
    assert not run(store, SPEC)["changed"]


def test_a_removed_host_has_no_key_left() -> None:
    store = Store()
    run(store, SPEC)
    assert run(store, {**SPEC, "state": "absent"})["changed"]
    assert list(store.values) == ["cairn/tls/ca"]
    assert not run(store, {**SPEC, "state": "absent"})["changed"]


def signs(authority: str, certificate: str) -> bool:
    """Whether a node that trusts `authority` accepts `certificate`, expiry aside."""
    try:
        x509.load_pem_x509_certificate(certificate.encode()).verify_directly_issued_by(
            x509.load_pem_x509_certificate(authority.encode())
        )
    except (InvalidSignature, ValueError):
        return False
    return True


@pytest.mark.parametrize("left", [datetime.timedelta(days=30), -datetime.timedelta(hours=1)], ids=["soon", "expired"])
def test_an_authority_is_renewed_and_nodes_trust_each_other_meanwhile(
    monkeypatch: pytest.MonkeyPatch, left: datetime.timedelta
) -> None:
    store = Store()
    with monkeypatch.context() as patch:
        patch.setattr(certificates, "LIFETIME", left)
        run(store, {**SPEC, "dns": []})
        patch.undo()
        # A certificate that outlives its authority.
        store.values["cairn/tls/node1"] = json.dumps(
            certificates.make_certificate(json.loads(store.values["cairn/tls/ca"]), SPEC, certificates.new_key())
        )
    old = json.loads(store.values["cairn/tls/ca"])["certificate"], json.loads(store.values["cairn/tls/node1"])

    (new,) = run(store, SPEC, with_key=True)["certificates"]
    assert new["changed"]
    assert new["authority"] != old[0]
    assert datetime.datetime.fromisoformat(new["expires"]) > certificates.now() + certificates.RENEWAL
    # A node that has the new files and one that has the old ones.
    assert signs(new["authority"], old[1]["certificate"])
    assert signs(old[0], new["certificate"])
    assert not run(store, SPEC)["changed"]


def test_certificates_of_another_authority_are_replaced() -> None:
    store = Store()
    run(store, SPEC)
    store.values["cairn/tls/ca"] = json.dumps(
        certificates.make_authority(certificates.common_name("another"), certificates.new_key())
    )
    (new,) = run(store, SPEC)["certificates"]
    assert new["changed"]
    assert signs(new["authority"], new["certificate"])
    assert not run(store, SPEC)["changed"]


def trusts(bundle: str, certificate: str) -> bool:
    """Whether a node with these authorities accepts a certificate."""
    return any(signs(one.public_bytes(Encoding.PEM).decode(), certificate) for one in bundled(bundle))


def bundled(text: str) -> list[x509.Certificate]:
    return x509.load_pem_x509_certificates(text.encode())


def test_an_authority_is_replaced_with_all_keys_and_nodes_trust_each_other_meanwhile() -> None:
    store, now = Store(), int(time.time())
    steps = [run(store, SPEC, with_key=True)["certificates"][0]]
    assert not run(store, SPEC, replace="announce", replace_before=now - 3600)["changed"], "it is too new"
    for step in ("announce", "sign", "finish"):
        order: dict[str, Any] = {"replace": step, "replace_before": now + 60, "with_key": True}
        assert run(store, SPEC, check=True, **order)["changed"]
        steps.append(run(store, SPEC, **order)["certificates"][0])
        assert not run(store, SPEC, **order | {"replace_before": now - 60})["changed"]
        assert not run(store, SPEC)["changed"], "site.yml leaves it alone"
        before, after = steps[-2:]
        assert trusts(before["authority"], after["certificate"])
        assert trusts(after["authority"], before["certificate"])
    first, last = steps[0], steps[-1]
    assert first["key"] != last["key"]
    assert not trusts(last["authority"], first["certificate"])
    assert len(bundled(last["authority"])) == 1
