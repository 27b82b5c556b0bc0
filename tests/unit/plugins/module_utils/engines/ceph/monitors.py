"""Monitors in memory, and the modules' resources with them."""

from __future__ import annotations

from typing import Any

from ansible_collections.cairn.hci.plugins.module_utils.base.resource import converge
from ansible_collections.cairn.hci.plugins.module_utils.engines.ceph.connection import CephResource

PARAMS = {"conf": "/none", "client": "client.admin", "keyring": None, "timeout": 1}


class Monitors:
    """Answers a command such as `osd dump` with the subclass's method `osd_dump`."""

    external = None

    def __init__(self) -> None:
        self.sent: list[str] = []

    def open(self) -> None:
        """Always succeeds."""

    def command(self, command: dict[str, Any], **_more: Any) -> Any:
        self.sent.append(command["prefix"])
        return getattr(self, command["prefix"].replace(" ", "_").replace("-", "_"))(command)


def run(kind: type[CephResource], cluster: Any, *items: dict[str, Any], check: bool = False, **params: Any) -> Any:
    """Converge, as the module would."""
    resource = kind({**PARAMS, **params})
    resource.cluster = cluster
    return converge(resource, list(items), check)
