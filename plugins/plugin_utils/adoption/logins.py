# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How Ansible reaches a host, for an inventory that we write.

Private to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

from ansible import context

from ...module_utils.base.resource import Object
from ..read.host_variables import HostVariables, plain

_LOGIN = re.compile(r"ansible_(host|port|user|password|private_key\w*|connection|python_interpreter|become\w*|ssh_\w+)")
SECRET = re.compile(r"ansible_(\w*_)?(pass|password|passphrase|private_key)")
_OPTIONS = {
    "remote_user": "ansible_user",
    "private_key_file": "ansible_ssh_private_key_file",
    "ssh_common_args": "ansible_ssh_common_args",
    "ssh_extra_args": "ansible_ssh_extra_args",
}
_OLD = {f"ansible_ssh_{name}": f"ansible_{name}" for name in ("host", "port", "user")}


def login_of(hostvars: Mapping[str, Any], host: str) -> Object:
    """The variables of a host's login, with the options of this run's command line."""
    own = HostVariables(hostvars, host)
    given = {variable: context.CLIARGS.get(option) for option, variable in _OPTIONS.items()}
    written = {_OLD.get(name, name): plain(own.value(name)) for name in own.written if _LOGIN.fullmatch(name)}
    written = {name: value for name, value in written.items() if value is not None}
    found = {"ansible_host": host} | {name: value for name, value in given.items() if value} | written
    return {str(name): value for name, value in found.items()}
