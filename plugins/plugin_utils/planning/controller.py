# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads what is on the controller: images, SSH keys and the nodes' answers.

Private to the collection.
"""

from __future__ import annotations

import hashlib
import os
import re
import socket
from collections.abc import Container, Iterable, Iterator, Mapping
from dataclasses import replace
from pathlib import Path
from typing import Any

from ...module_utils.base.problem import Problem, mistake
from ...module_utils.base.resource import Object, ResourceError
from ...module_utils.engines.image.format import HEAD, inspect
from ...module_utils.engines.pools.names import MADE, made_image, split
from ..cluster.addresses import node_addresses
from ..cluster.inventory import Machine
from ..common import ip
from ..common.schema import Problems
from ..common.silence import complaint
from ..common.specs import schema
from ..read.host_variables import plain
from ..vm.plan import base_versions

__all__ = ["plain", "schema"]
SHA256 = re.compile(r"sha256:([0-9a-f]{64})", re.IGNORECASE)


def resolve(node: Machine) -> None:
    """Find the address of the node that its hostname resolves to."""
    if node.address is None and node.facts:
        own = {one.partition("/")[0] for one in node_addresses(node)}
        try:
            answers = [str(answer[4][0]) for answer in socket.getaddrinfo(node.reached, None)]
        except OSError:
            answers = []
        node.address = next((ip.address(one) for one in answers if one in own), None)


def ssh_keys(hosts: Iterable[Machine]) -> list[str]:
    """The public keys of the user who runs Ansible, and of those with which Ansible logs in to the hosts."""
    files = sorted((Path.home() / ".ssh").glob("id_*.pub"))
    files += [Path(f"{name}.pub").expanduser() for name in sorted({host.key_file for host in hosts if host.key_file})]
    lines = [line.strip() for file in files if file.exists() for line in file.read_text(encoding="utf-8").splitlines()]
    return list(dict.fromkeys(filter(None, lines)))


def images(
    hosts: Iterable[Machine], there: Iterable[str] | None, problems: Problems, *, needed: Container[str] | None = None
) -> dict[str, Object]:
    """All images in vm_images, with their SHA-256 if it is known.

    `there` are the images in the cluster; None if not all nodes were asked. Only those that are `needed`, by default
    all, must have their file.
    """
    found: dict[str, Object] = {}
    for host in hosts:
        for name, image in (host.get("vm_images") or {}).items():
            entry = {"sha256": None, "size": None, **image}
            other = found.setdefault(name, entry)
            if {key: other[key] for key in image} != image:
                problems.add(
                    host.name,
                    mistake("vm_images", f"vm_images.{name} differs between hosts; set it once, for the group all."),
                )
    for name, image in found.items():
        lacking: list[str] | None = [] if needed is None or name in needed else None
        versions = None if there is None else base_versions(name, there) or lacking
        where = f"vm_images.{name}"
        for one in _written(where, image, versions):
            problems.add("", replace(one, path=where) if isinstance(one, Problem) else mistake(where, one))
    return found


def made_images(there: Mapping[str, int], pool: str, *, are_files: bool) -> dict[str, Object]:
    """The images that were made of VMs, by the volumes that are `there`. Their files should be on all nodes."""
    entry: Object = dict.fromkeys(("url", "path", "checksum", "format")) | {"sha256": MADE, "made": True}
    names = {made_image(split(path)[1]): size for path, size in there.items() if split(path)[0] == pool}
    return {name: entry | {"size": size or None, "preload": are_files} for name, size in names.items() if name}


def _written(where: str, image: Object, imported: list[str] | None) -> Iterator[str | Problem]:
    """Check the declaration of an image, and note its checksum. `imported` are its versions in the cluster.

    An imported image needs no file, so that other controllers can do without it.
    """
    checksum = image["checksum"]
    if checksum:
        match = SHA256.fullmatch(checksum)
        image["sha256"] = match[1].lower() if match else None
        if not match:
            yield (
                f"{where}.checksum: {checksum!r} is not a SHA-256 checksum; write sha256: and 64 hexadecimal digits."
            )
    if bool(image["url"]) == bool(image["path"]):
        yield f"{where}: set either url or path."
    elif image["url"] and not image["url"].startswith(("http://", "https://")):
        yield f"{where}.url: {image['url']!r} does not begin with http:// or https://; use path for a file."
    elif image["url"] and not checksum:
        yield f"{where}: a url needs a checksum; set checksum: sha256:..., as published with the image."
    elif image["path"]:
        image["path"] = os.path.realpath(os.path.expanduser(image["path"]))
        if not os.path.isfile(image["path"]):
            yield from _without_file(where, image, imported)


def _without_file(where: str, image: Object, imported: list[str] | None) -> Iterator[Problem]:
    """Check an image whose file this controller lacks."""
    if image.pop("preload", None) and not imported:
        # Another controller has the file, such as the manager. Only a VM that needs it now is refused.
        image["elsewhere"] = True
    elif imported == []:
        text = f"{where}.path: there is no file {image['path']} on the controller; correct it."
        yield Problem("no_file", field="vm_images", text=text)
    elif imported and len(imported) == 1:
        image["sha256"] = image["sha256"] or imported[0]


def examine(name: str, image: Object) -> None:
    """Find out the format, size and SHA-256 of an image on the controller. Raise ResourceError if it is unusable."""
    where = f"vm_images.{name}"
    try:
        with open(image["path"], "rb") as file:
            length = os.fstat(file.fileno()).st_size
            image["format"], image["size"] = inspect(file.read(HEAD), length, image["format"] or "auto")
            file.seek(0)
            digest = hashlib.file_digest(file, "sha256").hexdigest()
    except ResourceError as error:
        raise ResourceError(mistake(where, f"{where}.path: {image['path']} {error}.")) from None
    except FileNotFoundError:
        fault, remedy = "has other versions of this image", "correct its path, or its checksum"
        if image.get("elsewhere"):
            fault, remedy = "doesn't have this image", "run site.yml where the file is, or upload it again"
        text = f"{where}: the cluster {fault}, and there is no file {image['path']} on the controller; {remedy}."
        raise ResourceError(mistake(where, text)) from None
    except OSError as error:
        raise ResourceError(
            mistake(where, f"{where}.path: {image['path']} can't be read ({error.strerror}).")
        ) from error
    if image["sha256"] not in (None, digest):
        raise ResourceError(
            mistake(
                where,
                f"{where}.checksum: {image['path']} has sha256:{digest}, not {image['checksum']}; download the image "
                "again, or correct the checksum.",
            )
        )
    image["sha256"] = digest


def answer(node: Machine, result: Mapping[str, Any] | None) -> str | None:
    """Add the facts of a node_info result to the node; return the reason if there are none."""
    if result and "node" in result:
        node.facts = plain(result["node"])
        resolve(node)
        return None
    return complaint(result or {})
