# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reaches Ansible's private interfaces, which any release of ansible-core may remove. Only this package uses them.

Where one is gone, its user falls back to a slower way, or the run stops with a sentence that names it.

Private to the collection.
"""

from __future__ import annotations

from importlib import import_module
from typing import Any

from ansible.errors import AnsibleError
from ansible.release import __version__


class InterfaceGone(AnsibleError):
    """This ansible-core lacks a private interface that has no substitute."""


def missing(interface: str, purpose: str) -> str:
    """Return the sentence about an interface that is gone. `purpose` continues "needs to"."""
    return (
        f"ansible-core {__version__} has no {interface}, which cairn.hci needs to {purpose}; "
        "upgrade cairn.hci, or use an older ansible-core."
    )


def required(owner: object, name: str, purpose: str) -> Any:
    """Return a private attribute. Raise InterfaceGone if there is none."""
    try:
        return getattr(owner, name)
    except AttributeError:
        title = getattr(owner, "__name__", type(owner).__name__)
        raise InterfaceGone(missing(f"{title}.{name}", purpose)) from None


def optional(module: str, name: str) -> Any:
    """Return something from a private module; None if either is gone."""
    try:
        return getattr(import_module(module), name, None)
    except ImportError:
        return None
