# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""VMs by --tag and --group, as their records have them.

Private to the collection. It runs on the nodes without Ansible.
"""

from __future__ import annotations

from argparse import ArgumentParser, Namespace

from ...base.resource import Object, ResourceError
from ...cluster.operations import records
from ...cluster.operations.labels import labels_in
from ...engines.store.opener import open_store
from ...verbs.verb import REFUSED

STORE_SECONDS = 5


def add_options(own: ArgumentParser) -> None:
    """Let a command take VMs by tag and group."""
    own.add_argument("--tag", action="append", default=[], help="The VMs with this tag. If repeated, with all.")
    own.add_argument("--group", action="append", default=[], help="The VMs in this group. If repeated, in all.")


def labels() -> dict[str, Object]:
    """Return those of all VMs."""
    with open_store(STORE_SECONDS) as store:
        return {name: labels_in(record) for name, record in (records.read(store) if store else {}).items()}


def select(given: Namespace) -> None:
    """Add the VMs that have all tags and are in all groups to `vms`. Refuse none, which some commands take for all."""
    tags, groups = getattr(given, "tag", []), getattr(given, "group", [])
    if not (tags or groups):
        return
    found = [name for name, one in labels().items() if {*tags} <= {*one["tags"]} and {*groups} <= {*one["groups"]}]
    if not found:
        raise ResourceError(f"No VM matches {' and '.join([*tags, *groups])}; see 'cairn vm list'.", code=REFUSED)
    given.vms = list(dict.fromkeys([*(given.vms or ()), *sorted(found)]))
