# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Turns what other tasks have registered into results, and says which steps are due. Pure.

Private to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping

from ...module_utils.base.resource import Object
from ...module_utils.base.units import natural
from ...module_utils.programs.selftest.bmc import bmc_result
from ...module_utils.programs.selftest.disks import pool_guest
from ...module_utils.programs.selftest.paths import Path, packet_results, port_results
from ...module_utils.programs.selftest.results import PARTS, PLANNED, WARNING, failed, from_error, held, record, skipped
from ...module_utils.verbs.benchmark.verdict import figure_text, slow_findings

SIGNAL = re.compile(r"\b(Aborted|Segmentation fault|Bus error)\b")
SLOW_REMEDY = "Compare it with its peers; docs/handbook/maintenance/benchmark.md says what to look for."


def complaint(answer: Mapping[str, object]) -> str:
    """Return why a task has no result. After a crash in a library, the last line only names the signal."""
    lines = str(answer.get("module_stderr") or "").strip().splitlines()
    if not lines:
        return str(answer.get("msg") or "no answer")
    if not SIGNAL.search(lines[-1]):
        return lines[-1]
    cause = next((line for line in lines if "assert" in line.lower()), lines[0])
    return ": ".join(dict.fromkeys((lines[-1], cause.strip())))


def judge_probes(plan: Object, answers: Mapping[str, Object], listeners: Mapping[str, Object]) -> Iterator[Object]:
    """Yield the results of BMCs, pools, packets and ports, from the answers of each node's probe and listener."""
    found = {node: answer["found"] for node, answer in answers.items() if "found" in answer}
    for node in sorted(answers.keys() - found.keys(), key=natural):
        if not answers[node].get("skipped"):
            yield from_error("cluster", node, f"{node} could not probe its neighbors: {complaint(answers[node])}")
    servers = {node: one["server"] for node, one in found.items()}
    for node, one in found.items():
        yield from one.get("pools", ())
        if one["bmc"]:
            yield bmc_result(node, one["bmc"], servers)
        elif one.get("bmc_error"):
            yield from_error("bmc", plan["probes"][node]["bmc"], f"{node}: {one['bmc_error']}", "Run site.yml.")
    largest, closed = (
        {(node, other): value for node, one in found.items() for other, value in one[kind].items()}
        for kind in ("packets", "ports")
    )
    yield from packet_results(plan["storage"], largest)
    if closed:
        yield from judge_ports(plan, closed, listeners)


def judge_ports(plan: Object, closed: Mapping[Path, list[int]], listeners: Mapping[str, Object]) -> Iterator[Object]:
    """Yield the results of the ports. Of a node without a listener, only libvirt's port was tried."""
    receivers = sorted({receiver for _sender, receiver in closed}, key=natural)
    deaf = [node for node in receivers if not listeners.get(node, {}).get("ports")]
    for node in deaf:
        why = complaint(listeners.get(node, {})).rstrip(".")
        cause = f"The ports of {node} could not be checked, because its listener did not start: {why}."
        remedy = f"Check that {node} has the address {plan['probes'][node]['address']}, and run the self-test again."
        yield failed("ports", node, "not_checked", cause, remedy)
    if not deaf or any(closed.values()):
        yield from port_results(closed, {node: own["address"] for node, own in plan["probes"].items()})


def figure_range(measured: list[Object]) -> str:
    """Return the lowest and the highest of each figure."""
    parts = []
    for name in measured[0]["figures"]:
        values = [one["figures"][name]["now"] for one in measured]
        ends = dict.fromkeys(figure_text(name, value) for value in (min(values), max(values)))
        parts.append(f"{name} {' to '.join(ends)}")
    return ", ".join(parts)


def judge_benchmark(plan: Object, answer: Object) -> Iterator[Object]:
    """Yield the results of the benchmark. What is slow still works, so that is a warning."""
    if "benchmark" not in answer:
        yield from_error("benchmark", "", complaint(answer))
        return
    results, kinds = answer["benchmark"]["results"], dict[str, list[Object]]()
    for one in results:
        if one["figures"]:
            kind = {"path": f"{one.get('network')} network", "disk": "disks"}.get(one["kind"], one["name"])
            kinds.setdefault(kind, []).append(one)
    yield from (held("benchmark", kind, figure_range(own)) for kind, own in kinds.items())
    slow = slow_findings([one for one in results if not one["error"]])
    yield from (record("benchmark", "", WARNING, "slow", text, remedy=SLOW_REMEDY) for text in slow)
    if errors := [text for text in answer["benchmark"]["findings"] if text not in slow]:
        more = f" {len(errors) - 1} more could not be measured." if len(errors) > 1 else ""
        remedy = "Fix the other failures first; playbooks/benchmark.yml shows all."
        yield failed("benchmark", "", "not_measured", errors[0] + more, remedy)
    if plan.get("main_pool"):
        yield skipped("benchmark", "disks", "no_ceph", "Only Ceph's disks are measured.")
    elif plan["external"]:
        yield skipped("benchmark", "disks", "external_ceph", "They belong to the external Ceph cluster.")


def judge_disks(plan: Object, built: Mapping[str, Object], answers: Mapping[str, Object]) -> Iterator[Object]:
    """Yield a failure for each disk that was not made, and take it out of the plan."""
    of_pools = {pool_guest(plan, pool) for pool in plan["pools"]}
    for guest, disk in list(plan["disks"].items()):
        node = disk["node"]
        last = answers.get(node, {}) if built.get(node, {}).get("checksum") else built.get(node, {})
        if why := last["errors"][guest] if "errors" in last else complaint(last):
            plan["disks"] = {name: one for name, one in plan["disks"].items() if name != guest}
            check, subject = ("pool_guests", disk["pool"]) if guest in of_pools else ("guests", node)
            yield from_error(check, subject, f"{node} can't make a guest's disk in {disk['pool']}: {why}")


def judge_tidying(answers: Mapping[str, Object]) -> Iterator[Object]:
    """Yield a failure for each node that may still have files."""
    for node, answer in answers.items():
        if "tidy" not in answer:
            cause = f"Files or volumes may be left on {node}: {complaint(answer)}"
            yield from_error("cleanup", node, cause, "Run playbooks/selftest.yml -e only=cleanup when it answers.")


def is_due(step: str, plan: Object) -> bool:
    """Whether a step has something to do, after all that earlier ones have noted in the plan."""
    if step in ("begin", "cleanup"):
        return step == "cleanup" or bool(plan["parts"])
    needs = {"image": "room", "send_alert": "receivers", "await_alert": "alert", "forget": "backups"}
    if step in needs:
        return bool(plan.get(needs[step]))
    return bool(plan.get("imported") and plan["nodes"]) and {"drain": "failover"}.get(step, step) in plan["parts"]


def untried(plan: Object, results: list[Object], *, check_mode: bool) -> Iterator[Object]:
    """Yield the checks of the plan that have no result: in check mode, all; otherwise, those behind a failure."""
    known = {one["check"] for one in results if not check_mode}
    for check in (check for part in plan["parts"] for check in PARTS[part] if check not in known):
        if check_mode:
            yield record(check, "", PLANNED, "check_mode", "Check mode tries nothing.")
        elif check == "networks" and not plan["networks"]:
            yield skipped(check, "", "no_networks", "There is no network for VMs.")
        else:
            yield skipped(check, "", "depends", "It depends on a check that has failed.")
