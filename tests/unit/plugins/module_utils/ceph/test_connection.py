"""Reading an object's keys page by page."""

from __future__ import annotations

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.ceph import connection

from ....ceph import Ioctx


@pytest.mark.parametrize("count", [0, 9, 10, 11, 25])
def test_all_keys_of_an_object_are_read(count: int, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(connection, "PAGE", 10)
    names = {f"name_{number:02}": b"%d" % number for number in range(count)}
    pool = Ioctx()
    pool.objects["directory"] = names | {"id_0": b"web1"}
    assert connection.read_omap(pool, "directory", "name_") == names
    assert len(connection.read_omap(pool, "directory")) == count + 1
    assert connection.read_omap(pool, "nothing") == {}
