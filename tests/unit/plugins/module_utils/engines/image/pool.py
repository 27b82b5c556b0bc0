"""A host of an XCP-ng pool on loopback, after XAPI's "Wire Protocol" and "VM import/export". Also for a lab's node."""

from __future__ import annotations

import base64
import hashlib
import secrets
import ssl
import subprocess
import xmlrpc.client
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Event, Thread
from urllib.parse import parse_qsl, urlsplit

from tests.unit.plugins.module_utils.engines.image.xvas import records, value, xva

PASSWORD = "Xen's <pass>: & wörd"


class Failure(Exception):
    """An error code of XAPI, with its parameters."""


class Handler(BaseHTTPRequestHandler):
    def log_message(self, *_words):
        """Log nothing."""

    def answer(self, status, body=b"", **headers):
        """As in an export, only the end of the connection says where the body ends."""
        self.send_response(status)
        for name, text in headers.items():
            self.send_header(name, text)
        self.end_headers()
        with suppress(OSError):
            self.wfile.write(body)

    def do_POST(self):
        values, method = xmlrpc.client.loads(self.rfile.read(int(self.headers["Content-Length"])))
        self.server.asked.append(method)
        try:
            result = {"Status": "Success", "Value": self.server.call(method, *values)}
        except Failure as error:
            result = {"Status": "Failure", "ErrorDescription": list(error.args)}
        text = f'<?xml version="1.0"?><methodResponse><params><param>{value(result)}</param></params></methodResponse>'
        self.answer(200, text.encode())

    def do_GET(self):
        host, url = self.server, urlsplit(self.path)
        host.asked.append(url.path)
        if self.headers["Authorization"] != f"Basic {base64.b64encode(f'root:{PASSWORD}'.encode()).decode()}":
            self.answer(401)
        elif dict(parse_qsl(url.query))["uuid"] != host.vm["uuid"]:
            self.answer(500)
        elif url.path == "/export_metadata":
            self.answer(200, xva([], host.objects))
        elif host.member:
            self.answer(302, Location=f"https://127.0.0.1:{host.member.server_port}{self.path}")
        elif host.vm["power_state"] == "Running":
            self.answer(500)
        else:
            cut = host.cuts.pop() if host.cuts else None
            self.answer(200, xva(host.disks, host.objects, pauses=(1, 2, 2))[:cut])


class Host(ThreadingHTTPServer):
    """It has one VM with these disks. `member` is another host that alone sees them; `cuts` end exports early."""

    daemon_threads = True

    def __init__(self, folder, disks, **fields):
        super().__init__(("127.0.0.1", 0), Handler)
        self.certificate, key = folder / f"{self.server_port}.pem", folder / f"{self.server_port}.key"
        new = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=xcp1 -addext"
        files = ["-out", self.certificate, "-keyout", key]
        subprocess.run([*new.split(), "subjectAltName=IP:127.0.0.1", *files], check=True, capture_output=True)
        self.fingerprint = hashlib.sha256(ssl.PEM_cert_to_DER_cert(self.certificate.read_text())).hexdigest()
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.certificate, key)
        self.socket = context.wrap_socket(self.socket, server_side=True)
        self.disks, self.objects = disks, records(*map(len, disks), **fields)
        self.vm = self.objects["Ref:0"][1]
        self.vms = {"OpaqueRef:vm": self.vm}
        self.asked, self.sessions, self.cuts, self.failures = [], set(), [], {}
        self.member, self.vlan, self.obeys, self.ended = None, -1, True, Event()
        self.hosts = {}
        Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()

    def __exit__(self, *_error):
        self.ended.set()
        self.shutdown()
        self.server_close()

    def call(self, method, *values):
        if method in self.failures:
            raise Failure(*self.failures[method])
        if method == "session.login_with_password":
            if values[:2] != ("root", PASSWORD):
                raise Failure("SESSION_AUTHENTICATION_FAILED", values[0], "Authentication failure")
            self.sessions.add(session := f"OpaqueRef:{secrets.token_hex()}")
            return session
        if values[0] not in self.sessions:
            raise Failure("SESSION_INVALID", values[0])
        calls = {
            "session.logout": lambda: self.sessions.remove(values[0]) or "",
            "VM.get_by_uuid": self.by_uuid,
            "VM.get_by_name_label": lambda name: [key for key, vm in self.vms.items() if vm["name_label"] == name],
            "VM.get_record": self.vms.get,
            "VM.get_power_state": lambda vm: self.vms[vm]["power_state"],
            "VM.clean_shutdown": self.clean_shutdown,
            "VM.remove_from_other_config": lambda vm, key: self.vms[vm]["other_config"].pop(key) and "",
            "network.get_by_uuid": {"net": "OpaqueRef:net"}.get,
            "network.get_PIFs": {"OpaqueRef:net": ["OpaqueRef:pif"]}.get,
            "PIF.get_VLAN": {"OpaqueRef:pif": self.vlan}.get,
            "host.get_all_records": lambda: {key: {"address": "127.0.0.1"} for key in self.hosts},
            "host.get_server_certificate": lambda key: self.hosts[key].certificate.read_text(),
        }
        if method not in calls:
            raise Failure("MESSAGE_METHOD_UNKNOWN", method)
        return calls[method](*values[1:])

    def by_uuid(self, uuid):
        for key, vm in self.vms.items():
            if vm["uuid"] == uuid:
                return key
        raise Failure("UUID_INVALID", "VM", uuid)

    def clean_shutdown(self, key):
        if self.vms[key]["power_state"] != "Running":
            raise Failure("VM_BAD_POWER_STATE", key, "running", self.vms[key]["power_state"].lower())
        if not self.obeys:
            self.ended.wait()
        self.vms[key]["power_state"] = "Halted"
        return ""
