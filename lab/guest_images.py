"""Provide the images that a lab's inventory names in build/lab."""

from __future__ import annotations

import hashlib
import shutil
from pathlib import Path
from typing import Any

import guest_image
import host
import rootfs
import tiny_image


def named(listed: dict[str, Any]) -> set[str]:
    """Return the file names in an inventory's vm_images; without any, the Debian image's, which bootstrap.yml takes."""
    hosts = listed["_meta"]["hostvars"].values()
    images = [image for variables in hosts for image in variables.get("vm_images", {}).values()]
    return {Path(image["path"]).name for image in images if "path" in image} or {guest_image.NAME}


def ensure(*names: str) -> list[Path]:
    """Put these images and their checksums in build/lab, and the one with LAB_GUEST_PACKAGES if that is set."""
    images = []
    if tiny_image.NAME in names:
        images.append(_copy(tiny_image.ensure(), tiny_image.NAME))
    if guest_image.NAME in names:
        images.append(_copy(guest_image.ensure([]), guest_image.NAME))
    if further := rootfs.further("LAB_GUEST_PACKAGES", guest_image.RELEASE):
        images.append(_copy(guest_image.ensure(list(further)), guest_image.NAME_WITH_PACKAGES))
    return images


def _copy(cached: Path, name: str) -> Path:
    image = host.BUILD / name
    if not image.exists() or image.stat().st_mtime != cached.stat().st_mtime:
        host.BUILD.mkdir(parents=True, exist_ok=True)
        temporary = image.with_suffix(".new")
        shutil.copy2(cached, temporary)
        with temporary.open("rb") as handle:
            digest = hashlib.file_digest(handle, "sha256").hexdigest()
        Path(f"{image}.sha256").write_text(f"{digest}  {image.name}\n")
        temporary.rename(image)
    return image
