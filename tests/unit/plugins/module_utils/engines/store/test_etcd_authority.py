"""The certificate authority of etcd, of which each node has a copy."""

from __future__ import annotations

import datetime
import json
import time

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base import certificates
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.engines import etcd
from ansible_collections.cairn.hci.plugins.module_utils.engines.store import etcd_authority, etcd_report

from tests.unit.etcd import FSID


@pytest.fixture
def nodes(make_cluster):
    return make_cluster(2, 0).nodes


def files(node):
    return {path.name: path.read_bytes() for path in node.folder.iterdir()}


def test_a_second_run_changes_nothing(nodes):
    found = nodes[0].authority()
    assert (found["changed"], found["serial"]) == (False, 1)
    assert [node.certificate(found["secret"])["changed"] for node in nodes] == [False, False]
    assert files(nodes[0])["identity"] != files(nodes[1])["identity"]


def test_check_mode_on_a_new_node_writes_nothing(nodes):
    node = nodes[0]
    for path in node.folder.iterdir():
        path.unlink()
    assert node.authority(check=True)["changed"]
    assert node.certificate("", check=True)["changed"]
    assert files(node) == {}
    assert (etcd_report.report()["fsid"], etcd_report.report()["authority"]) == (None, 0)


def test_keys_are_neither_readable_nor_in_a_diff(nodes):
    node = nodes[1].enter()
    modes = {path.name: path.stat().st_mode & 0o777 for path in node.folder.iterdir()}
    assert modes == {"authority": 0o600, "identity": 0o640, "trusted": 0o644}
    etcd.IDENTITY.unlink()
    assert "BEGIN" not in json.dumps(node.certificate(nodes[0].authority()["secret"]))


@pytest.mark.parametrize("name", ["authority", "identity", "trusted"])
@pytest.mark.parametrize("kept", [0, 0.5, 0.9])
def test_a_damaged_file_is_written_again(nodes, name, kept):
    secret, file = nodes[0].authority()["secret"], nodes[1].folder / name
    file.write_bytes(file.read_bytes()[: int(kept * file.stat().st_size)])
    assert [nodes[1].certificate(secret)["changed"] for _run in range(2)] == [True, False]
    etcd.tls_context()


def test_all_is_renewed_a_year_before_its_end(nodes, monkeypatch):
    old = nodes[0].authority()
    later = certificates.now() + certificates.LIFETIME - datetime.timedelta(days=300)
    monkeypatch.setattr(certificates, "now", lambda: later)
    new = nodes[0].authority()
    assert (new["serial"], new["token"]) == (2, old["token"]), "Corosync's key would change, too"
    (renewed,) = nodes[1].certificate(new["secret"])["certificates"]
    assert not certificates.is_due(renewed["expires"])


def test_only_a_replacement_changes_the_token(nodes):
    steps = [nodes[0].authority(replace="announce", replace_before=int(time.time()) - 3600)]
    later = int(time.time()) + 60
    steps += [nodes[0].authority(replace=step, replace_before=later) for step in ("announce", "sign", "finish")]
    assert [one["serial"] for one in steps] == [1, 2, 3, 4]
    assert [one["token"] == steps[0]["token"] for one in steps] == [True, True, False, False]


def test_an_older_authority_and_that_of_another_cluster_are_refused(nodes):
    old = nodes[0].authority()["secret"]
    nodes[1].authority(replace="announce", replace_before=int(time.time()) + 60)
    before = files(nodes[1])
    with pytest.raises(ResourceError, match="is newer than that of the other nodes"):
        nodes[1].certificate(old)
    with pytest.raises(ResourceError, match=f"belongs to the cluster {FSID}, not to other"):
        nodes[1].certificate(json.dumps(json.loads(old) | {"fsid": "other", "serial": 9}))
    with pytest.raises(ResourceError, match=f"belongs to the cluster {FSID}, not to other"):
        nodes[1].authority(fsid="other")
    assert files(nodes[1]) == before


@pytest.mark.parametrize("text", ["", "no JSON", "[]", '{"fsid": "x"}'])
def test_what_is_no_authority_is_refused(nodes, text):
    with pytest.raises(ResourceError, match="the secret that etcd_authority returns"):
        nodes[1].certificate(text)
    assert etcd_authority.own_authority()["serial"] == 1
