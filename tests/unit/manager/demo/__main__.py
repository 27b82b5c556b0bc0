"""Serve the simulated manager on loopback. The signal USR1 takes the power from the node of the newest VM."""

from __future__ import annotations

import signal
import sys
import tempfile
from pathlib import Path
from typing import Any

import uvicorn
from cairn.server.app import create_app

from .manager import for_browser

WELCOME = """
Open http://localhost:{port} and log in with the password "cairn", as ops1 (may change everything), ops2 (may operate),
audit1 (may look) or shop1 (a tenant). Ctrl-C ends it, and nothing is kept.
"""

if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as folder:
        manager: Any = for_browser(Path(folder))
        signal.signal(signal.SIGUSR1, lambda *_other: manager.runs.nodes.lose(manager.cluster.now.vms[-1].name))
        port = int(sys.argv[1])
        print(WELCOME.format(port=port), flush=True)
        uvicorn.run(create_app(manager.settings, manager), port=port, log_level="warning", timeout_graceful_shutdown=1)
        manager.inventory.reader.close()
