"""How to run a playbook: what ansible-runner is told, and what ansible-playbook finds in its environment."""

from __future__ import annotations

import json
import os
import shlex
import sys
import time
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from cairn.server.runs.folder import Folder
from cairn.server.runs.foreseen import Foreseen
from cairn.server.settings import Settings

HERE = Path(__file__).parent


def sources(settings: Settings, checkout: Path) -> list[str]:
    """Return the inventory of a run."""
    return [str(source) for source in (checkout / settings.inventory, settings.connection) if source]


def environment(settings: Settings) -> dict[str, str]:
    """Return the settings of Ansible that aren't in `ansible.cfg`."""
    return {
        "ANSIBLE_CALLBACK_PLUGINS": str(HERE / "callbacks"),
        "ANSIBLE_COLLECTIONS_PATH": str(settings.collections),
        "ANSIBLE_CONFIG": str(HERE / "ansible.cfg"),
        # Otherwise, ansible-runner turns it off.
        "ANSIBLE_HOST_KEY_CHECKING": "True",
        "ANSIBLE_NOCOLOR": "1",
        "ANSIBLE_STDOUT_CALLBACK": "cairn.hci.brief",
        **({"ANSIBLE_VAULT_PASSWORD_FILE": str(settings.vault)} if settings.vault.exists() else {}),
        "PATH": f"{Path(sys.executable).parent}:{os.environ.get('PATH', os.defpath)}",
    }


def order(settings: Settings, folder: Folder, playbook: str, checkout: Path, options: Sequence[str]) -> dict[str, Any]:
    """Return the arguments of `ansible_runner.run`. The run leaves the VMs alone that tasks change from now on."""
    own = {"CAIRN_STOP": str(folder.stop), "CAIRN_PAGE": str(folder.page), "CAIRN_AS_OF": str(time.time())}
    return {
        "private_data_dir": str(folder.path),
        "artifact_dir": str(folder.path),
        "ident": folder.OUTPUT,
        "project_dir": str(settings.collection),
        # Relative, because the cluster's lock names it.
        "playbook": f"playbooks/{playbook}",
        "inventory": sources(settings, checkout),
        "cmdline": shlex.join(["--diff", *options]),
        "envvars": environment(settings) | own,
    }


def rehearsal(foreseen: Foreseen, options: Sequence[str]) -> dict[str, Any]:
    """Return what to add to an order, so that its playbook only runs if it would do no more than was predicted."""
    cmdline = shlex.join(["--diff", "--check", *options])
    return {"rehearsal": {"cmdline": cmdline, "foreseen": foreseen.model_dump(mode="json")}}


def as_yaml(variables: dict[str, Any]) -> str:
    """Return extra variables in which Ansible finds no templates: an answer must not run code on the manager."""

    def unsafe(value: Any) -> str:
        if isinstance(value, str):
            return f"!unsafe {json.dumps(value, ensure_ascii=False)}"
        if isinstance(value, list):
            return f"[{', '.join(map(unsafe, value))}]"
        return json.dumps(value)

    return "---\n" + "".join(f"{name}: {unsafe(value)}\n" for name, value in variables.items())
