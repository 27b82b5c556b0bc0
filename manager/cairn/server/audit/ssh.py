"""The lines of those who come by SSH: `python -m cairn.server.audit.ssh [REFUSAL]` records a login for git."""

from __future__ import annotations

import os
import sys

from cairn.models import AuditKind, AuditResult
from cairn.server.audit.log import AuditLog
from cairn.server.settings import Settings, load


def record(settings: Settings, kind: AuditKind, what: str, refusal: str = "", commit: str = "") -> None:
    """Add an entry for the user whom git.sh has named."""
    who, address = os.environ.get("GIT_COMMITTER_NAME", ""), os.environ.get("SSH_CONNECTION", "").partition(" ")[0]
    result = AuditResult.REFUSED if refusal else AuditResult.DONE
    AuditLog(settings).record(kind, who, what, result, address=address, reason=refusal, id=commit[:12])


def main() -> None:
    """Record a login. Of its command, only git's own words are kept."""
    command = os.environ.get("SSH_ORIGINAL_COMMAND", "").partition(" ")[0]
    what = {"git-upload-pack": "clone or pull", "git-receive-pack": "push"}.get(command, "another command")
    record(load(), AuditKind.LOGIN, f"SSH: {what}", *sys.argv[1:2])


if __name__ == "__main__":
    main()
