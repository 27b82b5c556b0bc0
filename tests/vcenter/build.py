"""Builds the vCenter of the tests in build/vcenter, with Debian 13's Go and govmomi. Nothing is installed."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

from tests.console.packages import unpack

PACKAGES = ("golang-1.24-go", "golang-1.24-src", "golang-github-vmware-govmomi-dev", "golang-github-google-uuid-dev")


def main(program: Path) -> None:
    """Build a program that needs no library, so that it also runs on a node."""
    folder, source = program.parent, Path(__file__).with_name("main.go")
    if not (go := folder / "usr/lib/go-1.24/bin/go").exists():
        unpack(folder, PACKAGES)
    places = {"GOROOT": go.parents[1], "GOPATH": folder / "usr/share/gocode", "GOCACHE": folder / "cache"}
    settings = {"GO111MODULE": "off", "CGO_ENABLED": "0", "GOTOOLCHAIN": "local", "GOFLAGS": "-buildvcs=false"}
    subprocess.run([go, "build", "-ldflags=-s", "-o", program, source], env=os.environ | places | settings, check=True)


if __name__ == "__main__":
    main(Path(sys.argv[1]).resolve())
