"""The values of YAML as the API can say them. JSON has no dates, binary data, sets, NaN, or keys other than text."""

from __future__ import annotations

import math
from collections.abc import Mapping, Set
from typing import Any

from cairn.limits import NO_TEXT

# What stands for values that no text could replace. An edit keeps them where they are, and never writes these words.
BINARY, NOT_FINITE = "(binary data)", "(not a finite number)"


def for_json(value: Any) -> Any:
    """Return a value in the types of JSON."""
    if isinstance(value, Mapping):
        return {str(name): for_json(item) for name, item in value.items()}
    if isinstance(value, list | tuple | Set):
        return [for_json(item) for item in (sorted(value, key=str) if isinstance(value, Set) else value)]
    if isinstance(value, bytes) or (isinstance(value, float) and not math.isfinite(value)):
        return BINARY if isinstance(value, bytes) else NOT_FINITE
    if value is None or isinstance(value, int | float):
        return value
    return BINARY if NO_TEXT.search(str(value)) else str(value)  # Preflight has decoded binary data.
