# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build the disk image of the self-test's guests from the machine's apt sources. It installs nothing.

`scripts` has the text of each file in roles/selftest/files/guest. An image from the same scripts is kept.
"""

from __future__ import annotations

from ...base.module import acting
from ...engines.tiny.image import ensure

ENTRY = acting(ensure, {"path": {"type": "path", "required": True}, "scripts": {"type": "dict", "required": True}})
