# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Rehearse the upgrade to Debian's next release, and download it, without changing the node's package sources.

The program cairn-upgrade of the role base installs what is prepared here.

Private to the collection.
"""

from __future__ import annotations

import re
import shutil
from collections.abc import Iterator
from pathlib import Path

from ...base.command import CommandFailed, run
from ...base.resource import Change, Object, Resource, ResourceError, import_library
from .ceph_packages import planned_releases
from .system import ROOT, installed_packages, read_text, system

# For each release, the one that it follows and its number.
RELEASES = {"trixie": ("bookworm", "13")}
# The major release of Ceph in each. playbooks/upgrade.yml knows the way to no other.
CEPH_RELEASES = {"trixie": 18}
PREPARED = "var/lib/cairn/upgrade"
# The package lists of the new release stay here, so that the next run needn't fetch them again.
REHEARSAL = "var/cache/cairn-upgrade"
ARCHIVES = "var/cache/apt/archives"
# Free bytes for the downloads, the new files and another kernel.
ROOM = {"var": 3 << 30, "usr": 2 << 30, "boot": 300 << 20}
# With a smaller part of its file system free, a monitor raises MON_DISK_LOW, which would stop the upgrade halfway.
MONITOR_RESERVE = 0.3
SOURCES = ("sources.list", "sources.list.d/*.list", "sources.list.d/*.sources")


def with_release(sources: str, old: str, new: str) -> str:
    """Return package sources with the suites of another release. Comments and the paths of keys stay."""
    word = re.compile(rf"(?<![^\s:/]){old}(?=(-[a-z-]+)?(\s|/|$))")
    lines = sources.splitlines(keepends=True)
    return "".join(line if line.lstrip().startswith("#") else word.sub(new, line) for line in lines)


def has_entries(path: Path) -> bool:
    """Whether a configuration file has more than comments."""
    return bool(re.search(r"^\s*[^\s#;]", read_text(path), re.MULTILINE))


def upgrade_obstacles(root: Path) -> Iterator[str]:
    """Find what Debian's release notes want fixed first."""
    if held := re.findall(r"^Package: (\S+)\nStatus: hold ", read_text(root / "var/lib/dpkg/status"), re.MULTILINE):
        yield f"Packages are on hold; run 'apt-mark unhold {' '.join(held)}'."
    if has_entries(root / "etc/sysctl.conf"):
        yield "Debian 13 does not read /etc/sysctl.conf; move its settings to base_sysctl or /etc/sysctl.d."
    if cards := unpinned_cards(root):
        yield (
            f"The new kernel may rename {', '.join(cards)}; run site.yml, and give cards that the inventory doesn't "
            "mention a .link file, see docs/handbook/maintenance/networks.md."
        )
    yield from full_file_systems(root)


def unpinned_cards(root: Path) -> list[str]:
    """The network cards in use whose names depend on their driver."""
    links = "\n".join(map(read_text, root.glob("etc/systemd/network/*.link")))
    cards = [path.parent for path in root.glob("sys/class/net/en[!x]*/device")]
    used = {card.name for card in cards if read_text(card / "operstate").strip() == "up"}
    return sorted(used - set(re.findall(r"^Name *= *(\S+)", links, re.MULTILINE)))


def full_file_systems(root: Path) -> Iterator[str]:
    """Find the file systems without room for the upgrade."""
    downloaded = sum(path.stat().st_size for path in (root / ARCHIVES).glob("*.deb"))
    monitors = {path.stat().st_dev for path in root.glob("var/lib/ceph/mon/*")}
    shared: dict[int, list[str]] = {}
    for name in ROOM:
        shared.setdefault((root / name).stat().st_dev, []).append(name)
    for device, names in shared.items():
        usage = shutil.disk_usage(root / names[0])
        needed = sum(ROOM[name] for name in names) - (downloaded if "var" in names else 0)
        needed += int(MONITOR_RESERVE * usage.total) if device in monitors else 0
        if usage.free < needed:
            yield (
                f"The file system of /{', /'.join(names)} has only {usage.free >> 20}MiB free; the upgrade needs "
                f"{needed >> 20}MiB."
            )


def apt_refusal(reason: str) -> ResourceError:
    """The error if apt can't get the new release."""
    return ResourceError(f"With the sources of the new release, apt fails: {reason} Correct that in /etc/apt.")


class DebianRelease(Resource):
    """A release that the node runs, or has downloaded."""

    plural = "releases"
    root = ROOT

    def files(self, wanted: Object) -> dict[str, str]:
        """Return the files that cairn-upgrade needs: the new package sources, and the packages to have."""
        directory, new = self.root / "etc/apt", wanted["name"]
        sources = {
            f"apt/{path.relative_to(directory)}": with_release(read_text(path), RELEASES[new][0], new)
            for pattern in SOURCES
            for path in directory.glob(pattern)
        }
        kept = sorted(installed_packages(self.root).intersection(wanted["keep"]))
        return sources | {"packages": " ".join([*self.added(wanted), *kept])}

    def added(self, wanted: Object) -> list[str]:
        """Return the packages to add. Without systemd-cryptsetup, which is new, encrypted file systems stay locked."""
        return [*wanted["add"], *(["systemd-cryptsetup"] if has_entries(self.root / "etc/crypttab") else [])]

    def write(self, wanted: Object, directory: Path) -> None:
        """Write these files to a directory."""
        shutil.rmtree(directory / "apt", ignore_errors=True)
        # The address of a source may contain a password.
        (directory / "apt").mkdir(mode=0o700, parents=True)
        (directory / "apt/sources.list.d").mkdir()
        for name, text in self.files(wanted).items():
            (directory / name).write_text(text, encoding="utf-8")
            if name.startswith("apt/"):
                shutil.copymode(self.root / "etc" / name, directory / name)

    def settings(self) -> dict[str, str]:
        """Return the options that make apt use the sources and package lists of the rehearsal."""
        rehearsal = self.root / REHEARSAL
        return {
            "Dir": str(self.root),
            "Dir::State::status": f"{self.root}/var/lib/dpkg/status",
            "Dir::State::Lists": f"{rehearsal}/lists",
            "Dir::Etc::SourceList": f"{rehearsal}/apt/sources.list",
            "Dir::Etc::SourceParts": f"{rehearsal}/apt/sources.list.d",
            "Dir::Cache::pkgcache": f"{rehearsal}/pkgcache.bin",
            "Dir::Cache::srcpkgcache": f"{rehearsal}/srcpkgcache.bin",
            "APT::Install-Recommends": "false",
        }

    def fetch(self, *words: str) -> None:
        """Download with apt-get, whose errors say more than those of its binding."""
        given = (f"--option={name}={value}" for name, value in self.settings().items())
        try:
            run("apt-get", "--yes", "--quiet", *given, *words, seconds=self.params["timeout"])
        except CommandFailed as error:
            reason = " ".join(re.findall(r"^E: (.*)", error.words, re.MULTILINE)[:2]) or error.words
            raise apt_refusal(reason) from error

    def rehearse(self, wanted: Object) -> Object:
        """Return what apt would do."""
        apt = import_library("apt", "python3-apt")
        (self.root / REHEARSAL / "lists/partial").mkdir(parents=True, exist_ok=True)
        self.write(wanted, self.root / REHEARSAL)
        self.fetch("update", "--error-on=any")
        for name, value in self.settings().items():
            apt.apt_pkg.config[name] = value
        apt.apt_pkg.init_system()
        try:
            cache = apt.Cache()
            cache.upgrade(dist_upgrade=True)
            for name in self.added(wanted):
                cache[name].mark_install()
        except (KeyError, SystemError) as error:
            raise apt_refusal(f"{error.args[0]}.") from error
        folder = self.root / PREPARED
        prepared = {str(path.relative_to(folder)): read_text(path) for path in folder.rglob("*") if path.is_file()}
        ceph_before, ceph_after = planned_releases(cache)
        return {
            "new_ceph": sorted(ceph_after - ceph_before),
            "leads_to": cache["base-files"].candidate.version.partition(".")[0],
            "upgraded": cache.install_count,
            "removed": sorted(package.name for package in cache.get_changes() if package.marked_delete),
            "downloaded": prepared == self.files(wanted) and not cache.required_download,
        }

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the release that runs, and what an upgrade would do."""
        running = system(self.root)["release"]
        found = {item["name"]: {"name": item["name"], "running": running} for item in wanted or []}
        for item in wanted or []:
            if running == RELEASES[item["name"]][0]:
                found[item["name"]] |= self.rehearse(item) | {"obstacles": list(upgrade_obstacles(self.root))}
        return found

    def normalise(self, wanted: Object, current: Object | None) -> Object:
        """Only a package that is installed can be kept."""
        return wanted | {"keep": installed_packages(self.root).intersection(wanted["keep"])}

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Refuse an upgrade that would not end well."""
        found, name = current or {}, wanted["name"]
        old, number = RELEASES[name]
        if found["running"] == name:
            return []
        if found["running"] != old:
            raise ResourceError(
                f"Only {old} can be upgraded to {name}, but this is {found['running'] or 'not Debian'}."
            )
        problems = list(found["obstacles"])
        if found["leads_to"] != number:
            problems.append(f"apt would not install {name}; use the suite {old} in /etc/apt, and remove pins to it.")
        elif lost := sorted(wanted["keep"].intersection(found["removed"])):
            problems.append(f"The upgrade would remove {', '.join(lost)}; uninstall what conflicts with {name}.")
        if other := [major for major in found["new_ceph"] if major != CEPH_RELEASES[name]]:
            problems.append(
                f"apt would install Ceph {other[-1]}, but this upgrade only leads to Debian's Ceph "
                f"{CEPH_RELEASES[name]}; remove the other source of Ceph's packages from /etc/apt."
            )
        if problems:
            raise ResourceError("\n".join(problems))
        return [] if found["downloaded"] else [Change("downloaded", False, True)]

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Download the packages."""
        self.fetch("--download-only", "dist-upgrade", *self.added(wanted))
        self.write(wanted, self.root / PREPARED)
