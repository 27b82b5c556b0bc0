"""Real databases of OVN."""

from __future__ import annotations

import json
import os
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.command import wait
from ansible_collections.cairn.hci.plugins.module_utils.engines.ovn import database

SCHEMA = Path("/usr/share/ovn/ovn-nb.ovsschema")


@pytest.fixture
def northbound(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[dict[str, str]]:
    """The environment for ovn-nbctl and ovn-trace: empty databases, and the daemon that derives one from the other."""
    assert SCHEMA.exists(), "the package ovn-central is missing; `make units` installs it"
    # The Python of `make newest` can't use Debian's packages.
    pytest.importorskip("ovs")
    schema = json.loads(SCHEMA.read_text())
    # Debian 12 lacks it.
    text = {"type": {"key": "string", "value": "string", "min": 0, "max": "unlimited"}}
    schema["tables"]["DNS"]["columns"].setdefault("options", text)
    (tmp_path / "nb.schema").write_text(json.dumps(schema))
    remotes = {name: f"unix:{tmp_path}/{name}.socket" for name in ("nb", "sb")}
    commands = [["ovn-northd", f"--ovnnb-db={remotes['nb']}", f"--ovnsb-db={remotes['sb']}"]]
    for name, file in (("nb", tmp_path / "nb.schema"), ("sb", SCHEMA.with_name("ovn-sb.ovsschema"))):
        subprocess.run(["ovsdb-tool", "create", tmp_path / name, file], check=True)
        commands.insert(0, ["ovsdb-server", f"--remote=p{remotes[name]}", str(tmp_path / name)])
    running = [
        subprocess.Popen([*command, f"--unixctl={tmp_path}/{place}"], stderr=subprocess.DEVNULL)
        for place, command in enumerate(commands)
    ]
    (tmp_path / "environment").write_text(f'OVN_NB_DB="{remotes["nb"]}"\nOVN_SB_DB="{remotes["sb"]}"\n')
    monkeypatch.setattr(database, "SETTINGS", tmp_path / "environment")
    # A socket exists before its server listens.
    assert wait(lambda: all(database.ask(remote, "list_dbs") for remote in remotes.values()), 60, pause=0.01)
    yield os.environ | {"OVN_NB_DB": remotes["nb"], "OVN_SB_DB": remotes["sb"]}
    for process in running:
        process.terminate()
        process.wait()
