"""While ceph-volume works, the keys of OSDs appear in no process list and no log."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

from ansible_collections.cairn.hci.plugins.module_utils.engines.osd.create import CEPH_VOLUME

SECRET = "AQBmZ0JnAAAAABAAc2VjcmV0LXNlY3JldA=="
# The parts of ceph-volume 18 that handle keys, with its imports; the whole of it is only in a Debian package.
PACKAGE = {
    "__init__.py": "",
    "process.py": """
import subprocess
def call(command, run_on_host=False, stdin=None, logfile_verbose=True):
    print('log', command)
    done = subprocess.run(command, input=stdin, capture_output=True, text=True)
    if logfile_verbose:
        print('log', done.stdout)
    return done.stdout.splitlines(), [], done.returncode
""",
    "util/__init__.py": "",
    "util/system.py": "def chown(path): pass",
    "util/prepare.py": """
from ceph_volume import process
def write_keyring(osd_id, secret, keyring_name='keyring', name=None):
    process.call(['ceph-authtool', '--add-key', secret])
""",
    "util/encryption.py": """
from .prepare import write_keyring
def write_lockbox_keyring(osd_id, osd_fsid, secret):
    write_keyring(osd_id, secret, keyring_name='lockbox.keyring', name=f'client.osd-lockbox.{osd_fsid}')
""",
    "main.py": f"""
import sys
from ceph_volume import process
from ceph_volume.util import encryption, prepare
def Volume():
    process.call(['lvchange', '--addtag', 'ceph.cephx_lockbox_secret={SECRET}', 'ceph/osd'], run_on_host=True)
    assert '{SECRET}' in process.call(['lvs', '-o', 'lv_tags'])[0][0]
    prepare.write_keyring(7, '{SECRET}')
    encryption.write_lockbox_keyring(7, 'abc', '{SECRET}')
""",
}
# Records its arguments; `lvm` stores its input, and `lvs` prints that.
TOOL = """#!/bin/sh
echo "$0 $*" >> {0}/arguments
case $0 in */lvm) cat > {0}/tags;; */lvs) cat {0}/tags;; esac
"""


def test_no_key_is_an_argument_or_in_the_log(tmp_path: Path) -> None:
    for name, text in PACKAGE.items():
        (tmp_path / "ceph_volume" / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / "ceph_volume" / name).write_text(text)
    for name in ("ceph-authtool", "lvchange", "lvm", "lvs"):
        (tmp_path / name).write_text(TOOL.format(tmp_path))
        (tmp_path / name).chmod(0o755)
    program = CEPH_VOLUME.replace("/var/lib/ceph/osd/ceph-{osd_id}", str(tmp_path))
    environment = os.environ | {"PYTHONPATH": str(tmp_path), "PATH": f"{tmp_path}:{os.environ['PATH']}"}
    done = subprocess.run((sys.executable, "-c", program), env=environment, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    assert SECRET not in (tmp_path / "arguments").read_text()
    assert SECRET not in done.stdout
    assert (tmp_path / "tags").read_text() == f"lvchange --addtag ceph.cephx_lockbox_secret={SECRET} ceph/osd\n"
    assert (tmp_path / "keyring").read_text() == f"[osd.7]\n\tkey = {SECRET}\n"
    assert (tmp_path / "lockbox.keyring").read_text() == f"[client.osd-lockbox.abc]\n\tkey = {SECRET}\n"
    assert (tmp_path / "lockbox.keyring").stat().st_mode & 0o777 == 0o600
