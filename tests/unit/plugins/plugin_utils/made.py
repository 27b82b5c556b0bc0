"""What the steps of a plan give their modules."""

from __future__ import annotations

from ansible_collections.cairn.hci.plugins.plugin_utils.vm import steps


def made(plan, stage, node="node1", *, check_mode=False):
    return {step["module"]: step["params"] for step in steps.Steps(plan, 7, check_mode, list).of(stage, node)}


def names(items):
    return sorted(item["name"] for item in items)
