"""Let the checkout in the current folder write a volume, a mirrored volume and a move. Print the store's tables."""

from __future__ import annotations

import json

from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations import custody
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.drbd import table as mirrored
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.drbd.rules import Record
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.stored import table as stored
from ansible_collections.cairn.hci.plugins.module_utils.verbs.move_to_cluster.ticket import to_ticket

from tests.unit.store import MemoryStore

# No field has its default, so that one which is no longer read is noticed.
VOLUME = stored.Entry("a1", 8, "", {"cairn.vm": "web1"}, {"monday": {"id": 1, "size": 6}}, ["node2"])
PAIR = Record(("node1", "node2"), "node2", ("node2",), True, "node1", "node3")
MADE = {"node1": 0, "node2": 2048}
MIRRORED = mirrored.Entry(
    7, "b2", "fast", "web1.disk0", 1024, 2048, "word", PAIR, MADE, "ready", {"a": "b"}, {"node1": "node4"}, "full", 5.0
)
DETAILS = {"address": "192.0.2.21", "port": 16514, "certificate": "text"}
MOVE = custody.Move("web1", custody.Stage.ARRIVING, "east", 3, "node1", "node7", "c3", DETAILS)


def main() -> None:
    store = MemoryStore()
    table = stored.Table("store", store)
    table.put_data("web1.nvram", VOLUME, b"before", "monday")
    table.put_data("web1.nvram", VOLUME, b"now")
    contents = mirrored.Contents({7: MIRRORED}, {("fast", "node1"): 4096}, {("fast", "web1"): ("node1", "node2")})
    custody.amend(store, custody.IN + "web1", lambda _before: MOVE)
    tables = {
        stored.TABLE: table.written,
        mirrored.TABLE: contents.to_texts(),
        custody.TABLE: store.entries(custody.TABLE),
    }
    print(json.dumps({"tables": tables, "ticket": to_ticket(MOVE)}))


if __name__ == "__main__":
    main()
