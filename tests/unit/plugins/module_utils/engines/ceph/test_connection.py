"""Reading an object's keys page by page, and asking a manager that is away."""

from __future__ import annotations

import errno
from types import SimpleNamespace
from unittest.mock import Mock, call

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base import basics
from ansible_collections.cairn.hci.plugins.module_utils.cluster.state.ceph import manager_answers
from ansible_collections.cairn.hci.plugins.module_utils.engines.ceph import connection

from .....ceph import Ioctx


@pytest.mark.parametrize("count", [0, 9, 10, 11, 25])
def test_all_keys_of_an_object_are_read(count: int, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(connection, "PAGE", 10)
    names = {f"name_{number:02}": b"%d" % number for number in range(count)}
    pool = Ioctx()
    pool.objects["directory"] = names | {"id_0": b"web1"}
    assert connection.read_omap(pool, "directory", "name_") == names
    assert len(connection.read_omap(pool, "directory")) == count + 1
    assert connection.read_omap(pool, "nothing") == {}


@pytest.mark.parametrize("number", [errno.ETIMEDOUT, -errno.ETIMEDOUT])
def test_a_manager_that_is_away_is_no_refusal(number):
    cluster = connection.Cluster({name: option.get("default") for name, option in connection.CONNECTION.items()})
    cluster.rados = SimpleNamespace(mgr_command=lambda _command, _data: (number, b"", ""))
    with pytest.raises(connection.CommandError, match="did not finish 'osd df' within 30 s"):
        cluster.command({"prefix": "osd df"}, manager=True)
    assert not manager_answers(cluster)
    cluster.rados = SimpleNamespace(mgr_command=lambda _command, _data: (0, b"{}", ""))
    assert manager_answers(cluster)


def test_an_image_is_asked_once_more_before_it_can_be_closed():
    """librbd may still be using it otherwise, as the self-test on User Mode Linux shows."""
    binding = Mock()
    image = basics.read_only_image(binding, "pool", "disk", snapshot="base")
    binding.Image.assert_called_once_with("pool", "disk", read_only=True, snapshot="base")
    assert image.mock_calls == [call.metadata_list()]
    image.metadata_list.side_effect = TimeoutError
    with pytest.raises(TimeoutError):
        basics.read_only_image(binding, "pool", "disk")
    image.close.assert_called_once_with()
