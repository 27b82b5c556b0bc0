# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Give a node the `secret` of etcd_authority, and issue its certificate. Its key never leaves the node."""

from __future__ import annotations

from ...base.module import managing
from ...engines.store.etcd_authority import CERTIFICATE_COMMON, CERTIFICATE_OPTIONS, EtcdCertificate

ENTRY = managing(EtcdCertificate, CERTIFICATE_OPTIONS, CERTIFICATE_COMMON)
