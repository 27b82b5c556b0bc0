"""The module vm_record keeps what others have noted in a VM's record."""

from __future__ import annotations

from contextlib import nullcontext

from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations import declared, records


def test_the_disks_of_a_vm_are_noted_changed_and_forgotten(cluster, run_module, monkeypatch):
    monkeypatch.setattr(declared, "open_store", lambda: nullcontext(cluster.store))

    def record():
        return {key: one for key, one in records.read(cluster.store)["web1"].items() if key != "version"}

    records.change(cluster.store, ["web1"], lambda found: found["web1"].update(identity="kept"))
    noted = {"disks": ["disk0", "disk1"], "detached": [], "addresses": ["192.0.2.101"]}
    assert run_module("vm_record", name="web1", **noted, check_mode=True)["changed"]
    assert record() == {"identity": "kept"}
    for change in ({}, {"disks": ["disk0"], "detached": ["disk1"], "addresses": []}):
        noted |= change
        assert [run_module("vm_record", name="web1", **noted)["changed"] for _run in (1, 2)] == [True, False]
        assert record() == {"identity": "kept"} | noted
    assert run_module("vm_record", name="web1", state="absent")["changed"]
    assert record() == {"identity": "kept"}
