"""Each name in the reference of the last release is still there, or the changelog has its upgrade step."""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import Path

import yaml

from tests.unit.last_release import RELEASES, ROOT

from .conftest import Unpacked

# The first cell of a table's row, and the command of a playbook.
NAME = re.compile(r"^\| `([^`]+)` \||^    ansible-playbook playbooks/(\S+)", re.MULTILINE)
PAGES = ("modules/*.md", "filters/*.md", "*_plugins/*.md", "variables.md", "handbook/playbooks.md")


def documented(checkout: Path) -> Iterator[tuple[str, str]]:
    """Yield each plugin, option, return value, variable and playbook, after the name of its page."""
    steps = yaml.safe_load((checkout / "docs/steps.yml").read_text())
    internal = {f"docs/{kind}s/{name}.md" for kind, names in steps.items() for name in names}
    for page in (page for pattern in PAGES for page in checkout.glob(f"docs/{pattern}")):
        if str(page.relative_to(checkout)) not in internal:
            yield page.stem, page.stem
            yield from ((page.stem, "".join(found)) for found in NAME.findall(page.read_text()))


def upgrade_steps() -> str:
    """Return what the changelog says about breaks since the last release."""
    releases = yaml.safe_load((ROOT / "changelogs/changelog.yaml").read_text())["releases"]
    released = {"0.1.0", *(release.name for release in RELEASES)}
    changes = [release["changes"] for version, release in releases.items() if version not in released]
    changes += [yaml.safe_load(path.read_text()) for path in ROOT.glob("changelogs/fragments/*.yml")]
    sections = ("breaking_changes", "removed_features")
    return " ".join(entry for one in changes for section in sections for entry in one.get(section, ()))


def test_a_name_only_goes_with_an_upgrade_step(unpacked: Unpacked) -> None:
    then, now = set(documented(unpacked(RELEASES[-1]))), set(documented(ROOT))
    assert {("vm", "vm"), ("vm", "memory"), ("variables", "vm_memory"), ("playbooks", "vm/power.yml")} <= then
    # A page that is gone stands for all its names.
    gone = {name if (page, page) in now else page for page, name in then - now}
    steps = upgrade_steps()
    assert sorted(name for name in gone if f"``{name}``" not in steps) == []
