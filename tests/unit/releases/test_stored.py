"""What a release has stored opens whole: its own code writes, and today's code reads.

`make last-release` does the same for what needs a cluster. A newer format is refused.
"""

from __future__ import annotations

import json
import subprocess
from contextlib import closing
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.action.recovery import ActionModule
from ansible_collections.cairn.hci.plugins.module_utils.base.formats import (
    VERSIONS,
    UnknownFormat,
    understood,
    versioned,
)
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations import custody
from ansible_collections.cairn.hci.plugins.module_utils.cluster.sites.record import Held, held, record_text
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.drbd import table as mirrored
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.stored import table as stored
from ansible_collections.cairn.hci.plugins.module_utils.verbs.move_to_cluster.ticket import from_ticket
from ansible_collections.cairn.hci.plugins.plugin_utils.bootstrap import inventory_folder, laptop
from ansible_collections.cairn.hci.plugins.plugin_utils.common.archive import RECOVERY
from cairn.server.inventory import Inventory
from cairn.server.runs.past import Past
from cairn.server.settings import Settings

from tests.unit.last_release import RELEASES, ROOT, Release
from tests.unit.store import MemoryStore

from . import store_tables
from .conftest import Unpacked, python_in

HOST_KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIBw7Jr1xk2GfFvXqjY0m3cVd8sKq5uTz9oLhN4aPeRiW"
WRITE_RECOVERY = f"""
import sys
from pathlib import Path
from ansible_collections.cairn.hci.plugins.plugin_utils.bootstrap import inventory_folder, laptop
folder = Path(sys.argv[1])
inventory_folder.create_folder(folder, "nodes:", {{"192.0.2.11": ["{HOST_KEY}"]}})
print(laptop.passphrase_file(folder).read_text())
"""
# Where the releases 1.x have what store_tables.py imports.
PACKAGES_OF_1 = {
    "cluster.operations": "operations",
    "engines.pools.drbd": "pools.mirrored",
    "engines.pools": "pools",
    "verbs.move_to_cluster": "relocation",
}
WRITE_MIRROR = """
from ansible_collections.cairn.hci.plugins.module_utils.mirror.record import record_text
print(record_text("web.1", "east", 3, ["web.1.disk0", "web.1.data"]))
"""


def having(kind: str) -> pytest.MarkDecorator:
    """Run a test for each release that has stored this."""
    return pytest.mark.parametrize("release", [one for one in RELEASES if kind in one.formats], ids=str)


@pytest.fixture
def home(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """An empty laptop."""
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path / ".config"))
    monkeypatch.setattr(laptop, "scratch", tmp_path.joinpath)
    return tmp_path


@having("recovery")
def test_the_recovery_file_gives_its_keys(release: Release, unpacked: Unpacked, home: Path) -> None:
    passphrase = python_in(unpacked(release), "-c", WRITE_RECOVERY, home / "mine").strip()
    ActionModule.__new__(ActionModule).open_file(home / "mine" / RECOVERY, passphrase)
    public = subprocess.check_output(("ssh-keygen", "-y", "-f", home / "recovery_key"), text=True)
    assert public.split()[1] in (home / "mine" / inventory_folder.KEYS).read_text()
    assert (home / "known_hosts").read_text() == f"192.0.2.11 {HOST_KEY}\n"
    assert inventory_folder.unlock(home / "mine", passphrase) == passphrase


def test_a_newer_recovery_file_is_refused(home: Path) -> None:
    (home / RECOVERY).write_text(inventory_folder.encrypted('{"format": 99}', "words"))
    with pytest.raises(UnknownFormat, match=f"{RECOVERY} has format 99, which a newer release"):
        ActionModule.__new__(ActionModule).open_file(home / RECOVERY, "words")


@having("mirror")
def test_a_mirror_record_names_its_owner(release: Release, unpacked: Unpacked) -> None:
    images = ("web.1.disk0", "web.1.data")
    for record in (python_in(unpacked(release), "-c", WRITE_MIRROR), record_text("web.1", "east", 3, images)):
        assert held(images[1], b"", record.encode()) == Held(images[1], "web.1", False, "east", 3, images)
    assert json.loads(record)["format"] == VERSIONS["mirror"]


def store_of(release: Release, unpacked: Unpacked) -> tuple[MemoryStore, str]:
    """Return a store with the records that a release writes, and the ticket of its move."""
    program = Path(store_tables.__file__).read_text()
    for today, then in PACKAGES_OF_1.items():
        program = program.replace(f"module_utils.{today}", f"module_utils.{then}")
    written = json.loads(python_in(unpacked(release), "-c", program))
    store = MemoryStore()
    for table, texts in written["tables"].items():
        store.put(table, texts)
    return store, written["ticket"]


@having("volume")
def test_a_volume_has_its_data_and_snapshots(release: Release, unpacked: Unpacked) -> None:
    table = stored.Table("store", store_of(release, unpacked)[0])
    entry = replace(store_tables.VOLUME, digest=stored.digest_of(b"now"))
    assert table.entries() == {"web1.nvram": entry}
    assert table.data("web1.nvram", entry) == b"now\0\0\0\0\0"
    assert table.data("web1.nvram", entry, "monday") == b"before"


@having("mirrored_volume")
def test_a_mirrored_volume_knows_its_current_copy(release: Release, unpacked: Unpacked) -> None:
    found = mirrored.Contents.from_texts(store_of(release, unpacked)[0].entries(mirrored.TABLE))
    assert found.entries == {7: store_tables.MIRRORED}
    assert (found.rooms, found.assigned) == ({("fast", "node1"): 4096}, {("fast", "web1"): ("node1", "node2")})


@having("relocation")
def test_a_move_between_clusters_goes_on(release: Release, unpacked: Unpacked) -> None:
    store, ticket = store_of(release, unpacked)
    assert custody.read(store, custody.IN + "web1") == from_ticket(ticket, target=False) == store_tables.MOVE


def contains(whole: Any, part: Any) -> bool:
    """Whether all of `part` is in `whole`, which may have further keys."""
    if isinstance(part, dict):
        return all(key in whole and contains(whole[key], value) for key, value in part.items())
    if isinstance(part, list):
        return len(whole) == len(part) and all(map(contains, whole, part))
    return bool(whole == part)


@having("manager")
def test_the_history_of_the_manager_is_whole(release: Release, unpacked: Unpacked, tmp_path: Path) -> None:
    written = json.loads(python_in(unpacked(release), Path(__file__).with_name("history.py"), tmp_path))
    assert sorted(one["run"]["state"] == "done" for one in written["runs"].values()) == [False, True]
    assert written["changes"][0]["title"] == "More memory"
    inventory = Inventory(Settings(home=tmp_path, collections=ROOT / "collections"))
    with closing(inventory.reader):
        assert contains([change.model_dump(mode="json") for change in inventory.log()], written["changes"])
        assert inventory.declared().vms["web1"]["vm_memory"] == "4GiB"
    past = Past(tmp_path / "runs")
    assert set(past.names()) == written["runs"].keys()
    for name, then in written["runs"].items():
        assert contains(past.get(name).model_dump(mode="json"), then["run"]), then["run"]
        assert past.folder(name).output() == then["output"] != ""


@pytest.mark.parametrize("kind", VERSIONS)
def test_a_format_has_a_version(kind: str) -> None:
    record = {"vm": "web1"}
    assert understood(kind, record, "It") == understood(kind, versioned(kind, record), "It") == record
    assert all(release.formats.get(kind, 1) <= VERSIONS[kind] for release in RELEASES)
    with pytest.raises(UnknownFormat, match="a newer release"):
        understood(kind, {"format": VERSIONS[kind] + 1}, "It")


@pytest.mark.parametrize("version", [0, "1", None, True, 1.5, [1]])
def test_a_damaged_version_is_refused(version: Any) -> None:
    with pytest.raises(UnknownFormat, match="It is damaged"):
        understood("backup", {"format": version}, "It")
