# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the module config_file, unless it would change nothing. meta/runtime.yml routes others of its kind here."""

from __future__ import annotations

from ..plugin_utils.actions.reported import ReportedAction


class ActionModule(ReportedAction):
    """See :mod:`ansible_collections.cairn.hci.plugins.plugin_utils.actions.reported`."""
