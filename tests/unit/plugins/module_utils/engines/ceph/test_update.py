"""Which major release of Ceph an update leads to, according to the real apt and a repository of renumbered packages."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.engines.ceph.release import running_releases

from tests.unit.programs import ROOT

from ...files import apt_root
from .test_report import serve

# In a process of its own, because apt reads its configuration only once.
SCRIPT = """
import json, pathlib, sys
from ansible_collections.cairn.hci.plugins.module_utils.engines.ceph.release import releases_around_update
print(json.dumps(releases_around_update(pathlib.Path(sys.argv[1]))))
"""
DEBIANS = "18.2.7+ds-1+deb13u1"
PIN = "Package: ceph-*\nPin: version {}.*\nPin-Priority: 1001\n"


@pytest.mark.parametrize(
    ("offered", "pin", "updated"),
    [
        ({"ceph-mon": "18.2.8-1", "ceph-iscsi": "4.0-1"}, None, 18),
        ({"ceph-mon": "19.2.6-1trixie"}, None, 19),
        ({"ceph-mon": "18:20.2.4-1"}, None, 20),
        ({"ceph-mon": "19.2.6-1trixie"}, 18, 18),
        ({"ceph-mon": "17.2.9-1"}, 17, 17),
    ],
)
def test_what_apt_would_install(tmp_path: Path, offered: dict[str, str], pin: int | None, updated: int) -> None:
    pytest.importorskip("apt")
    config = apt_root(tmp_path, {"ceph-mon": DEBIANS, "ceph-iscsi": "3.6-2"}, offered)
    (tmp_path / "etc/apt/preferences").write_text(PIN.format(pin) if pin else "")
    environment = {**os.environ, "APT_CONFIG": str(config), "PYTHONPATH": str(ROOT / "collections")}
    subprocess.run(["apt-get", "update"], env=environment, check=True, capture_output=True)
    found = subprocess.run([sys.executable, "-c", SCRIPT, tmp_path], env=environment, check=True, capture_output=True)
    assert json.loads(found.stdout) == {"now": [18], "updated": [updated]}


def test_what_the_daemons_run(tmp_path: Path) -> None:
    sockets = tmp_path / "run/ceph"
    sockets.mkdir(parents=True)
    serve(sockets / "ceph-mon.a.asok", {"version": "19.2.6", "release": "squid"})
    serve(sockets / "ceph-osd.0.asok", {"version": "18.2.7", "release": "reef"})
    (sockets / "ceph-osd.1.asok").touch()  # It has died.
    assert running_releases(tmp_path) == {18, 19}
