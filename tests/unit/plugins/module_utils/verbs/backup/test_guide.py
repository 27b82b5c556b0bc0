"""The text in a backup restores its disks with nothing but a shell."""

from __future__ import annotations

import re
import subprocess
from pathlib import Path

from ansible_collections.cairn.hci.plugins.module_utils.engines.pools import chunks
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup.guide import restore_text

MANIFEST = {"vm": "web1", "at": "now", "snapshot": "backup-1", "disks": []}


def test_the_lines_in_the_text_join_the_disks(tmp_path: Path) -> None:
    size = 257 * chunks.CHUNK + 700
    zeros = bytes(chunks.CHUNK)
    written = {0: b"first" + zeros[5:], 256: b"in the second folder" + zeros[20:], 257: b"last" + zeros[4:700]}
    for chunk, data in written.items():
        file = tmp_path / "disk0" / chunks.chunk_path(chunk)
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_bytes(data)
    # The second disk was never written, so it has no files.
    disks = [{"folder": name, "size": size, "image": f"vms/web1.{name}"} for name in ("disk0", "disk1")]
    manifest = MANIFEST | {"disks": disks}
    text = restore_text(manifest, "rest:https://user:secret@host/")
    assert "secret" not in text
    lines = [line[4:] for line in text.splitlines() if line.startswith("    ") and ".raw:" not in line]
    # Exactly this backup: a later one may have other disks, and the wrong date.
    restic = 'restic() { test "$*" = "restore latest --host web1 --tag snapshot=backup-1 --target ."; }\n'
    script = restic + "set -e\n" + "\n".join(lines)
    assert len(lines) <= 12
    assert re.search(r"^join disk0", script, re.MULTILINE)
    subprocess.run(["sh", "-c", script], cwd=tmp_path, check=True)
    with open(tmp_path / "disk0.raw", "rb") as disk:
        assert [chunk for chunk in range(258) if disk.read(chunks.CHUNK) != written.get(chunk, zeros)] == []
    assert (tmp_path / "disk1.raw").stat().st_size == size


def test_restic_itself_has_no_nfs() -> None:
    text = restore_text(MANIFEST, "nfs:nas:/backup")
    assert "mount -t nfs 'nas:/backup' /mnt && export RESTIC_REPOSITORY='/mnt'" in text
