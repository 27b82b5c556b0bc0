"""What the tests on a lab and the benchmarks share. Importing it makes the lab and the collection importable."""

from __future__ import annotations

import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
sys.path += [str(ROOT / "lab"), str(ROOT / "collections")]
