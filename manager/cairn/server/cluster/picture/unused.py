"""The images that are no disks of VMs: detached disks, base images and CDs, and the trash. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.names import (
    HELD,
    IMAGE_FILES,
    MEMORY,
    PROOF,
    UNFINISHED,
)
from ansible_collections.cairn.hci.plugins.module_utils.verbs.trash.contents import BASE, vm_of
from ansible_collections.cairn.hci.plugins.plugin_utils.cluster.inventory import HOME

from cairn.models import StoredImage, Vm
from cairn.server.cluster.news.domains import Definition
from cairn.server.cluster.news.known import Known
from cairn.words import natural

# The images that a VM may have besides its disks.
STATES = ("seed", "nvram", "tpm")


def definitions(known: Known) -> Iterator[tuple[str, Definition]]:
    """Yield the VMs as they run, and as they start next time."""
    yield from known.registry.items()
    for machine in known.machines.values():
        for name, domain in machine.domains.items():
            yield from ((name, one) for one in (domain.definition, domain.stored) if one)


def attached(known: Known, option: str) -> dict[str, list[str]]:
    """Return the VMs that have each image among their `disks` or `cdroms`."""
    found: dict[str, dict[str, None]] = {}
    for name, definition in definitions(known):
        for one in definition.options[option]:
            folder, _slash, file = one.get("file", "").rpartition("/")
            path = f"{HOME}/{file}" if folder == IMAGE_FILES else f"{one.get('pool')}/{one.get('image')}"
            found.setdefault(path, {})[name] = None
    return {path: list(vms) for path, vms in found.items()}


def is_declared(vms: Mapping[str, Mapping[str, Any]], image: str) -> bool:
    """Whether the inventory's VMs need an image with this name, in whichever pool."""
    owner, _dot, part = image.rpartition(".")
    vm = vms.get(owner)
    if vm is None or vm.get("vm_state") == "absent":
        return False
    disks = vm.get("vm_disks") or ([{}] if vm.get("vm_image") else [])
    return part in (*STATES, *(disk.get("name") or f"disk{number}" for number, disk in enumerate(disks)))


def detached(known: Known, vms: Sequence[Vm]) -> set[str]:
    """Return the images that no VM has or is about to get, except for base images."""
    used, defined = attached(known, "disks"), {name for name, _definition in definitions(known)}
    # Nothing is known of the disks of a VM that only Pacemaker has reported so far.
    unknown = {vm.name for vm in vms} - defined - known.vms.keys()

    def is_needed(path: str) -> bool:
        name = path.partition("/")[2]
        passes = name.startswith(PROOF) or name.endswith((HELD, UNFINISHED)) or bool(known.saved.copies.get(path))
        kept = vm_of(name) in unknown or (vm_of(name) in defined and name.rpartition(".")[2] in STATES)
        kept |= name.endswith(f".{MEMORY}") and any(one.memory for one in known.saved.of(vm_of(name)).snapshots)
        return path in used or passes or kept or is_base(name) or is_declared(known.vms, name)

    return {path for path in known.saved.stored or () if not is_needed(path)}


def is_base(name: str) -> bool:
    """Whether this is the name of a version of an entry of vm_images."""
    return name.startswith(BASE) and not vm_of(name)


def stored_images(known: Known, vms: Sequence[Vm]) -> list[StoredImage]:
    """Return the detached disks and base images by name, and then the trash, the newest first."""
    saved, drives = known.saved, attached(known, "cdroms")
    clones: dict[str, list[str]] = {}
    for path, one in saved.details.items():
        clones.setdefault(one["parent"], []).append(path.partition("/")[2])
    for one in saved.trash:
        clones.setdefault(one["parent"], []).append(f"{one['name']} (in the trash)")
    files = [path for path, one in saved.volumes.items() if one.get("is_file")]
    bases = {path for path in (*(saved.disks or ()), *files) if is_base(path.partition("/")[2])}
    found = []
    for path in sorted(detached(known, vms) | bases, key=natural):
        pool, _slash, name = path.partition("/")
        details = saved.details.get(path) or saved.volumes.get(path, {})
        own = {key: value for key, value in details.items() if key in ("id", "size", "is_file")}
        needs = {"clones": sorted(clones.get(path, ()), key=natural), "drives": drives.get(path, [])}
        found.append(_described(pool, name, **own, **needs))
    for one in sorted((*saved.trash, *saved.other_trash), key=lambda one: str(one["at"]), reverse=True):
        times = {"trashed": one["at"], "kept_until": one["kept_until"] or None}
        found.append(_described(one["pool"], one["name"], id=one["id"], size=one["size"], **times))
    return found


def _described(pool: str, name: str, **more: Any) -> StoredImage:
    if is_base(name):
        return StoredImage(pool=pool, name=name, kind="image", owner=name.removeprefix(BASE).rpartition(".")[0], **more)
    return StoredImage(pool=pool, name=name, owner=vm_of(name), **more)
