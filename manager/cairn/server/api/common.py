"""Parameters and answers that several addresses have."""

from __future__ import annotations

from typing import Annotated, Any

from fastapi import Path, Query

NodeName = Annotated[str, Path(examples=["node1"])]
VmName = Annotated[str, Path(examples=["web1"])]
Limit = Annotated[int, Query(ge=1, le=1000, description="How many at most")]


def media(kind: str, description: str) -> dict[int | str, dict[str, Any]]:
    """Describe an answer that isn't JSON. Its errors are."""
    return {200: {"content": {kind: {"schema": {"type": "string"}}}, "description": description}}
