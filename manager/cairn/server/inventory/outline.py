"""What is known of a commit without reading it again, so that a change of some VMs needs only an excerpt.

An excerpt has all of the inventory but the VMs that have nothing to do with the change. It can only show that nothing
is wrong: if preflight finds a problem in it, the whole inventory is read.
"""

from __future__ import annotations

import posixpath
from collections import Counter
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any, TypeVar

from ansible_collections.cairn.hci.plugins.plugin_utils.planning.footprint import Footprint, Others, related
from pydantic import BaseModel

from cairn.models import Edit
from cairn.server.inventory.files.entries import Cut, Shortened, cut
from cairn.server.inventory.files.layout import EXTENSIONS, RANGE, Layout, Place

T = TypeVar("T")


class Excerpt(BaseModel):
    """A commit as the plan of some VMs needs it: `files` in place of those in the folder `tree`."""

    tree: str
    files: dict[str, str | None]
    others: Others  # the VMs that it lacks
    whole: dict[str, str | None]  # the files with which it has all VMs
    inventory: str  # its place in the tree
    more: list[str]  # sources that are not part of it


@dataclass(frozen=True)
class Outline:
    """The files and VMs of a commit. The outlines of related commits share all that is the same."""

    root: str  # a commit with a checkout
    files: Mapping[str, Cut | str | None]  # the files with hosts, and all others that differ from that checkout
    vms: dict[str, Footprint]
    ranged: frozenset[str]  # the VMs that a range defines, such as web[1:3]

    @property
    def cuts(self) -> dict[str, Cut]:
        """The files with hosts."""
        return {name: one for name, one in self.files.items() if isinstance(one, Cut)}

    @property
    def uncut(self) -> frozenset[str]:
        """The hosts that no excerpt can leave out."""
        return self.ranged.union(*(one.uncut for one in self.cuts.values()))

    def allows(self, edits: Sequence[Edit]) -> bool:
        """Whether edits can change nothing but their own VMs."""
        tied = self.ranged.union(*(one.anchored for one in self.cuts.values()))
        return all((edit.new or edit.host in self.vms) and edit.host not in tied for edit in edits) and not any(
            edit.whole_group or edit.replaced or edit.regroups for edit in edits
        )

    def shortened(self, hosts: Collection[str]) -> dict[str, Shortened]:
        """Return the files with hosts, with what says where the variables of some are: their entries, and ranges."""
        return {
            name: one.excerpt(lambda part: part.host not in hosts and "[" not in part.host)
            for name, one in self.cuts.items()
        }

    def for_editor(self, edits: Sequence[Edit]) -> dict[str, Shortened]:
        """Return them with the edited VMs, and the last ones of all groups.

        The editor follows their style. And it appends after the last entry that it sees, so none may be missing there.
        """
        last: dict[object, str] = {}
        for name, one in self.cuts.items():
            last |= {(name, part.group, part.has_settings): part.host for part in one.parts if part.host}
        return self.shortened({*(edit.host for edit in edits), *last.values()})

    def after(self, before: Mapping[str, Shortened], written: Mapping[str, str | None]) -> Outline | None:
        """Return it with the files that the editor has written from some excerpts; None if that's impossible."""
        cuts = {name: before[name].restore(text or "") for name, text in written.items() if name in before}
        return replace(self, files={**self.files, **written, **cuts}) if all(cuts.values()) else None

    def needed(self, vms: Collection[str]) -> set[str]:
        """Return the VMs that the checks of some VMs need."""
        return related(self.vms, vms, self.uncut)

    def excerpt(self, vms: Collection[str], layout: Layout) -> dict[str, str | None]:
        """Return the files that turn the checkout of `root` into an inventory with only these VMs."""
        folder, hidden = posixpath.join(layout.folder, "host_vars", ""), self.vms.keys() - vms
        found = {name: one if isinstance(one, str) else None for name, one in self.files.items()}
        for name in [name for name in layout.names if name.startswith(folder)]:
            entry = name.removeprefix(folder).partition("/")[0]
            owners = {entry.removesuffix(extension) for extension in EXTENSIONS}
            if owners & hidden and owners.isdisjoint(vms):
                found.pop(name, None)
                found[folder + entry] = None
        return found | {name: one.excerpt(lambda part: part.host in hidden).text for name, one in self.cuts.items()}


def texts(files: Mapping[str, Cut | str | None]) -> dict[str, str | None]:
    """Return files as texts; None removes one."""
    return {name: None if one is None else str(one) for name, one in files.items()}


def narrowed(layout: Layout, files: Mapping[str, Shortened]) -> Layout:
    """Return a layout that has only excerpts of some files."""
    left_out = Counter[Place]()
    for name, one in files.items():
        counts = Counter(part.group for gap in one.gaps.values() for part in gap)
        left_out.update({Place(name, path, str(path[-2])): count for path, count in counts.items()})
    return replace(
        layout, read=lambda name: files[name].text if name in files else layout.read(name), left_out=left_out
    )


def updated(old: dict[str, T], new: Mapping[str, T], names: Collection[str]) -> dict[str, T]:
    """Return `old` with what `new` has, or lacks, for some names; the same object if that changes nothing."""
    if all(old.get(name) == new.get(name) for name in names):
        return old
    found = old | {name: new[name] for name in names if name in new}
    for name in set(names) - new.keys():
        found.pop(name, None)
    return found


def footprints_in(answer: Mapping[str, Any]) -> dict[str, Footprint]:
    """Return those in an answer of the reader."""
    return {name: Footprint.of_json(one) for name, one in answer["footprints"].items()}


def outline(answer: Mapping[str, Any], root: str, files: Mapping[str, str | None], layout: Layout) -> Outline | None:
    """Return that of a commit with other `files`; None if it has problems, or if one VM may depend on any other."""
    if "footprints" not in answer or answer["problems"]:
        return None
    cuts = {name: cut(layout.read(name)) if name in layout.names else None for name in answer["sources"]}
    hosts = set(answer["groups"]["all"])
    if not all(cuts.values()) or any(name not in hosts and not RANGE.search(name) for name in layout.hosts):
        return None
    vms = footprints_in(answer)
    return Outline(root, {**files, **cuts}, vms, frozenset(filter(layout.range_of, vms)))
