# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Attach an NFS share to all hosts of a pool of XCP-ng."""

from __future__ import annotations

from ..plugin_utils.xcp import repository
from ..plugin_utils.xcp.step import Step


class ActionModule(Step):
    """Creates the repository if no host has it."""

    resource, spec = repository.Repositories, repository.OPTIONS
