"""The audit log: who did what, from where, and how it ended."""

from __future__ import annotations

from cairn.server.audit.log import AuditLog
from cairn.server.audit.trail import Trail, trail

__all__ = ["AuditLog", "Trail", "trail"]
