"""The entries of vm_images, and the edits that add, change and remove one.

An uploaded image is declared with its path on the manager, its checksum and `preload`. So the run of that change
imports it, and from then on every controller finds it in Ceph by its name and checksum, without the file.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from pathlib import PurePosixPath
from typing import TYPE_CHECKING, Any

from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.names import made_image
from ansible_collections.cairn.hci.plugins.plugin_utils.vm.plan import base_versions

from cairn.errors import Missing, Refused
from cairn.models import Edit, Image, Problem, StoredImage
from cairn.server.inventory.inherited import inherited
from cairn.server.uploads import DISKS
from cairn.words import names, size

if TYPE_CHECKING:
    from cairn.server.inventory import Declared
    from cairn.server.manager import Manager

NAME = re.compile(r"[A-Za-z0-9][A-Za-z0-9._-]{0,99}")
BY_HAND = "vm_images is set in a way that can't be edited here, such as a template or an encrypted file; push a change."


def kinds_of(declared: Declared, images: Mapping[str, Any]) -> tuple[list[str], list[str]]:
    """Return the images for disks, and those for CD drives. One whose file doesn't say which it is may be both."""
    inserted = {name for vm in declared.vms.values() for name in vm.get("vm_cdroms") or []}
    disks, cds = [], []
    for name, image in images.items():
        ending = PurePosixPath(str(image.get("path") or image.get("url") or "").partition("?")[0]).suffix.lower()
        is_cd = ending == ".iso" or name in inserted
        is_disk = ending in DISKS or image.get("format") not in (None, "raw")
        disks += [] if is_cd else [name]
        cds += [name] if is_cd or not is_disk else []
    return disks, cds


def entries(parts: Manager) -> dict[str, dict[str, Any]]:
    """Return the images of all VMs, also of the first one that is still to come."""
    declared = parts.inventory.declared()
    found = declared.images if declared.vms else inherited(parts.inventory).values.get("vm_images") or {}
    return {name: image for name, image in found.items() if isinstance(image, dict)}


def made(parts: Manager) -> list[str]:
    """Return the images that were made of VMs. The cluster has them, and the inventory only names them."""
    return sorted({made_image(one.name) for one in parts.cluster.stored_images() if not one.trashed} - {""})


def is_stored(parts: Manager, name: str, checksum: str) -> bool | None:
    """Whether Ceph has an image; without a checksum, any version of it."""
    if (there := parts.cluster.stored()) is None:
        return None
    start = checksum.lower().removeprefix("sha256:")[:8]
    return any(version.startswith(start) for version in base_versions(name, there))


def versions(parts: Manager, name: str) -> list[StoredImage]:
    """Return what the pools have of an image."""
    there = parts.cluster.stored_images()
    return [one for one in there if (one.kind, one.owner, one.trashed) == ("image", name, None)]


def is_current(parts: Manager, stored: str) -> bool:
    """Whether the inventory declares the base image with this name in Ceph; without a checksum, any version of it."""
    return any(
        version.startswith(str(image.get("checksum") or "").lower().removeprefix("sha256:")[:8])
        for name, image in entries(parts).items()
        for version in base_versions(name, [f"pool/{stored}"])
    )


def users(declared: Declared, name: str) -> list[str]:
    """Return the VMs whose settings name an image."""
    return [
        vm
        for vm, values in declared.vms.items()
        if name in (values.get("vm_image"), *(values.get("vm_cdroms") or []))
        or any(disk.get("image") == name for disk in values.get("vm_disks") or [])
    ]


def images(parts: Manager) -> list[Image]:
    """Return the images and CDs that VMs can use."""
    declared, found = parts.inventory.declared(), entries(parts)
    disks, cds = kinds_of(declared, found)
    return [
        Image(
            name=name,
            kind="cd" if name not in disks else "" if name in cds else "disk",
            # A URL may have a login or a token.
            source=re.sub(r"(?<=://)[^/]*@|\?.*", "", str(image.get("url") or image.get("path") or "")),
            uploaded=str(image.get("path")).startswith(f"{parts.uploads.folder}/"),
            checksum=str(image.get("checksum") or ""),
            stored=is_stored(parts, name, str(image.get("checksum") or "")),
            vms=users(declared, name),
        )
        for name, image in found.items()
    ] + [
        Image(name=name, kind="disk", made=True, stored=True, vms=users(declared, name))
        for name in made(parts)
        if name not in found
    ]


def written(declared: Declared) -> dict[str, dict[str, Any]]:
    """Return the groups that set vm_images, each with its entries as they are written."""
    found = {group: (declared.find(group) or {}).get("vm_images") for group in declared.groups}
    return {group: value for group, value in found.items() if isinstance(value, dict)}


def entry(parts: Manager, name: str) -> dict[str, Any]:
    """Return an image as it is written. Raise Refused if no form can change it."""
    if name not in entries(parts):
        raise Missing(f"There is no image {name}.")
    for own in written(parts.inventory.declared()).values():
        if isinstance(own.get(name), dict):
            return dict(own[name])
    raise Refused(f"{name} is not written out for a group of the inventory; change it with a push.")


def changed(parts: Manager, name: str, new: Mapping[str, Any] | None) -> list[Edit]:
    """Return the edits that replace an image in all groups that have it; None removes it."""
    entry(parts, name)
    found = []
    for group, own in written(parts.inventory.declared()).items():
        after = {key: value for key, value in (own | {name: new}).items() if key != name or new is not None}
        if name in own and after != own:
            found.append(Edit(host=group, whole_group=True, settings={"vm_images": after}))
    return found


def removal(parts: Manager, name: str) -> list[Edit]:
    """Return the edits that take an image out of the inventory. Raise Refused while something names it."""
    edits = changed(parts, name, None)
    if vms := users(parts.inventory.declared(), name):
        raise Refused(f"{name} is the image or a CD of {names(vms)}; change that first.")
    return edits


def addition(parts: Manager, name: str, identity: str) -> list[Edit]:
    """Return the edit that makes an upload an image for new VMs."""
    upload, declared = parts.uploads.ready(identity), parts.inventory.declared()
    if upload.kind == "appliance":
        raise Refused(Problem(text=f"{upload.name} is a whole machine; import it as a VM instead.", field="upload"))
    if not NAME.fullmatch(name):
        text = "Give a name of up to 100 letters, digits, dots, hyphens and underscores."
        raise Refused(Problem(text=text, field="name"))
    if name in entries(parts) or name in made(parts):
        raise Refused(Problem(text=f"There is an image {name} already; choose another name.", field="name"))
    free = max((pool.available for pool in parts.cluster.state().storage.pools), default=upload.size)
    if upload.size > free:
        raise Refused(f"{upload.name} has {size(upload.size)}, and Ceph has room for {size(free)}; make room first.")
    # The group from which a new VM gets its images. Any other would hide them, or be hidden.
    base, groups = inherited(parts.inventory), written(declared)
    usual, above = base.values.get("vm_images") or {}, [group for group in base.groups if group in groups]
    group = above[-1] if above else "vms"
    if groups.get(group, {}).keys() != usual.keys():
        raise Refused(BY_HAND)
    image = {"path": upload.path, "checksum": upload.checksum, "preload": True}
    image |= {"format": "raw"} if upload.kind == "cd" else {}
    return [Edit(host=group, whole_group=True, settings={"vm_images": groups.get(group, {}) | {name: image}})]
