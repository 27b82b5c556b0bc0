"""Programs under test: Ansible, and those of the nodes."""

from __future__ import annotations

import atexit
import importlib.util
import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path
from types import ModuleType
from typing import Any

ROOT = Path(__file__).resolve().parents[2]
AGENTS = ROOT / "plugins/module_utils/programs/agent"
STEPS = [path.stem for path in ROOT.glob("plugins/module_utils/programs/steps/[a-z]*.py")]
# The variables of a host that is this machine.
LOCAL = {"ansible_connection": "local", "ansible_python_interpreter": sys.executable}
Done = subprocess.CompletedProcess[str]
_SHARED = tempfile.TemporaryDirectory(prefix="cairn-modules-")
atexit.register(_SHARED.cleanup)


def ansible(*words: str | Path, **variables: str) -> Done:
    """Run a command of Ansible, such as "playbook", with our ansible.cfg and these environment variables."""
    command = (sys.executable, "-m", "tests.quick_ansible", _SHARED.name, *words)
    environment = {**os.environ, "ANSIBLE_CONFIG": str(ROOT / "ansible.cfg"), "ANSIBLE_NOCOLOR": "1", **variables}
    return subprocess.run(command, capture_output=True, text=True, check=False, cwd=ROOT, env=environment)


def run_playbook(folder: Path, inventory: dict[str, Any], plays: list[Any], *options: str, fails: bool = False) -> Done:
    """Write an inventory and plays to a folder, and run them. They must succeed, unless `fails`."""
    (folder / "hosts").write_text(json.dumps(inventory))
    (folder / "play.yml").write_text(json.dumps(plays))
    done = ansible("playbook", "-i", folder / "hosts", folder / "play.yml", *options)
    assert bool(done.returncode) == fails, done.stdout + done.stderr
    return done


def package_of(path: Path) -> str:
    """Return the package of a file of the collection, from which its relative imports start."""
    return ".".join(("ansible_collections.cairn.hci", *path.parent.relative_to(ROOT).parts))


def load_program(path: Path) -> ModuleType:
    """Import a file afresh, so that a test can change its globals."""
    spec = importlib.util.spec_from_file_location(f"{package_of(path)}.{path.stem}", path)
    assert spec
    assert spec.loader
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return module
