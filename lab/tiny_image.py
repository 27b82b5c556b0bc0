"""Build the tiny guest for the lab's VMs, with the module that the self-test uses."""

from __future__ import annotations

import hashlib
import json
import tempfile
from pathlib import Path

import host
from guest_image import RELEASE

NAME = "guest-tiny.img"
SCRIPTS = host.REPOSITORY / "roles/selftest/files/guest"
BUILDER = host.REPOSITORY / "plugins/module_utils/engines/tiny"
TOOLS = {"mkfs.ext4": "e2fsprogs", "qemu-img": "qemu-utils"}


def ensure() -> Path:
    """Return the image in the cache; build it first if this machine has none of its recipe."""
    scripts = {path.name: path.read_text() for path in sorted(SCRIPTS.iterdir())}
    recipe = json.dumps([RELEASE, scripts, *(path.read_text() for path in sorted(BUILDER.glob("*.py")))])
    cached = host.CACHE / "guest" / f"tiny-{hashlib.sha256(recipe.encode()).hexdigest()[:12]}.qcow2"
    with host.locked(host.CACHE / "tiny.lock"):
        if not cached.exists():
            host.require(commands=TOOLS)
            host.say(f"building {NAME} (once per machine)")
            _run_module({"path": str(cached), "scripts": scripts})
    return cached


def _run_module(options: dict[str, object]) -> None:
    """Run the step with Ansible's own Python, which has pycdlib, and with the sources of the guests' release."""
    with tempfile.TemporaryDirectory() as name:
        sources, settings, playbook = (Path(name, file) for file in ("sources.list", "apt.conf", "build.yml"))
        sources.write_text("".join(f"{line}\n" for line in host.apt_sources(RELEASE)))
        settings.write_text(f'Dir::Etc::sourcelist "{sources}";\nDir::Etc::sourceparts "/dev/null";\n')
        # Without the tag, Ansible would look for templates in the scripts.
        task = f"cairn.hci.step: !unsafe {json.dumps({'tiny_guest': options})}"
        playbook.write_text(f"- hosts: localhost\n  gather_facts: false\n  tasks:\n    - {task}\n")
        environment = (f"APT_CONFIG={settings}", f"ANSIBLE_COLLECTIONS_PATH={host.REPOSITORY / 'collections'}")
        host.run("env", *environment, host.ansible("ansible-playbook"), "-i", ",", playbook, stdin="")
