# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Figures that reports and benchmarks keep for their next runs: JSON in the omap of an object.

Private to the collection.
"""

from __future__ import annotations

import json
from collections.abc import Collection, Mapping

from ansible_collections.cairn.hci.plugins.module_utils.ceph.connection import (
    Cluster,
    librados,
    read_omap,
    write_omap,
)
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object, ResourceError


def read_figures(cluster: Cluster, pool: str, name: str) -> dict[str, Object]:
    """Return the entries of an object."""
    try:
        with cluster.ioctx(pool) as context:
            return {key: json.loads(text) for key, text in read_omap(context, name).items()}
    except librados().Error as error:
        raise ResourceError(f"The figures in {pool}/{name} can't be read ({error}); see 'ceph status'.") from error


def write_figures(
    cluster: Cluster, pool: str, name: str, put: Mapping[str, Object], drop: Collection[str] = ()
) -> None:
    """Write and remove entries in one operation."""
    rados = librados()
    try:
        with cluster.ioctx(pool) as context:
            write_omap(context, name, {key: json.dumps(one) for key, one in put.items()}, drop)
    except rados.Error as error:
        raise ResourceError(f"The figures can't be saved in {pool}/{name} ({error}); see 'ceph status'.") from error
