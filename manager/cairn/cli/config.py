"""Which manager the command line talks to."""

from __future__ import annotations

import json
import os
import tomllib
from pathlib import Path

from pydantic import BaseModel

from cairn.client import Cairn
from cairn.errors import NotLoggedIn
from cairn.private import write_private

CLUSTER = "CAIRN_CLUSTER"  # --cluster sets it, too


def config_file() -> Path:
    """Return the file that `cairn login` writes."""
    home = os.environ.get("XDG_CONFIG_HOME") or Path.home() / ".config"
    return Path(home, "cairn/config.toml")


class Config(BaseModel):
    """A manager and a login."""

    url: str = ""
    token: str = ""
    certificate: str = ""  # of the authority, if the system doesn't know it

    def save(self) -> None:
        """Write the file, which only its owner may read."""
        write_private(config_file(), "".join(f"{name} = {json.dumps(value)}\n" for name, value in self))

    def connect(self, cluster: str = "") -> Cairn:
        """Return a client, for the manager's own cluster or for another one."""
        if not self.url:
            raise NotLoggedIn("No manager is known. Run: cairn login https://ADDRESS")
        return Cairn(self.url, self.token, self.certificate, cluster)


def load() -> Config:
    """Read the file. CAIRN_URL and CAIRN_TOKEN count more."""
    file, environment = config_file(), os.environ
    config = Config.model_validate(tomllib.loads(file.read_text(encoding="utf-8")) if file.exists() else {})
    url = environment.get("CAIRN_URL", config.url)
    if url.rstrip("/") != config.url.rstrip("/"):
        config = Config(url=url)  # another manager must not see the token
    config.token = environment.get("CAIRN_TOKEN", config.token)
    return config


def connect() -> Cairn:
    """Return a client for the manager and the cluster that were chosen. Its connection ends with the command."""
    return load().connect(os.environ.get(CLUSTER, ""))
