#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""ansible-test demands a module for each action."""

from __future__ import annotations

DOCUMENTATION = r"""
module: support_archive
short_description: Write the archive for a bug report
version_added: 1.1.0
author: The cairn.hci authors (!UNKNOWN)
description: Internal. This action of our playbooks may change or disappear in any release.
"""
EXAMPLES = "\n# Use the playbooks.\n"
RETURN = ""
