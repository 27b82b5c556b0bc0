# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The verbs that are one call on one node, by name. For the others, the manager runs their playbooks.

Private to the collection. It runs on the nodes without Ansible.
"""

from __future__ import annotations

from typing import Any

from . import former_backups, migrations, power, snapshots, templates, volumes
from .verb import Verb

FILES = (power, migrations, snapshots, templates, volumes, former_backups)
VERBS: dict[str, Verb[Any]] = {one.name: one for file in FILES for one in vars(file).values() if isinstance(one, Verb)}
