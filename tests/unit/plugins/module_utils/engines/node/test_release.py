"""The rehearsal of an upgrade of Debian, with the real apt and a tiny archive."""

from __future__ import annotations

import hashlib
from pathlib import Path

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import Object, ResourceError, converge
from ansible_collections.cairn.hci.plugins.module_utils.engines.node import release

from ...files import write

INSTALLED = """\
Package: base-files
Status: install ok installed
Version: 12.4
Architecture: all

Package: corosync
Status: install ok installed
Version: 3
Architecture: all
"""


def publish(root: Path, fields: str = "") -> None:
    """Create the suite trixie, with one package."""
    digest = hashlib.sha256(b"deb").hexdigest()
    write(root / "archive/base-files.deb", "deb")
    index = (
        f"Package: base-files\nVersion: 13.8\nArchitecture: all\nFilename: base-files.deb\nSize: 3\nSHA256: {digest}\n"
    )
    write(root / "archive/dists/trixie/main/binary-all/Packages", index + fields)


@pytest.fixture
def root(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    write(tmp_path / "etc/os-release", "VERSION_CODENAME=bookworm\n")
    write(tmp_path / "etc/apt/sources.list", f"deb [trusted=yes arch=all] copy:{tmp_path}/archive bookworm main\n")
    write(tmp_path / "var/lib/dpkg/status", INSTALLED)
    for name in ("usr", "boot", "var/cache/apt/archives/partial"):
        (tmp_path / name).mkdir(parents=True)
    publish(tmp_path)
    monkeypatch.setattr(release.DebianRelease, "root", tmp_path)
    monkeypatch.setattr(release, "ROOM", dict.fromkeys(release.ROOM, 1))
    return tmp_path


def prepare(*, check: bool = False) -> Object:
    wanted = {"name": "trixie", "add": [], "keep": ["corosync", "sbd"]}
    return converge(release.DebianRelease({"timeout": 60}), [wanted], check)


def test_download_once_and_leave_the_sources_alone(root: Path) -> None:
    assert prepare(check=True)["changed"]
    assert not list(root.glob("var/cache/apt/archives/*.deb"))
    assert prepare()["changed"]
    assert list(root.glob("var/cache/apt/archives/*.deb"))
    assert not prepare()["changed"]
    assert " trixie " in (root / release.PREPARED / "apt/sources.list").read_text()
    assert " bookworm " in (root / "etc/apt/sources.list").read_text()


def test_nothing_to_do_on_the_new_release(root: Path) -> None:
    write(root / "etc/os-release", "VERSION_CODENAME=trixie\n")
    assert not prepare()["changed"]


@pytest.mark.parametrize(
    ("file", "text", "sentence"),
    [
        ("etc/os-release", "VERSION_CODENAME=bullseye", "this is bullseye"),
        ("etc/sysctl.conf", "# comment\nvm.nr_hugepages = 9", "does not read /etc/sysctl.conf"),
        ("etc/apt/sources.list.d/vendor.list", "deb file:/nowhere bookworm main", "file:/nowhere trixie"),
        ("etc/apt/preferences", "Package: base-files\nPin: version 13*\nPin-Priority: -1\n", "pins"),
        ("etc/crypttab", "data /dev/sdb none luks", "systemd-cryptsetup"),
        ("var/lib/dpkg/status", "hold ok".join(INSTALLED.rsplit("install ok", 1)), "apt-mark unhold corosync"),
    ],
)
def test_refused(root: Path, file: str, text: str, sentence: str) -> None:
    write(root / file, text)
    with pytest.raises(ResourceError, match=sentence):
        prepare()
    assert not (root / release.PREPARED).exists()


def test_a_package_of_the_cluster_would_be_lost(root: Path) -> None:
    publish(root, "Essential: yes\nConflicts: corosync\n")
    with pytest.raises(ResourceError, match="would remove corosync;"):
        prepare()


def test_no_other_ceph_than_debians(root: Path) -> None:
    ceph = "\nPackage: ceph-mon\nArchitecture: all\nVersion: {}\n"
    write(root / "var/lib/dpkg/status", INSTALLED + ceph.format("16.2.15+ds-0") + "Status: install ok installed\n")
    publish(root, ceph.format("18.2.7+ds-1") + "Filename: ceph.deb\nSize: 3\n")
    assert prepare(check=True)["changed"]
    publish(root, ceph.format("20.2.4-1trixie") + "Filename: ceph.deb\nSize: 3\n")
    with pytest.raises(ResourceError, match="would install Ceph 20, but"):
        prepare()
    assert not (root / release.PREPARED).exists()


@pytest.mark.usefixtures("root")
def test_a_full_file_system(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(release.ROOM, "boot", 1 << 60)
    with pytest.raises(ResourceError, match="/boot has only"):
        prepare()


@pytest.mark.parametrize(
    ("before", "after"),
    [
        ("deb http://a/debian bookworm-security main\n", "deb http://a/debian trixie-security main\n"),
        ("Suites: bookworm bookworm-proposed-updates", "Suites: trixie trixie-proposed-updates"),
        ("deb http://a/bookworm/ ./", "deb http://a/trixie/ ./"),
        (
            "deb [signed-by=/etc/bookworm.gpg] http://a bookworm main",
            "deb [signed-by=/etc/bookworm.gpg] http://a trixie main",
        ),
        ("Signed-By: /etc/vendor-bookworm.asc", None),
        ("# deb cdrom:[Debian 12] bookworm main", None),
    ],
)
def test_sources(before: str, after: str | None) -> None:
    assert release.with_release(before, "bookworm", "trixie") == (after or before)


def test_a_source_that_was_deleted_does_not_come_back(root: Path) -> None:
    write(root / "etc/apt/sources.list.d/vendor.list", "# vendor")
    prepare()
    (root / "etc/apt/sources.list.d/vendor.list").unlink()
    prepare()
    assert not list((root / release.PREPARED).rglob("vendor.list"))


def test_what_apt_removes_after_a_power_cut_is_installed_again(root: Path) -> None:
    prepare()
    assert (root / release.PREPARED / "packages").read_text() == "corosync"


def test_a_network_card_must_keep_its_name(root: Path) -> None:
    for name, state in (("eno1", "up"), ("eno2", "down")):
        write(root / f"sys/class/net/{name}/operstate", f"{state}\n")
        (root / f"sys/class/net/{name}/device").mkdir()
    with pytest.raises(ResourceError, match="may rename eno1;"):
        prepare()
    write(root / "etc/systemd/network/10-mine.link", "[Link]\nName=eno1\n")
    assert prepare()["changed"]


def test_a_monitor_needs_more_room(root: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(release, "MONITOR_RESERVE", 2)
    assert prepare()["changed"]
    (root / "var/lib/ceph/mon/ceph-node1").mkdir(parents=True)
    with pytest.raises(ResourceError, match="has only"):
        prepare()
