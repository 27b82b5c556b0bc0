# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lets the self-test do what the modules do.

Private to the collection.
"""

from __future__ import annotations

from ...base import applying
from ...base.resource import Object, Resource
from ...engines.libvirt.connection import CONNECTION as LIBVIRT
from ...engines.store.opener import CONNECTION as STORAGE

CONNECTION: Object = {name: option.get("default") for name, option in (STORAGE | LIBVIRT).items()}


def apply(resource: type[Resource], items: list[Object], **params: object) -> list[Object]:
    """Do what a task with the resource's module does, and return its objects."""
    return applying.apply(resource, CONNECTION | params | {resource.plural: items}, items).objects
