# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Move a VM to another cluster: run vm/send.yml and vm/receive.yml in turns, each with the other's ticket."""

from __future__ import annotations

import json
import tempfile
from pathlib import Path

from ansible import context
from ansible.module_utils.parsing.convert_bool import boolean

from ..module_utils.base.resource import Object, ResourceError
from ..plugin_utils.bootstrap.dialog import UNCHANGED, Dialog
from ..plugin_utils.runs.playbooks import play
from ..plugin_utils.verbs.courier import Courier
from ..plugin_utils.verbs.vms import NAME

# The options of this run that the others get, too.
SHARED = {
    "vault_password_files": "--vault-password-file",
    "vault_ids": "--vault-id",
    "remote_user": "--user",
    "private_key_file": "--private-key",
}


def shared_options() -> list[str]:
    """Return them as words."""
    found = ["--become"] if context.CLIARGS.get("become") else []
    for name, option in SHARED.items():
        value = context.CLIARGS.get(name) or ()
        found += [f"{option}={one}" for one in ([value] if isinstance(value, str) else value)]
    return found


class ActionModule(Dialog):
    """Each cluster has a run of its own, with its own inventory, lock and rights."""

    # `to` is the other cluster's inventory. `answers` are the variables of receive.yml.
    _VALID_ARGS = frozenset(("vm", "to", "answers", "cancel"))

    def hold(self, options: Object) -> Object:
        """Raise ResourceError unless the VM ends where it should."""
        vm, to = str(options["vm"] or ""), Path(str(options["to"] or "")).expanduser()
        own = list(self.variables["ansible_inventory_sources"])
        if not (NAME.fullmatch(vm) and options["to"] and to.exists()) or str(to.resolve()) in own:
            example = "-e vm=web1 -e to=inventories/west/hosts"
            raise ResourceError(f"Pass the VM and the inventory of the other cluster, such as {example}. {UNCHANGED}")

        def run(playbook: str, answers: Object) -> Object | None:
            with tempfile.TemporaryDirectory() as folder:
                result, given = Path(folder, "result.json"), Path(folder, "answers.json")
                given.write_text(json.dumps(answers | {"json_file": str(result)}), encoding="utf-8")
                words = [f"--inventory={one}" for one in (own if playbook == "send" else [to])]
                words += [*shared_options(), "-e", f"@{given}", *["--check"] * self._task.check_mode]
                # Without a host that answers, Ansible may call a run a success.
                done = play(f"vm/{playbook}", *words) and result.exists()
                return dict(json.loads(result.read_bytes())) if done else None

        answers = {name: value for name, value in (options["answers"] or {}).items() if value}
        said = Courier(vm, answers, run).carry(cancel=boolean(options["cancel"] or False), check=self._task.check_mode)
        return {"changed": True, "msg": said}
