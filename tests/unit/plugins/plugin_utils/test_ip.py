"""Addresses are accepted only within their network."""

from __future__ import annotations

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.plugin_utils.common import ip


@pytest.mark.parametrize(
    ("text", "found"), [("192.0.2.5", "192.0.2.5/24"), ("192.0.2.5/24", "192.0.2.5/24"), ("2001:db8::1", None)]
)
def test_an_address_with_or_without_prefix(text: str, found: str | None) -> None:
    net = ip.network("192.0.2.0/24", "cidr")
    if found is None:
        with pytest.raises(ResourceError, match="is not a host address of"):
            ip.place_in(net, text, "address")
    else:
        assert str(ip.place_in(net, text, "address")) == found
