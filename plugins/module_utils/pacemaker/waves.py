# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Hands many new VMs to Pacemaker in waves.

Pacemaker probes each new resource on each node. Its daemons accept no connection while changes of the CIB are waiting
(G_PRIORITY_HIGH in its lib/cib/cib_native.c), and one that accepts none for 40 s is killed.

Private to the collection.
"""

from __future__ import annotations

import time
from xml.etree.ElementTree import Element

from ansible_collections.cairn.hci.plugins.module_utils.command import wait
from ansible_collections.cairn.hci.plugins.module_utils.pacemaker import cli
from ansible_collections.cairn.hci.plugins.module_utils.pacemaker.cib import merge
from ansible_collections.cairn.hci.plugins.module_utils.resource import ResourceError

PROBES_PER_WAVE = 400
# After this long, Pacemaker is busy with something else, such as a guest that shuts down.
WAVE_SECONDS = 180.0
PAUSE_SECONDS = 1.0


def introduce(stopped: list[Element], nodes: int) -> None:
    """Add resources that should be stopped, and wait for their probes; unless they are few enough to add at once."""
    size = max(PROBES_PER_WAVE // nodes, 1)
    for first in range(0, len(stopped), size) if len(stopped) > size else ():
        cib = cli.configuration()
        cli.patch(cib, merge(cib, [("resources", one) for one in stopped[first : first + size]], ()))
        time.sleep(PAUSE_SECONDS)
        wait(_is_idle, WAVE_SECONDS, pause=PAUSE_SECONDS)


def _is_idle() -> bool:
    """Whether Pacemaker answers, and has nothing to do."""
    try:
        return cli.is_idle(cli.monitor())
    except ResourceError:
        return False
