# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a bug report says about the machine that runs Ansible.

Private to the collection.
"""

from __future__ import annotations

import json
import platform
from contextlib import suppress
from importlib import metadata
from pathlib import Path

import yaml
from ansible import constants

from ...module_utils.base.command import output

COLLECTION = Path(__file__).resolve().parents[3]
PACKAGES = ("ansible-core", "ansible-runner", "cryptography", "Jinja2", "PyYAML")
# Others may have a token.
SETTINGS = (
    *("COLLECTIONS_PATHS", "DEFAULT_FORKS", "DEFAULT_HASH_BEHAVIOUR", "DEFAULT_STDOUT_CALLBACK", "DEFAULT_STRATEGY"),
    *("DEFAULT_TIMEOUT", "CACHE_PLUGIN", "HOST_KEY_CHECKING", "INJECT_FACTS_AS_VARS", "VARIABLE_PLUGINS_ENABLED"),
)


def own_version() -> str:
    """Return the version of an installed collection, or that of a clone with its commit."""
    version = "unknown"
    with suppress(OSError):
        version = json.loads((COLLECTION / "MANIFEST.json").read_bytes())["collection_info"]["version"]
    with suppress(OSError):
        version = yaml.safe_load((COLLECTION / "galaxy.yml").read_bytes())["version"]
    commit = output("git", "-C", str(COLLECTION), "rev-parse", "HEAD") if (COLLECTION / ".git").exists() else ""
    return f"{version} {commit}".strip()


def describe() -> dict[str, str]:
    """Return versions and Ansible's settings, as texts by the names of their files."""
    versions = {"cairn.hci": own_version(), "Python": platform.python_version(), "system": platform.platform()}
    for name in PACKAGES:
        with suppress(metadata.PackageNotFoundError):
            versions[name] = metadata.version(name)
    settings = {name: constants.config.get_config_value(name) for name in SETTINGS}
    return {
        file: "".join(f"{name}: {value}\n" for name, value in found.items())
        for file, found in (("versions.txt", versions), ("ansible-settings.txt", settings))
    }
