"""One host of the stand-in on the wire: XML-RPC and uploads over TLS, with the types of api.yml."""

from __future__ import annotations

import hashlib
import re
import ssl
import subprocess
import sys
import xmlrpc.client
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from threading import Thread
from urllib.parse import parse_qsl, urlsplit

import yaml

API = yaml.safe_load(Path(__file__).with_name("api.yml").read_text())
NULL = "OpaqueRef:NULL"


class Failure(Exception):
    """An error code of XAPI, with its parameters."""


class Silence(Exception):
    """The connection ends without an answer."""


def fits(value, kind: str, *, sent: bool = False) -> bool:
    """Whether a value has a type. A record that is `sent` has exactly the fields of its constructor."""
    if pair := re.fullmatch(r"\((.+?) -> (.+)\) map", kind):
        return isinstance(value, dict) and all(fits(key, pair[1]) and fits(one, pair[2]) for key, one in value.items())
    name, _space, last = kind.rpartition(" ")
    if last == "set":
        return isinstance(value, list) and all(fits(one, name) for one in value)
    if last == "record":
        fields = API["created"].get(name, {}) | ({} if sent else API["read"].get(name, {}))
        same = isinstance(value, dict) and value.keys() == fields.keys()
        return same and all(fits(value[field], one) for field, one in fields.items())
    if name == "enum":
        return value in API["enums"][last]
    # Numbers have 64 bits, which XML-RPC lacks, so they are texts.
    forms = {"ref": rf"{NULL}|OpaqueRef:{name}-[\w-]+", "int": r"-?\d+", "void": "", "string": "(?s).*"}
    return (
        isinstance(value, bool) if kind == "bool" else isinstance(value, str) and bool(re.fullmatch(forms[last], value))
    )


class Handler(BaseHTTPRequestHandler):
    disable_nagle_algorithm = True

    def log_message(self, *_words):
        """Log nothing."""

    def answer(self, status, body=b""):
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_POST(self):
        values, method = xmlrpc.client.loads(self.rfile.read(int(self.headers["Content-Length"])))
        with suppress(Silence):
            try:
                result = {"Status": "Success", "Value": self.server.pool.call(self.server.address, method, values)}
            except Failure as error:
                result = {"Status": "Failure", "ErrorDescription": list(error.args)}
            self.answer(200, xmlrpc.client.dumps((result,), methodresponse=True).encode())

    def do_PUT(self):
        """As XAPI does, say 200 before the content is read."""
        url, pool = urlsplit(self.path), self.server.pool
        query = dict(parse_qsl(url.query))
        known = url.path == "/import_raw_vdi" and "Transfer-Encoding" not in self.headers
        status = pool.admit(self.server.address, query) if known else 404
        self.answer(status)
        if status == 200:
            pool.fill(query, self.rfile.read(size := int(self.headers["Content-Length"])), size)


class Server(ThreadingHTTPServer):
    """A host with a certificate of its own."""

    daemon_threads = True

    def __init__(self, pool, address: str, port: int, folder: Path):
        super().__init__((address, port), Handler)
        self.pool, self.address, certificate, key = pool, address, folder / "xapi.pem", folder / "xapi.key"
        # A pool that is made again in its folder is the same one.
        if not certificate.exists():
            new = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=xcp"
            subprocess.run([*new.split(), "-out", certificate, "-keyout", key], check=True, capture_output=True)
        self.certificate = certificate.read_text()
        self.fingerprint = hashlib.sha256(ssl.PEM_cert_to_DER_cert(self.certificate)).hexdigest()
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate, key)
        self.socket = context.wrap_socket(self.socket, server_side=True)
        Thread(target=self.serve_forever, args=(0.01,), daemon=True).start()

    def server_bind(self):
        """Without the look-up of its name."""
        self.socket.bind(self.server_address)
        self.server_port = self.socket.getsockname()[1]

    def handle_error(self, request, client_address):
        """A client may hang up at any time. Anything else is a mistake of the stand-in, which a test must see."""
        if not isinstance(error := sys.exception(), OSError):
            self.pool.violations.append(f"the stand-in has failed: {error!r}")
