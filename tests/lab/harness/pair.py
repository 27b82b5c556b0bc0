"""A guest that writes the same numbered records to its two disks in turn, which shows if they are of one moment."""

from __future__ import annotations

from pathlib import Path

from tests.lab.harness.acks import lost
from tests.lab.harness.basics import expect, wait
from tests.lab.harness.life import BOOT_SECONDS
from tests.lab.harness.machines import Machines
from tests.lab.harness.witness import SIZE, Record

FILES = ("/data/pair", "/second/pair")
BOTH = " ".join(FILES)
# They last for at least a quarter of an hour.
RECORDS = 50_000
FEW = 20
MOUNT = "mkdir -p /data /second; grep -q ^/dev/vdb /proc/mounts || mount -t ext4 /dev/vdb /second"
# The writer is gone after a restart, so that the files stay as a snapshot had them.
START = f"""
set -e
grep -q ^/dev/vdb /proc/mounts || mke2fs -F /dev/vdb 65536 > /dev/null
{MOUNT}
rm -f {BOTH}
cat > /run/pair
trap "" HUP
exec < /dev/null > /dev/null 2>&1
while IFS= read -r record; do
    for file in {BOTH}; do echo "$record" >> $file; sync $file; done
    sleep 0.02
done < /run/pair &
"""


class Pair:
    """The two disks of a tiny or a Debian guest."""

    def __init__(self, inventory: Path, vm: str) -> None:
        """Find the guest in an inventory."""
        self.machines, self.vm = Machines(inventory), vm

    def written(self, least: int = 0) -> list[int]:
        """Wait until the guest answers, and has some records on each disk; return their numbers."""
        found: list[int] = []

        def behind() -> list[str]:
            sizes = self.machines.ask(self.vm, f"sudo sh -c '{MOUNT}; stat -c %s {BOTH}'").split()
            found[:] = [int(size) // SIZE for size in sizes]
            return [] if len(found) == len(FILES) and min(found) >= least else [f"{self.vm} has the records {found}"]

        wait(behind, BOOT_SECONDS)
        return found

    def start(self) -> int:
        """Let the guest write from now on; return how many records it has a little later."""
        self.machines.await_ssh(self.vm)
        records = "".join(Record(number, "0000cafe").pack().decode() for number in range(1, RECORDS + 1))
        self.machines.run(self.vm, f"sudo sh -c '{START}'", stdin=records)
        return min(self.written(FEW))

    def further(self) -> int:
        """Wait until the guest has written a few more records; return how many it has then."""
        return min(self.written(max(self.written()) + FEW))

    def expect_one_moment(self, least: int, most: int) -> None:
        """Check that both disks have all records up to the same moment, which is between two others."""
        first, second = self.written()
        expect(0 <= first - second <= 1, f"disk0 has {first} records, disk1 has {second}")
        expect(least <= first < most, f"{first} records, but the snapshot was taken between {least} and {most}")
        for file in FILES:
            data = self.machines.run(self.vm, f"sudo cat {file}").encode()
            expect(data and not lost([], data), f"{file} is unreadable or has corrupt records")
