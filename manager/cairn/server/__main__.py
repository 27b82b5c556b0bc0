"""The command cairn-manager. A laptop has it, too, but without the packages that the server needs."""

from __future__ import annotations

import argparse
import sys
from importlib import import_module
from threading import Thread
from typing import TYPE_CHECKING, cast

from cairn import __version__
from cairn.errors import Refused
from cairn.server.settings import Settings, load

if TYPE_CHECKING:
    import uvicorn
    from fastapi import FastAPI


def web_server(app: FastAPI, settings: Settings) -> uvicorn.Server:
    """Return the server. Without a certificate, it only listens for a proxy on this machine."""
    library = import_module("uvicorn")
    config = library.Config(
        app,
        host=settings.listen if settings.certificate else "127.0.0.1",
        port=settings.port,
        ssl_certfile=settings.certificate,
        ssl_keyfile=settings.key,
        server_header=False,
        # The audit log has the requests. Here, strangers could flood the journal, and queries would be in it.
        access_log=False,
        log_level="error",
        # Open pages hold connections for as long as they are open.
        timeout_graceful_shutdown=2,
    )
    config.load()
    if config.ssl:
        # The client of websockets can lose its request if its other thread reads a session ticket at that moment.
        config.ssl.num_tickets = 0
        if settings.acme.exists():
            config.ssl.sni_callback = import_module("cairn.server.acme").Acme(settings).choose
    return cast("uvicorn.Server", library.Server(config))


def serve_grafana(app: FastAPI, settings: Settings) -> uvicorn.Server:
    """Start Grafana's proxy beside the console. If its port is taken, the log says so, and the console runs anyway."""
    proxy = import_module("cairn.server.monitoring.grafana").create_proxy(app.state.manager)
    server = web_server(proxy, settings.model_copy(update={"port": settings.grafana_port}))
    Thread(target=server.run, name="grafana", daemon=True).start()
    return server


def advice(missing: str) -> str:
    """Return what to install for a module that is missing."""
    if missing.startswith("ansible_collections"):
        return "cairn-manager needs the collection cairn.hci; install it, and add its collections folder to PYTHONPATH."
    return (
        f"cairn-manager needs the Python module {missing}; install the server's packages with "
        "pip install './manager[server]' in a clone of cairn.hci. On a cluster, site.yml installs the manager."
    )


def main() -> None:
    """Run the server."""
    parser = argparse.ArgumentParser("cairn-manager", description="Serve the console and the API of a cluster.")
    parser.add_argument("--version", action="version", version=f"%(prog)s {__version__}")
    parser.parse_args()
    settings = load()
    try:
        app = import_module("cairn.server.app").create_app(settings)
        server = web_server(app, settings)
        if settings.grafana_port:
            serve_grafana(app, settings)
    except ModuleNotFoundError as error:
        sys.exit(advice(error.name or ""))
    except Refused as error:
        sys.exit(str(error))
    server.run()
    sys.exit(not server.started)


if __name__ == "__main__":
    main()
