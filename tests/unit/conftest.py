"""Shared fixtures of the unit tests."""

from __future__ import annotations

import gc
import importlib
import json
import sys
import time
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path
from typing import Any

import pytest
from ansible.module_utils.testing import patch_module_args
from ansible_collections.cairn.hci.plugins.module_utils.base import module
from hypothesis import settings

from tests.unit.programs import STEPS, ansible

# A slow machine must not fail the tests.
settings.register_profile("cairn", deadline=None)
settings.load_profile("cairn")
# With the default of 700, Python keeps searching the imported modules and thousands of collected tests for garbage.
gc.set_threshold(100_000)

PLUGINS = "ansible_collections.cairn.hci.plugins"
ModuleRunner = Callable[..., dict[str, Any]]
PlayRunner = Callable[..., str]


@pytest.fixture
def time_zone() -> Iterator[Callable[[str], None]]:
    """Set the time zone of this process for a test: `time_zone("Europe/Berlin")`."""
    with pytest.MonkeyPatch.context() as patch:

        def choose(name: str) -> None:
            patch.setenv("TZ", name)
            time.tzset()

        yield choose
    time.tzset()


@pytest.fixture
def ha_cluster(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Any:
    """Three simulated nodes of 4 GiB, with the table in memory and the real services: `ha_cluster.add("web1")`."""
    return importlib.import_module("tests.unit.simulated_cluster").started(monkeypatch, tmp_path)


@pytest.fixture
def run_plays(tmp_path: Path) -> PlayRunner:
    """Run plays on this machine, and return Ansible's output: `run_plays([{...}], "-v")`."""

    def run(plays: list[dict[str, Any]], *options: str) -> str:
        (tmp_path / "play.yml").write_text(json.dumps(plays))
        own = ("-i", "localhost,", "-c", "local", "-e", f"ansible_python_interpreter={sys.executable}")
        done = ansible("playbook", *own, tmp_path / "play.yml", *options)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout + done.stderr

    return run


@pytest.fixture
def run_module(capsys: pytest.CaptureFixture[str]) -> ModuleRunner:
    """Run a module or step of the collection in this process, and return its result.

    Example: `run_module("config_file", path=..., check_mode=True)`.
    """

    def run(name: str, /, *, check_mode: bool = False, **options: Any) -> dict[str, Any]:
        if name in STEPS:
            main = partial(module.run, importlib.import_module(f"{PLUGINS}.module_utils.programs.steps.{name}").ENTRY)
        else:
            main = importlib.import_module(f"{PLUGINS}.modules.{name}").main
        # As for a task without no_log, which takes precedence over the module's own setting.
        internal = {"_ansible_check_mode": check_mode, "_ansible_diff": True, "_ansible_no_log": False}
        capsys.readouterr()
        # Since ansible-core 2.22, the controller masks secrets, not the module.
        secrets: Any = sys.modules.get("ansible.module_utils.secrets")
        if secrets:
            secrets._secret_masker = type(secrets._secret_masker)()
        with patch_module_args({**options, **internal}), pytest.raises(SystemExit):
            main()
        answer = capsys.readouterr().out
        if secrets:
            answer = secrets.mask_secrets(answer)
        result: dict[str, Any] = json.loads(answer)
        result.pop("_ansible_new_secrets", None)
        return result

    return run
