"""The process of one run: `python -m cairn.server.play FOLDER`. It doesn't need the server.

While it lives, it holds the lock on the file `alive`, which the server has opened for it. Somebody waits for the first
task, so ansible-playbook starts before everything is loaded that its first event needs.
"""

from __future__ import annotations

import json
import sys
from collections.abc import Callable
from functools import cache
from importlib import import_module
from pathlib import Path
from typing import Any

import ansible_runner


@cache
def recorder(folder: Path) -> Any:
    """Return what records the progress."""
    return import_module("cairn.server.runs.steps").Recorder(folder)


def play(folder: Path) -> None:
    """Run the playbook as `order.json` says."""
    order = json.loads((folder / "order.json").read_bytes())
    rehearsal = order.pop("rehearsal", None)

    def run(take: Callable[[Any], bool], **instead: str) -> int:
        done = ansible_runner.run(
            **order | instead,
            event_handler=take,
            # An interrupted run is found by its missing result.
            cancel_callback=lambda: False,
            fact_cache_type=None,
            suppress_env_files=True,
            quiet=True,
        )
        return int(done.rc)

    try:
        status = rehearsal and import_module("cairn.server.runs.rehearsal").rehearse(recorder(folder), rehearsal, run)
        status = status or run(lambda event: recorder(folder).take(event))
    finally:
        (folder / "env/extravars").unlink(missing_ok=True)
    recorder(folder).close(status)


if __name__ == "__main__":
    play(Path(sys.argv[1]))
