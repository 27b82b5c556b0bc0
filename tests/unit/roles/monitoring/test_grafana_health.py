"""A Grafana that runs, but has lost its data source, fails the run."""

from __future__ import annotations

import json
import socketserver
import tempfile
import threading
from http.server import BaseHTTPRequestHandler
from pathlib import Path

import pytest
import yaml

from tests.unit.programs import LOCAL, run_playbook

from .conftest import ROLE

(SOURCE,) = yaml.safe_load((ROLE / "files/grafana-datasource.yml").read_text())["datasources"]


@pytest.mark.slow
@pytest.mark.parametrize(("status", "message"), [(200, "Successfully queried"), (404, "Plugin not registered")])
def test_the_data_source_is_asked(tmp_path: Path, status: int, message: str) -> None:
    asked = []

    class Grafana(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            asked.append((self.path, self.headers["X-WEBAUTH-ROLE"]))
            head = f"HTTP/1.0 {status} Answer\r\nContent-Type: application/json\r\n\r\n"
            self.wfile.write((head + json.dumps({"message": message})).encode())

    # The path of a socket must be short.
    with tempfile.TemporaryDirectory() as folder, socketserver.UnixStreamServer(f"{folder}/s", Grafana) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        play = {
            "hosts": "console",
            "gather_facts": False,
            "vars": {"monitoring_grafana_socket": f"{folder}/s", "monitoring_grafana_retries": 1},
            "tasks": [{"ansible.builtin.import_tasks": str(ROLE / "tasks/grafana_health.yml")}],
        }
        done = run_playbook(tmp_path, {"all": {"hosts": {"console": LOCAL}}}, [play], fails=status != 200)
        server.shutdown()
    assert set(asked) == {(f"/api/datasources/uid/{SOURCE['uid']}/health", "Viewer")}
    assert (f"dashboards are empty: {message}." in " ".join(done.stdout.split())) == (status != 200)
