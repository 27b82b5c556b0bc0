# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the module vm_receive from the library of the node."""

from __future__ import annotations

from ansible_collections.cairn.hci.plugins.plugin_utils.actions.library import LibraryAction


class ActionModule(LibraryAction):
    """See :mod:`ansible_collections.cairn.hci.plugins.plugin_utils.actions.library`."""
