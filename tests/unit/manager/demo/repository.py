"""What a simulated node does for a command. The real guest_files.py answers, from files that are only in memory."""

from __future__ import annotations

import io
import json
import os
import runpy
import shlex
import stat
import sys
import tarfile
from pathlib import Path

PROGRAM = Path(__file__).parents[4] / "plugins/module_utils/verbs/restore/guest_files.py"
MIB = 1 << 20
# A number stands for so many MiB. The guest's disk is damaged in the middle of damaged.db.
FILES = {
    "/etc/hostname": b"{vm}\n",
    "/etc/nginx/nginx.conf": b"worker_processes auto;\n",
    '/srv/<b>Büro & "Co" {{ 1 }}.txt': b"Rechnung\n",
    "/srv/damaged.db": 3,
    "/srv/large.img": 96,
}
FORMER = {"old1": ["0ddba110", "0ddba111"], "test7": ["7e570001"]}


class Handle:
    """As much of libguestfs as is used."""

    def __init__(self, vm):
        self.vm, self.files = vm, {}

    def list_devices(self):
        return ["/dev/sda"]

    def list_partitions(self):
        return ["/dev/sda1", "/dev/sda2"]

    def list_md_devices(self):
        return []

    def lvs(self):
        return ["/dev/vg/root", "/dev/vg/swap", "/dev/vg/safe"]

    def vfs_type(self, device):
        kinds = {"sda1": "vfat", "sda2": "LVM2_member", "root": "ext4", "swap": "swap", "safe": "crypto_LUKS"}
        return kinds.get(device.rpartition("/")[2], "")

    def blockdev_getsize64(self, device):
        return (512 if device == "/dev/sda1" else 20480) * MIB

    def umount_all(self):
        self.files = {}

    def mount_options(self, _options, device, _place):
        own = {path: one if isinstance(one, int) else one.replace(b"{vm}", self.vm) for path, one in FILES.items()}
        self.files = own if device == "/dev/vg/root" else {}

    def below(self, folder):
        start = folder.rstrip("/") + "/"
        return [path.removeprefix(start) for path in self.files if path.startswith(start)]

    def is_dir(self, path, **_options):
        return path == "/" or bool(self.below(path))

    def is_file(self, path, **_options):
        return path in self.files

    def statns(self, path):
        content, mode = self.files.get(path, b""), stat.S_IFREG if path in self.files else stat.S_IFDIR
        size = content * MIB if isinstance(content, int) else len(content)
        return {"st_mode": mode, "st_size": size, "st_mtime_sec": 1790000000}

    def lstatnslist(self, folder, names):
        return [self.statns(os.path.join(folder, name)) for name in names]

    def ls0(self, folder, file):
        Path(file).write_text("".join({path.partition("/")[0] + "\0" for path in self.below(folder)}), "utf-8")

    def download(self, path, file):
        content = self.files[path]
        with open(file, "wb") as out:
            out.writelines([content] if isinstance(content, bytes) else [bytes(MIB)] * (content - 1))
            if "damaged" in path:
                raise RuntimeError("download: Input/output error")
            out.write(b"" if isinstance(content, bytes) else bytes(MIB))

    def tar_out(self, folder, file):
        with open(file, "wb") as out, tarfile.open(fileobj=out, mode="w|") as archive:
            for name in self.below(folder):
                if isinstance(content := self.files[os.path.join(folder, name)], int):
                    raise RuntimeError("tar_out: Input/output error")
                entry = tarfile.TarInfo(f"./{name}")
                entry.size = len(content)
                archive.addfile(entry, io.BytesIO(content))


def main(deleted, command):
    words = shlex.split(command)
    if words[1] == "browse":
        real = runpy.run_path(str(PROGRAM))
        real["serve"](real["Guest"](Handle(words[2].encode()), ["disk0"]), sys.stdin.buffer, sys.stdout.buffer)
    elif words[1] == "forget":
        vms = []
        for name, ids in FORMER.items():
            own = [{"id": one, "at": f"2026-03-1{one[-1]}T02:04:00Z", "size": 8 << 30} for one in ids]
            if left := [one for one in own if one["id"] not in deleted]:
                vms.append({"name": name, "backups": left})
        print(json.dumps({"vms": vms}))
    else:  # The node's folders are those of this machine.
        os.execvp(words[0], words)


if __name__ == "__main__":
    main(*sys.argv[1:])
