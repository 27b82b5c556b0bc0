# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Make this cluster (primary) or the second one (secondary) the owner of VMs. It starts and stops none.

`lost` names a second cluster that is off: its VMs then start from their newest copy. With `discard`, a VM that the
other cluster has taken over loses what it wrote here since its last copy.
"""

from __future__ import annotations

from ...base.module import managing
from ...engines.ceph.connection import CONNECTION
from ...verbs.second_cluster.vm import COMMON, OPTIONS, MirroredVms

ENTRY = managing(MirroredVms, OPTIONS, CONNECTION | COMMON)
