# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Carry out a part of the self-test for the action selftest. A check that fails is a result, and no failure."""

from __future__ import annotations

from ...base.module import acting
from ..selftest.steps import STEPS, run_step

OTHERS = ("plan", "send_alert", "probes", "benchmark", "await_alert", "tidying", "report")
OPTIONS = {
    "step": {"type": "str", "required": True, "choices": [*STEPS, *OTHERS]},
    "state": {"type": "dict"},
}
ENTRY = acting(run_step, OPTIONS)
