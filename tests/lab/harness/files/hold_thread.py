"""Stop one thread of the OSDs with these process IDs until this process ends, as a hanging disk would."""

from __future__ import annotations

import ctypes
import signal
import sys
from pathlib import Path

SEIZE, INTERRUPT = 0x4206, 0x4207

names = [Path(f"/proc/{pid}") for pid in sys.argv[1:]]
threads = [path for name in names for path in name.glob("task/*/comm") if path.read_text() == "bstore_kv_sync\n"]
for thread in threads:
    for request in (SEIZE, INTERRUPT):
        if ctypes.CDLL(None).ptrace(request, int(thread.parent.name), None, None):
            sys.exit(f"{thread.parent} can't be stopped")
signal.pause()
