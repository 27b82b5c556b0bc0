# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Do a verb of module_utils/verbs with the answers to its questions. The result has its `objects`."""

from __future__ import annotations

from ...base.module import acting
from ...base.resource import Object
from ...verbs.table import VERBS
from ...verbs.verb import run_verb

OPTIONS: Object = {
    "verb": {"type": "str", "required": True, "choices": [verb.path for verb in VERBS.values()]},
    "answers": {"type": "dict", "required": True},
    "nodes": {"type": "list", "elements": "str", "required": True},
    "storage_vms": {"type": "list", "elements": "str", "required": True},
}
ENTRY = acting(run_verb, OPTIONS)
