"""Run a scenario of Molecule, and print pytest's summary last.

The scenario creates its own lab, which stays if a step fails. The nodes of INVENTORY's lab are switched off first,
because it needs their memory.
"""

from __future__ import annotations

import re
import subprocess
import sys
from pathlib import Path

from tests.lab.harness.basics import ROOT, lab_py

SUMMARY = re.compile(r"\d+ (passed|failed|error).* in [\d.]+s")


def main(inventory: str, scenario: str) -> int:
    """Run all steps of the scenario and return their exit code."""
    lab_py(Path(inventory), "kill", "all")
    summary = "the tests were not reached"
    command = ("make", "-C", str(ROOT), f"test-{scenario}")
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as run:
        for line in run.stdout or ():
            print(line, end="", flush=True)
            if found := SUMMARY.search(line):
                summary = found.group()
    print(summary)
    return run.returncode


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
