"""Serve console and API."""

from __future__ import annotations

import sys

import uvicorn
from fastapi import FastAPI

from cairn.server.app import create_app
from cairn.server.settings import Settings, load


def web_server(app: FastAPI, settings: Settings) -> uvicorn.Server:
    """Return the server. Without a certificate, it only listens for a proxy on this machine."""
    config = uvicorn.Config(
        app,
        host=settings.listen if settings.certificate else "127.0.0.1",
        port=settings.port,
        ssl_certfile=settings.certificate,
        ssl_keyfile=settings.key,
        server_header=False,
        # Open pages hold connections for as long as they are open.
        timeout_graceful_shutdown=2,
    )
    config.load()
    if config.ssl:
        # The client of websockets can lose its request if its other thread reads a session ticket at that moment.
        config.ssl.num_tickets = 0
    return uvicorn.Server(config)


def main() -> None:
    """Run the server."""
    settings = load()
    server = web_server(create_app(settings), settings)
    server.run()
    sys.exit(not server.started)


if __name__ == "__main__":
    main()
