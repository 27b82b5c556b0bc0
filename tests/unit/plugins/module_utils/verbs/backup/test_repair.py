"""A damaged repository loses no good backup, and the handbook's commands repair it."""

from __future__ import annotations

import re
import shutil
import subprocess
from pathlib import Path

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.cluster.health.backups import is_damaged
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup import damaged, records, request, upkeep
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup.restic import RepositoryFault

from .nights import ROOT, Site

Capture = pytest.CaptureFixture[str]


def handbook_commands(site: Site) -> list[str]:
    """Return the commands of the repair, for the Debian release that has this restic."""
    page = (ROOT / "docs/handbook/recovery/backup-alerts.md").read_text()
    section = page.partition("## The repository fails its check")[2].partition("\n## ")[0]
    other = "13" if site.restic.run("version").startswith("restic 0.14") else "12"
    own = re.sub(rf"(?s)On Debian {other},.*?\n\n.*?\n\n", "", section)
    return re.findall(r"(?m)^ {7}(\S.*)", own)


def repair(site: Site, day: int, capfd: Capture) -> list[str]:
    """Follow the handbook, with the IDs that its commands print. Return the backups that it removes."""
    packs: list[str] = []
    listed: list[str] = []
    for command in handbook_commands(site):
        capfd.readouterr()
        if "PACK" in command:
            lines = [command.replace("PACK", pack) for pack in packs]
        else:
            lines = [command.replace("VM ID", one) for one in listed] if "VM ID" in command else [command]
        for line in lines:
            if line.startswith("cairn-backup "):
                assert site.command(*line.split()[1:]) == int("--read-data" in line), line
            elif line == "ansible-playbook playbooks/vm/backup.yml -e vms=VM":
                assert site.run(day, 10, request=True) == 0
            else:
                subprocess.run(["sh", "-c", line], cwd=site.repository, check=True)
        shown = capfd.readouterr()
        if "--read-data" in command:
            packs = [pack.name for pack in site.packs() if pack.name in shown.err]
        if command == "cairn-backup damaged":
            listed = [line.rpartition(" ")[0] for line in shown.out.splitlines()]
    return listed


def damage(pack: Path, how: str = "flipped") -> None:
    data = bytearray(pack.read_bytes())
    pack.unlink()
    # Here and there, because the order of its contents is up to restic.
    for at in range(100, len(data) - 100, 300):
        data[at] ^= 1
    if how != "missing":
        pack.write_bytes(data[:200] if how == "cut" else data)


def two_nights(site: Site, pick: int = -1) -> tuple[list[bytes], Path]:
    """Return the disk of the first night, and a pack of the second: -1 has the data, 0 the folders."""
    good = site.content()
    assert site.run(1) == 0
    before = site.packs()
    site.write(0)
    assert site.run(2) == 0
    return good, sorted(site.packs() - before, key=lambda pack: pack.stat().st_size)[pick]


def test_the_last_good_backup_outlives_three_nights_and_the_repair(site: Site, capfd: Capture) -> None:
    good, pack = two_nights(site)
    damage(pack)
    for day in (3, 4, 5):
        site.write(1)
        assert site.run(day) == 1
        assert site.record()["problem"] == "the repository can't be used: it is damaged"
    assert pack.name in capfd.readouterr().err
    assert site.restored() == [good, None, None, None, None]
    progress = request.backup_progress(site.connection, "vms", ["web1"])
    assert "may be unreadable" in request.line_of("web1", progress["web1"])

    repair(site, 6, capfd)
    found = site.restored()
    assert (found[0], found[-1]) == (good, site.content())
    assert None not in found
    # The VM still had the damaged chunk, so only a backup whose manifest was in the pack is lost.
    assert site.times() == ["01T22", "03T22", "04T22", "05T22", "06T10"]
    assert len(site.record("web1")["points"]) == 5

    site.write(2)
    assert site.run(6) == 0
    assert not is_damaged(site.record())
    assert site.times() == ["05T22", "06T10", "06T22"]
    assert site.restored()[-1] == site.content()


@pytest.mark.parametrize(("pick", "how"), [(-1, "cut"), (-1, "missing"), (0, "flipped")])
@pytest.mark.slow
def test_a_backup_that_cannot_be_healed_is_removed(site: Site, capfd: Capture, pick: int, how: str) -> None:
    good, pack = two_nights(site, pick)
    lost = site.restic.points("web1")[-1]["id"]
    damage(pack, how)
    # restic 0.18 would take the folders from there.
    shutil.rmtree(site.folder / "cache")
    site.write(0)
    assert repair(site, 3, capfd) == [f"web1 {lost}"]
    assert site.restored() == [good, site.content()]


def test_the_check_that_failed_under_1_0_0_comes_first(site: Site) -> None:
    site.patch(upkeep, "FEW_PACKS", 0)
    good, pack = two_nights(site)
    damage(pack)
    failed = {
        "at": "2026-03-01T22:05:00+00:00",
        "due": "2026-03-03T10:05:00+00:00",
        "tried": "2026-03-02T22:05:00+00:00",
        "problem": "the repository can't be used: Fatal: repository contains errors",
        "failures": 1,
        "running": None,
        # restic takes the share of a pack from the first byte of its ID.
        "share": int(pack.name[:2], 16) % 30,
    }
    records.write_backup(site.store, records.REPOSITORY, failed)
    assert is_damaged(site.record())
    assert (site.run(3), site.run(4)) == (1, 1)
    assert site.restored() == [good, None, None, None]
    assert site.record()["share"] == failed["share"]


def test_damage_is_remembered_while_the_repository_is_away_and_grows(site: Site) -> None:
    good, pack = two_nights(site)
    damage(pack)
    assert site.run(3) == 1
    away = site.repository.rename(site.folder / "away")
    with pytest.raises(RepositoryFault):
        upkeep.check(site.restic, record := site.record())
    assert is_damaged(record)
    away.rename(site.repository)
    site.patch(upkeep, "FEW_PACKS", 0)
    records.write_backup(site.store, records.REPOSITORY, record | {"share": (int(pack.name[:2], 16) + 1) % 30})
    assert site.run(4) == 1
    assert site.restored()[0] == good


def test_no_backup_counts_as_damaged_because_the_repository_is_away(site: Site) -> None:
    site.run(1)
    snapshots = site.restic.snapshots("web1")
    site.repository.rename(site.folder / "away")
    with pytest.raises(RepositoryFault):
        damaged.lacking(site.restic, snapshots)
