"""A guest like Windows: UEFI, Secure Boot, TPM, started from a CD, without cloud-init.

Its system tells on the console whether it finds what it wrote to the firmware's variables and to the TPM before.
"""

from __future__ import annotations

from pathlib import Path

from data_life import clear_console, live_through, shows
from nodes import Site, expect

NAME = "cd1"
CD = Path(__file__).with_name("remote") / "cd.sh"


def declare(site: Site) -> None:
    """Build the CD on a node, and declare a VM that starts from it."""
    node = next(iter(site.hosts))
    done = site.cluster.on(node, "bash -s", stdin=CD.read_bytes(), seconds=300)
    expect(done.returncode == 0, f"{node} can't build the CD: {done.stderr.decode()[-500:]}")
    path = site.path.with_name("cairn.iso")
    path.write_bytes(done.stdout)
    site.tree["lab"]["vars"]["vm_images"]["cairn-cd"] = {"path": str(path)}
    vm = {"vm_os": "windows", "vm_image": "", "vm_cdroms": ["cairn-cd"], "vm_disks": [{"size": "1GiB"}]}
    site.tree["vms"]["hosts"][NAME] = vm | {"vm_memory": "512MiB", "vm_shutdown_timeout": 5}


def guests(site: Site) -> str:
    """Start a VM like Windows from a CD: whatever happens to it, its variables and its TPM are still there."""
    declare(site)
    clear_console(site, NAME)
    site.succeed("site")
    shows(site, NAME, "secure boot 1, variable new, tpm new")
    return f"{live_through(site, NAME, 'secure boot 1, variable kept, tpm kept')}, with variables and TPM"


STEPS = {"guests": guests}
