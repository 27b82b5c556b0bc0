# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Give a node of a cluster without Ceph its images, as files that never change."""

from __future__ import annotations

from ...base.module import managing
from ...base.resource import Object
from ...cluster.volumes.base_images import NodeImages
from ...engines.image.format import FORMATS

OPTIONS: Object = {
    "name": {"type": "str", "required": True},
    "source": {"type": "str"},
    "checksum": {"type": "str"},
    "format": {"type": "str", "choices": ["auto", *FORMATS], "default": "auto"},
    # Those that may have an image without a source, in the order in which they are asked.
    "nodes": {"type": "list", "elements": "str", "default": []},
}
COMMON = {"tmp_dir": {"type": "path", "default": "/var/tmp"}, "import_timeout": {"type": "int", "default": 3600}}
ENTRY = managing(NodeImages, OPTIONS, COMMON)
