# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Give VMs the identities by which their backups and kept disks go. It never restarts a VM.

The state present keeps the identity, or takes that of the disks. With new, a VM gets another one each time, until it
has a disk. With absent, its disks keep the identity, and its name is free.
"""

from __future__ import annotations

from ...base.module import managing
from ...engines.store.opener import CONNECTION
from ...verbs.identities import COMMON, OPTIONS, Identities

ENTRY = managing(Identities, OPTIONS, CONNECTION | COMMON)
