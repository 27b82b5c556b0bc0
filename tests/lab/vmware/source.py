"""On a node: be a vCenter with 20 small VMs, a large one, and Debian if that is in this folder."""

from __future__ import annotations

import hashlib
import json
import os
import subprocess
import time
from pathlib import Path

from tests.vcenter.stand_in import Vcenter, old_vm

MIB = 1 << 20
# The tiny guest writes behind this.
SYSTEM = 48 * MIB
LARGE = 512 * MIB


def filled(name, size, hole=0):
    """Return a disk from which nothing boots."""
    with (file := Path(name).resolve()).open("wb") as opened:
        opened.seek(512 + hole)
        while opened.tell() < size:
            opened.write(os.urandom(min(MIB, size - opened.tell())))
    return file


def raw(name):
    subprocess.run(["qemu-img", "convert", f"{name}.img", f"{name}.raw"], check=True)
    return Path(f"{name}.raw").resolve()


def digest(file, most):
    with file.open("rb") as opened:
        data = opened.read(most)
    return len(data), hashlib.sha256(data).hexdigest()


def main():
    disks = {
        f"old{at:02}": [filled(f"{at}-{one}", 5 * MIB + 512 * at) for one in range(1 + at % 2)] for at in range(1, 20)
    }
    disks["tiny"] = [raw("tiny"), filled("thin", 64 * MIB, 60 * MIB)]
    vms = [old_vm(name, *own, number=at, folder="Batch") for at, (name, own) in enumerate(disks.items(), 1)]
    vms[0]["autostart"] = True
    for vm in vms:
        vm["name"] = vm["name"].title()
    disks["large"] = [filled("large", LARGE)]
    vms += [
        old_vm("large", *disks["large"], number=21, off=True),
        old_vm("saved", *disks["old01"], number=22, snapshot=True),
    ]
    vms += [old_vm("debian", raw("debian"), number=23, memory=384)] if Path("debian.img").exists() else []
    sums = {
        f"{name}.disk{at}": digest(file, SYSTEM if file.name == "tiny.raw" else LARGE)
        for name, own in disks.items()
        for at, file in enumerate(own)
    }
    with Vcenter(*vms) as server, Path("sent").open("w", buffering=1) as sent:
        facts = {"source": server.source, "port": server.port, "fingerprint": server.fingerprint, "sums": sums}
        Path("facts").write_text(json.dumps(facts))
        while True:
            print(time.monotonic(), server(calls=[])["bytes"], file=sent)
            time.sleep(0.5)


if __name__ == "__main__":
    main()
