# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs a module from the library of the node. meta/runtime.yml routes all that can do so here."""

from __future__ import annotations

from ansible_collections.cairn.hci.plugins.plugin_utils.actions.library import LibraryAction


class ActionModule(LibraryAction):
    """See :mod:`ansible_collections.cairn.hci.plugins.plugin_utils.actions.library`."""
