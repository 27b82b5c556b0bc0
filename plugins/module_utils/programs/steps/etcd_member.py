# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Make this node a member of etcd, one node at a time and after etcd_certificate; or remove members.

With `found`, a node without data begins an empty store: only set it if no other node has any. A change of the members
may take twelve times the `timeout`.
"""

from __future__ import annotations

from ...base.module import managing
from ...engines.store.etcd_member import COMMON, OPTIONS, EtcdMember

ENTRY = managing(EtcdMember, OPTIONS, COMMON)
