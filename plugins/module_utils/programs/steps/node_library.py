# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Install the library on a node, and switch to it. The action node_library sets the options."""

from __future__ import annotations

from ...base import calls
from ...base.module import Entry
from ...engines.node.versions import install

ENTRY = Entry(calls.act, install, {"digest": {"type": "str"}, "code": {"type": "str"}}, repeated=("digest",))
