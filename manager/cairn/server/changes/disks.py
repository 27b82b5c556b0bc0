"""The images of VMs that a change takes away or brings back. Each is written as pool/name. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Sequence

from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.names import HELD
from ansible_collections.cairn.hci.plugins.plugin_utils.cluster.inventory import HOME
from ansible_collections.cairn.hci.plugins.plugin_utils.vm.guest import NVRAM, TPM
from ansible_collections.cairn.hci.plugins.plugin_utils.vm.positions import disk_names

from cairn.models import Effect, EffectCode
from cairn.server.cluster.news.saved import owner
from cairn.server.inventory.declared import Declared, disks_of
from cairn.server.runs.differences import IMAGE, SEED
from cairn.words import natural

STATES = {NVRAM: "the UEFI variables", TPM: "the TPM"}


def _ceph_pools(declared: Declared) -> list[str]:
    """Return those of ceph_pools that can have disks."""
    pools = next((node["ceph_pools"] for node in declared.nodes.values() if node.get("ceph_pools")), None) or {}
    there = {name: options or {} for name, options in pools.items() if (options or {}).get("state") != "absent"}
    ceph = [name for name, options in there.items() if (options.get("application") or "rbd") == "rbd"] or [HOME]
    return ceph if declared.store.takes("ceph_pools") else []


def pools_of(declared: Declared) -> list[str]:
    """Return the pools that can have disks; the usual one first."""
    others = sorted({name for node in declared.nodes.values() for name in node.get("storage_pools") or ()})
    usual = {node.get("storage_default_pool") for node in declared.nodes.values()}
    return _ceph_pools(declared) + sorted(others, key=lambda name: name not in usual)


def part(image: str) -> str:
    """Return what an image is to its VM: disk0 for vms/web1.disk0."""
    return image.rpartition(".")[2]


def name_of(image: str) -> str:
    """Return the name of an image without its pool, which a disk can change."""
    return image.partition("/")[2]


def images_of(declared: Declared, vm: str, stored: Collection[str] | None = None) -> list[str]:
    """Return the images with the data of a VM. Unless they are among the `stored` ones, its settings have to tell."""
    values, first = declared.vms.get(vm), pools_of(declared)[0]
    if not values or values["vm_state"] == "absent":
        return []
    disks, home = disks_of(values), next(iter(_ceph_pools(declared)), HOME)
    found = [f"{one.get('pool') or first}/{vm}.{name}" for one, name in zip(disks, disk_names(disks), strict=True)]
    if stored and any(image in stored for image in found):
        return found + [image for kind in STATES if (image := f"{home}/{vm}.{kind}") in stored]
    has = {NVRAM: values["vm_firmware"] == "uefi", TPM: values["vm_tpm"]}
    return found + [f"{home}/{vm}.{kind}" for kind in STATES if has[kind]]


def leaving(before: Declared, after: Declared, vms: Iterable[str], stored: Collection[str] | None = None) -> list[str]:
    """Return the images that some VMs have before, and not after: they are removed, or their disks are detached."""
    found = []
    for vm in vms:
        had = images_of(before, vm, stored)
        if had and vm in after.vms and after.vms[vm]["vm_state"] != "absent":
            stays = {name_of(image) for image in images_of(after, vm)}
            had = [image for image in had if name_of(image) not in stays and part(image) not in STATES]
        found += had
    return found


def detached(declared: Declared, vm: str, stored: Iterable[str]) -> dict[str, str]:
    """Return the disks of a VM that are in a pool and not in the inventory, each with its pool."""
    known = {*disk_names(disks_of(declared.vms[vm])), *STATES, SEED}
    own = sorted((image for image in stored if owner(image) == vm and not image.endswith(HELD)), key=natural)
    return {part(image): image.partition("/")[0] for image in own if part(image) not in known}


def restored(images: Sequence[str]) -> Iterator[Effect]:
    """Yield that images come back from the trash."""
    for vm, own in _by_vm(images).items():
        text = f"{vm} gets back from the trash: {own}."
        yield Effect(code=EffectCode.CREATED, kind=IMAGE, about=vm, text=text)


def emptied(images: Sequence[str]) -> Iterator[Effect]:
    """Yield that images are made anew, without their data."""
    for vm, own in _by_vm(images).items():
        yield Effect(about=vm, text=f"{vm} does not get its data back. These are made anew: {own}.", warning=True)


def reused(images: Sequence[str]) -> Iterator[Effect]:
    """Yield that images are no new ones."""
    for vm, own in _by_vm(images).items():
        yield Effect(about=vm, text=f"{vm} gets from the pool, with the data that is there: {own}.")


def _by_vm(images: Sequence[str]) -> dict[str, str]:
    found: dict[str, list[str]] = {}
    for image in images:
        found.setdefault(owner(image), []).append(STATES.get(part(image), part(image)))
    return {vm: ", ".join(own) for vm, own in found.items()}
