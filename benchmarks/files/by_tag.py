"""Print in how many milliseconds the API lists the 20 VMs that have a tag, for each of some requests.

PYTHONPATH=collections:manager:. python benchmarks/files/by_tag.py VMS REQUESTS
"""

from __future__ import annotations

import json
import sys
import tempfile
import time
from importlib import import_module
from pathlib import Path
from typing import Any

from cairn.server.app import create_app
from fastapi.testclient import TestClient

from tests.unit.manager.demo.manager import TOKEN, demo_manager

TAGGED = 20


def main(vms: int, requests: int) -> None:
    """Serve a simulated cluster with a large inventory, without a network."""
    with tempfile.TemporaryDirectory() as home, tempfile.TemporaryDirectory() as large:
        manager: Any = demo_manager(Path(home))
        now = manager.cluster.now
        many = [now.vms[0].model_copy(update={"name": f"vm{number}"}) for number in range(vms)]
        manager.cluster.now, taken = now.model_copy(update={"vms": many}), []
        with TestClient(create_app(manager.settings, manager), "https://cairn") as client:
            manager.inventory.declared = import_module("one_change").Site(Path(large), 10, vms).inventory.declared
            client.headers["Authorization"] = f"Bearer {TOKEN}"
            for _ in range(requests):
                start = time.perf_counter()
                found = client.get("/api/v1/vms?tag=team0").raise_for_status().json()
                taken.append(1000 * (time.perf_counter() - start))
                if len(found) != TAGGED:
                    sys.exit(f"The list has {len(found)} VMs.")
        print(json.dumps(taken))


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))
