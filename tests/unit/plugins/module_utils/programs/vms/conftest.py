"""The simulated clusters of cluster/ha."""

from __future__ import annotations

from ...cluster.ha.conftest import build, living

FIXTURES = (build, living)
