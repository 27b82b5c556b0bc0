"""On a node: make an XVA of the tiny guest and a patchy disk in this folder, then offer that VM as a pool does."""

from __future__ import annotations

import gzip
import hashlib
import json
import subprocess
from pathlib import Path

from tests.unit.plugins.module_utils.engines.image.pool import Host
from tests.unit.plugins.module_utils.engines.image.xvas import MIB, patchy, xva

# The guest writes behind this.
SYSTEM = 48 * MIB


def main():
    subprocess.run(["qemu-img", "convert", "tiny.img", "tiny.raw"], check=True)
    disks = [Path("tiny.raw").read_bytes(), patchy(0, 2, 3, 9, 16, size=16 * MIB + 4096)]
    with Host(Path(), disks, power_state="Running") as host:
        Path("old.xva").write_bytes(gzip.compress(xva(disks, pauses=(1, 2, 2, 8)), 1))
        # The VM of the pool is another one, and its first export breaks off.
        host.objects["Ref:2"][1]["MAC"], host.cuts = "ae:10:5c:00:00:08", [5 * MIB]
        sums = [[len(disk[:SYSTEM]), hashlib.sha256(disk[:SYSTEM]).hexdigest()] for disk in disks]
        facts = {"port": host.server_port, "fingerprint": host.fingerprint, "sums": sums}
        Path("facts").write_text(json.dumps(facts))
        host.ended.wait()


if __name__ == "__main__":
    main()
