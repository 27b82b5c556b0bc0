"""Finding VMs during a whole night."""

from __future__ import annotations

import libvirt
import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import NotInstalled
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.storage import Storage
from ansible_collections.cairn.hci.plugins.module_utils.verbs.snapshot import find


def test_a_node_is_asked_again_after_its_libvirt_has_restarted(monkeypatch: pytest.MonkeyPatch) -> None:
    def no_pacemaker() -> None:
        raise NotInstalled("no Pacemaker")

    def broken() -> None:
        raise libvirt.libvirtError("client socket is closed")

    monkeypatch.setattr(find, "OWN", "test:///default")
    monkeypatch.setattr(find, "read_state", no_pacemaker)
    finder = find.VmFinder(Storage(), "vms")
    monkeypatch.setattr(finder.connection(finder.own), "listAllDomains", broken)
    assert (list(finder.definitions("test")), finder.silent) == ([finder.own], {})
