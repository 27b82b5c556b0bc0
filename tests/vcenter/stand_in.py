"""Runs the vCenter of main.go. It needs only the standard library, so a node of the lab can run it, too."""

from __future__ import annotations

import json
import ssl
import subprocess
from contextlib import closing
from http.client import HTTPSConnection
from pathlib import Path

PROGRAM = Path(__file__).resolve().parents[2] / "build/vcenter/vcenter"
USER, PASSWORD = "administrator@vsphere.local", "vCenter's <pass>: & wörd"


def old_vm(name, *disks, number=1, **more):
    """Return an item of the plan, with the fields of Vm in main.go."""
    usual = {"guest": "debian10_64Guest", "network": "VM Network", "memory": 128}
    return usual | {"name": name, "disks": list(map(str, disks)), "mac": f"00:50:56:00:00:{number:02x}"} | more


def control(port, **changes):
    """Change the fields of State in main.go, and return all of them."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    with closing(HTTPSConnection("127.0.0.1", port, timeout=60, context=context)) as connection:
        connection.request("POST", "/test", json.dumps(changes))
        return {key.lower(): value for key, value in json.load(connection.getresponse()).items()}


class Vcenter:
    """A context manager. Calling it is :func:`control`."""

    def __init__(self, *vms, **plan):
        self.process = subprocess.Popen([PROGRAM], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        print(json.dumps({"user": USER, "password": PASSWORD, "vms": vms} | plan), file=self.process.stdin, flush=True)
        port, self.fingerprint = self.process.stdout.readline().split()
        self.port, self.source = int(port), f"vmware://{USER}@127.0.0.1:{port}"
        self.login = {"host": "127.0.0.1", "port": self.port, "user": USER, "password": PASSWORD}
        self.login["fingerprint"] = self.fingerprint

    def __enter__(self):
        return self

    def __exit__(self, *_error):
        self.process.communicate(timeout=60)

    def __call__(self, **changes):
        return control(self.port, **changes)
