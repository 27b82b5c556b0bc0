"""The repository's hook `post-receive`: what git has accepted goes into the audit log."""

from __future__ import annotations

import sys
from pathlib import Path

from cairn.models import AuditKind
from cairn.server.audit import ssh
from cairn.server.settings import load


def main() -> None:
    """Record each line "old new reference". The only argument is another file with the settings, if there is one."""
    settings = load(*map(Path, sys.argv[1:]))
    for old, new, name in map(str.split, sys.stdin):
        ssh.record(settings, AuditKind.CHANGE, f"Push to {name}: {old[:12]} → {new[:12]}", commit=new)


if __name__ == "__main__":
    main()
