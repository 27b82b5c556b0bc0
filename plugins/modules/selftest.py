#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module selftest."""

from __future__ import annotations

DOCUMENTATION = r"""
module: selftest
short_description: Carry out one step of the self-test
version_added: 1.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Use C(playbooks/selftest.yml), which runs the steps in their order. Each takes the state that the one before it has
    returned.
  - A check that fails is a result, and doesn't fail the task. Check mode only plans and reports.
extends_documentation_fragment: cairn.hci._attributes.info
attributes:
  check_mode:
    description: Reports what would be tried, without changing anything.
options:
  step:
    description: The step.
    type: str
    required: true
    choices: [plan, send_alert, begin, probes, benchmark, image, networks, migration, pools, snapshots, backup,
      await_alert, drain, failover, cleanup, tidying, forget, report]
  state:
    description: The state that the step before has returned.
    type: dict
  answers:
    description: What other tasks have registered for V(probes), V(benchmark), V(image) and V(tidying).
    type: dict
  listeners:
    description: What the listener on each node's ports for migration has registered, for the step V(probes).
    type: dict
  built:
    description: What each node has registered when it built the guests' image, for the step V(image).
    type: dict
  only:
    description: The parts to try, for the step V(plan); all by default.
    type: list
    elements: str
  cut_power:
    description: The node whose power may be cut, for the step V(plan).
    type: str
"""

EXAMPLES = r"""
- name: Migrate a guest around the nodes
  cairn.hci.selftest:
    step: migration
    state: "{{ selftest.state }}"
  register: selftest
"""

RETURN = r"""
state:
  description: The C(plan) of the run, and its C(results) so far.
  returned: unless the request is refused, or the step is V(report)
  type: dict
refusals:
  description: What is wrong with the request.
  returned: by the step V(plan)
  type: list
  elements: str
report:
  description: The C(results), each with C(check), C(subject), C(state), C(code), C(text) and C(remedy), and C(passed).
  returned: by the step V(report)
  type: dict
lines:
  description: The report as a table.
  returned: by the step V(report)
  type: list
  elements: str
page:
  description: The report in HTML.
  returned: by the step V(report)
  type: str
faults:
  description: Cause and remedy of each failure.
  returned: by the step V(report)
  type: list
  elements: str
"""

from ansible_collections.cairn.hci.plugins.module_utils.module import run_function
from ansible_collections.cairn.hci.plugins.module_utils.selftest.steps import STEPS, run_step

OTHERS = ("plan", "send_alert", "probes", "benchmark", "await_alert", "tidying", "report")
OPTIONS = {
    "step": {"type": "str", "required": True, "choices": [*STEPS, *OTHERS]},
    "state": {"type": "dict"},
    "answers": {"type": "dict"},
    "listeners": {"type": "dict"},
    "built": {"type": "dict"},
    "only": {"type": "list", "elements": "str"},
    "cut_power": {"type": "str"},
}


def main() -> None:
    """Entry point."""
    run_function(run_step, OPTIONS)


if __name__ == "__main__":
    main()
