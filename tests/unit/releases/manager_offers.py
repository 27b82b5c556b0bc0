"""Print what the manager of the checkout in the current folder offers to programs; see offers.py."""

from __future__ import annotations

import inspect
import json
from typing import Any

import typer
from cairn import cli, client
from cairn.server import api, monitoring
from fastapi import FastAPI

Tree = dict[str, Any]


def names(things: Any) -> Tree:
    """Return names as a tree."""
    return {str(name): {} for name in things or ()}


def field(schema: Tree, required: bool) -> Tree:
    """Describe a parameter or field of the API."""
    found = {"type": schema.get("type"), "default": schema.get("default"), "required": required}
    return found | {"choices": names(schema.get("enum"))}


def routes() -> Tree:
    """Describe routes and models. Only what a program sends can require something."""
    app = FastAPI()
    for part in (api, monitoring):
        app.include_router(part.router)
    described = app.openapi()
    found, sent = names(f"route {getattr(route, 'path', '')}" for route in app.routes), ""
    for path, methods in described["paths"].items():
        for method, one in methods.items():
            own = {it["name"]: field(it["schema"], bool(it.get("required"))) for it in one.get("parameters", ())}
            found[f"route {method.upper()} {path}"] = own
            sent += json.dumps(one.get("requestBody"))
    for name, model in described["components"]["schemas"].items():
        needed = model.get("required", ()) if f'/{name}"' in sent else ()
        own = {f"field {key}": field(one, key in needed) for key, one in model.get("properties", {}).items()}
        found[f"model {name}"] = own | {"choices": names(model.get("enum"))}
    return found


def command(one: Any) -> Tree:
    """Describe a command with its flags, arguments and subcommands."""
    found = {name: command(below) for name, below in getattr(one, "commands", {}).items()}
    arguments = [parameter for parameter in one.params if parameter.param_type_name == "argument"]
    for parameter in one.params:
        default = parameter.default if isinstance(parameter.default, str | int | float) else None
        flags = [f"argument {arguments.index(parameter)}"] if parameter in arguments else parameter.opts
        found |= {flag: {"default": default, "required": parameter.required} for flag in flags}
        found |= names(parameter.secondary_opts)
    return found


def manager() -> Tree:
    """Describe the API, the command line and the Python client."""
    methods = inspect.getmembers(client.Cairn, inspect.isfunction)
    found = {
        f"client {name}": {
            key: {"required": one.default is one.empty and one.kind not in (one.VAR_POSITIONAL, one.VAR_KEYWORD)}
            for key, one in inspect.signature(method).parameters.items()
        }
        for name, method in methods
        if name == "__init__" or not name.startswith("_")
    }
    return found | routes() | {"command cairn": command(typer.main.get_command(cli.build([])))}


if __name__ == "__main__":
    print(json.dumps(manager()))
