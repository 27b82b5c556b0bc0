"""Build the tiny guest for the lab's VMs, with the module that the self-test uses."""

from __future__ import annotations

import hashlib
import json
import os
import tempfile
from pathlib import Path

import host

NAME = "guest-tiny.img"
SCRIPTS = host.REPOSITORY / "roles/selftest/files/guest"
BUILDER = host.REPOSITORY / "plugins/module_utils/tiny"
TOOLS = {"mkfs.ext4": "e2fsprogs", "qemu-img": "qemu-utils"}


def ensure() -> Path:
    """Return the image in the cache; build it first if this machine has none of its recipe."""
    scripts = {path.name: path.read_text() for path in sorted(SCRIPTS.iterdir())}
    recipe = json.dumps([scripts, *(path.read_text() for path in sorted(BUILDER.glob("*.py")))])
    cached = host.CACHE / "guest" / f"tiny-{hashlib.sha256(recipe.encode()).hexdigest()[:12]}.qcow2"
    with host.locked(host.CACHE / "tiny.lock"):
        if not cached.exists():
            host.require(commands=TOOLS)
            host.say(f"building {NAME} (once per machine)")
            _run_module({"path": str(cached), "scripts": scripts})
    return cached


def _run_module(options: dict[str, object]) -> None:
    """Run the module with Ansible's own Python, which has pycdlib."""
    os.environ["ANSIBLE_COLLECTIONS_PATH"] = str(host.REPOSITORY / "collections")
    with tempfile.NamedTemporaryFile("w", suffix=".yml") as playbook:
        # Without the tag, Ansible would look for templates in the scripts.
        task = f"cairn.hci.tiny_guest: !unsafe {json.dumps(options)}"
        playbook.write(f"- hosts: localhost\n  gather_facts: false\n  tasks:\n    - {task}\n")
        playbook.flush()
        host.run(host.ansible("ansible-playbook"), "-i", ",", playbook.name, stdin="")
