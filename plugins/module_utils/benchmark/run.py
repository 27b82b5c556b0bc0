# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The benchmark of a cluster in use: one path or disk at a time, and only while Ceph is fit for it.

Private to the collection.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import closing

from ansible_collections.cairn.hci.plugins.module_utils.benchmark.network import Probes
from ansible_collections.cairn.hci.plugins.module_utils.benchmark.storage import (
    disk_subjects,
    pool_subject,
    refuse_unfit,
)
from ansible_collections.cairn.hci.plugins.module_utils.benchmark.verdict import (
    Subject,
    compare_figures,
    next_normal,
    slow_findings,
)
from ansible_collections.cairn.hci.plugins.module_utils.ceph.connection import Cluster
from ansible_collections.cairn.hci.plugins.module_utils.ceph.figures import read_figures, write_figures
from ansible_collections.cairn.hci.plugins.module_utils.ceph.report import Lock
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object, ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.snapshot.find import cluster_settings

OBJECT = "cairn.benchmark"
LOCK = "/run/lock/cairn.benchmark"
# Seconds before each round. The later ones only repeat what looks slow, because a VM may have been busy.
PAUSES = (0, 3, 10)


def measure_subjects(
    subjects: Sequence[Subject], normal: Mapping[str, Object], factor: float, guard: Callable[[], None]
) -> list[Object]:
    """Return the result of each subject. `guard` can end the benchmark before each measurement."""
    due = subjects
    for pause in PAUSES:
        time.sleep(pause if due else 0)
        for subject in due:
            guard()
            try:
                subject.improve(subject.measure())
            except ResourceError as error:
                subject.error = str(error).rstrip(".")
        results = list(compare_figures(subjects, normal, factor))
        # A disk that has timed out gets no more work.
        due = [one for one, result in zip(subjects, results, strict=True) if result["slow"] and not one.error]
    return results


def benchmark_cluster(cluster: Cluster, probes: Probes, params: Object, check_mode: bool) -> Object:
    """Measure, compare, and remember what is normal."""

    def guard() -> None:
        refuse_unfit(cluster.command({"prefix": "status"}))

    guard()
    pool = params["pool"] or cluster_settings(cluster.rados.list_pools())[0]
    subjects = list(probes.subjects())
    if params["storage"]:
        subjects += disk_subjects(cluster, params["nodes"]) if params["nodes"] else ()
        subjects.append(pool_subject(cluster, pool))
    if not subjects:
        raise ResourceError("There is nothing to measure: a network needs two nodes that answer.")
    normal = read_figures(cluster, pool, OBJECT)
    if check_mode:
        return {"changed": False, "benchmark": {"results": list(compare_figures(subjects, {}, 1)), "findings": []}}
    results = measure_subjects(subjects, normal, params["factor"], guard)
    news = {}
    for subject, result in zip(subjects, results, strict=True):
        known = normal.get(subject.key, {})
        if (entry := next_normal(known, result, accept=params["accept"])) != known:
            news[subject.key] = entry
    if params["accept"]:
        results = list(compare_figures(subjects, normal | news, params["factor"]))
    findings = slow_findings(results)
    try:
        if news:
            write_figures(cluster, pool, OBJECT, news)
    except ResourceError as error:
        findings.append(str(error))
    return {"changed": bool(news), "benchmark": {"results": results, "findings": findings}}


def run_benchmark(params: Object, check_mode: bool) -> Object:
    """Return the result of the module."""
    with closing(Probes(params["probes"], params["token"] or "")) as probes:
        if not check_mode:
            # First, so that they end whatever goes wrong.
            probes.open()
            # The module of an interrupted run may still be measuring.
            Lock(params["timeout"], LOCK).take()
        if not params["factor"] > 1:
            raise ResourceError(f"factor is {params['factor']:g}, but must be more than 1.")
        with Cluster(params) as cluster:
            return benchmark_cluster(cluster, probes, params, check_mode)
