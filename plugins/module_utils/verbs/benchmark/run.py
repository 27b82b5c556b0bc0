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

from ...base.resource import Object, ResourceError
from ...engines.pools.storage import Storage
from ...engines.store.opener import has_ceph
from ..snapshot.find import cluster_settings
from .network import Probes
from .storage import ceph_status, disk_subjects, measure_alone, pool_subject, unfit_reasons
from .verdict import Subject, compare_figures, next_normal, slow_findings, subject_labels

OBJECT = "cairn.benchmark"
# Seconds before each round. The later ones only repeat what looks slow, because a VM may have been busy.
PAUSES = (0, 3, 10)


def measure_subjects(
    subjects: Sequence[Subject], normal: Mapping[str, Object], factor: float, unfit: Callable[[], str]
) -> str:
    """Measure until `unfit` has a reason to stop; return that."""
    due = list(subjects)
    for pause in PAUSES:
        time.sleep(pause if due else 0)
        for subject in due:
            if reason := unfit():
                return reason
            try:
                subject.improve(subject.measure())
            except ResourceError as error:
                subject.error = str(error).rstrip(".")
        results = zip(subjects, compare_figures(subjects, normal, factor), strict=True)
        due = [one for one, result in results if result["slow"] or result["error"]]
        # Storage that has timed out gets no more work.
        due = [one for one in due if not one.error or one.about["kind"] == "path"]
    return ""


class Benchmark:
    """One run."""

    def __init__(self, storage: Storage, probes: Probes, params: Object) -> None:
        """Find what to measure. Raise ResourceError if that should not be done now."""
        self.storage, self.params = storage, params
        self.notes = list(probes.gaps())
        # Whether the figures are fit to be remembered as normal.
        self.calm = True
        if reason := self.unfit():
            raise ResourceError(f"Ceph is in no state for a benchmark ({reason}); run it when that is over.")
        self.pool = params["pool"] or cluster_settings(storage.cluster.pool_names() if has_ceph() else ())[0]
        self.subjects = list(probes.subjects())
        if params["storage"] and not has_ceph():
            raise ResourceError("storage: only Ceph can be measured, and this cluster has none; set it to false.")
        if params["storage"]:
            self.subjects += disk_subjects(storage.cluster, params["nodes"]) if params["nodes"] else ()
            self.subjects.append(pool_subject(storage.cluster, self.pool))
        if not self.subjects:
            raise ResourceError("There is nothing to measure: a network needs two nodes that answer.")
        labels, words = (
            {one.key: subject_labels(one.about) for one in self.subjects},
            set(map(str.strip, params["accept"])),
        )
        if unknown := sorted(words.difference(*labels.values())):
            raise ResourceError(f"accept: {unknown[0]} is not measured; name OSDs (osd.3), nodes, networks, or pool.")
        self.accepted = {key for key, own in labels.items() if own & words}

    def unfit(self) -> str:
        """Return the reason to stop, if there is one."""
        if not has_ceph():
            return ""
        try:
            status = ceph_status(self.storage.cluster)
        except ResourceError as error:
            self.calm = False
            return str(error)
        self.calm &= not (unfit_reasons(status) or status["pgmap"].get("misplaced_objects"))
        return unfit_reasons(status, storage=self.params["storage"])

    def results(self, normal: Mapping[str, Object]) -> list[Object]:
        """Compare what has been measured."""
        return list(compare_figures(self.subjects, normal, self.params["factor"]))

    def remember(self, normal: Mapping[str, Object]) -> dict[str, Object]:
        """Save what is normal from now on, and return the entries that have changed."""
        if not self.calm:
            self.notes.append("Ceph was unwell or moving data, so these figures may be low, and were not saved.")
            return {}
        news = {}
        for subject, result in zip(self.subjects, self.results(normal), strict=True):
            known = normal.get(subject.key, {})
            if (entry := next_normal(known, result, accept=subject.key in self.accepted)) != known:
                news[subject.key] = entry
        try:
            if news:
                self.storage.store(self.pool).write(OBJECT, news)
        except ResourceError as error:
            self.notes.append(str(error))
            return {}
        return news

    def outcome(self, check_mode: bool) -> Object:
        """Measure, and return the result of the module."""
        saved = self.storage.store(self.pool).read(OBJECT)
        normal = {key: known for key, known in saved.items() if key not in self.accepted}
        stopped = "" if check_mode else measure_subjects(self.subjects, normal, self.params["factor"], self.unfit)
        news = {} if check_mode else self.remember(normal)
        accepted = {key: news[key] for key in self.accepted & news.keys()}
        self.notes += [f"The {one.about['name']} is accepted as it is." for one in self.subjects if one.key in accepted]
        results = self.results(saved | accepted)
        findings = slow_findings(results) + ([f"The benchmark has stopped early: {stopped}."] if stopped else [])
        return {"changed": bool(news), "benchmark": {"results": results, "findings": findings, "notes": self.notes}}


def run_benchmark(params: Object, check_mode: bool) -> Object:
    """Return the result of the module."""
    with closing(Probes(params["probes"], params["token"] or "")) as probes:
        if not check_mode:
            # First, so that they end whatever goes wrong.
            probes.open()
            # The module of an interrupted run may still be measuring.
            measure_alone(params["timeout"])
        if not params["factor"] > 1:
            raise ResourceError(f"factor is {params['factor']:g}, but must be more than 1.")
        with Storage(params) as storage:
            return Benchmark(storage, probes, params).outcome(check_mode)
