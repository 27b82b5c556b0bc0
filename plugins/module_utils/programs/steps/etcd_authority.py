# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Create, renew or replace the certificate authority of etcd, on the node with the newest copy.

The result has the private key, so the task needs no_log. To `replace` it, all nodes get their files after each of
announce (the new one is trusted, too), sign (it signs) and finish (the old one is no longer trusted).
"""

from __future__ import annotations

from ...base.module import managing
from ...engines.store.etcd_authority import AUTHORITY_OPTIONS, EtcdAuthority

ENTRY = managing(EtcdAuthority, AUTHORITY_OPTIONS)
