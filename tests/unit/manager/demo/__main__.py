"""Serve the demo."""

from __future__ import annotations

import sys
import tempfile
from pathlib import Path

import uvicorn
from cairn.server.app import create_app

from .manager import demo_manager

if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as folder:
        manager = demo_manager(Path(folder))
        uvicorn.run(create_app(manager.settings, manager), port=int(sys.argv[1]) if sys.argv[1:] else 8000)
