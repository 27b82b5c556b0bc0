"""Shared code of the tests that edit the inventory of a running cluster."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import yaml

from tests.lab.harness.basics import Played, play


class Site:
    """An inventory, and its edited copy INVENTORY-edited for site.yml."""

    def __init__(self, inventory: Path) -> None:
        """Set the paths."""
        self.inventory = inventory
        self.edited = inventory.with_name(f"{inventory.name}-edited")

    def tree(self) -> Any:
        """Return the parsed inventory for editing."""
        return yaml.safe_load(self.inventory.read_text())

    def play(self, tree: Any) -> Played:
        """Run site.yml with an edited inventory, except on the manager, for which every edit is a change."""
        self.edited.write_text(yaml.safe_dump(tree, sort_keys=False))
        try:
            return play(self.edited, "site", "--skip-tags=manager")
        finally:
            self.edited.unlink()
