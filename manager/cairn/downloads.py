"""Saves a download, block by block. The file only gets its name when it is complete."""

from __future__ import annotations

import os
from email.message import Message
from email.utils import collapse_rfc2231_value
from pathlib import Path
from tempfile import NamedTemporaryFile

import httpx

from cairn.errors import Refused


def name_in(disposition: str) -> str:
    """Return the name in a Content-Disposition, without what would lead to another folder."""
    message = Message()
    message["Content-Disposition"] = disposition
    given = [value for key, value in message.get_params([], "Content-Disposition") if key == "filename"]
    name = collapse_rfc2231_value(given[-1]) if given else ""
    name = "".join(sign if sign.isprintable() and sign not in "/\\" else "_" for sign in name)
    return name if name.strip(".") else "download"


def save(response: httpx.Response, folder: Path) -> Path:
    """Write an answer into a new file that only its owner can read, and return that."""
    target = folder / name_in(response.headers.get("content-disposition", ""))
    try:
        if os.path.lexists(target):
            raise Refused(f"{target} exists already; choose another folder.")
        with NamedTemporaryFile(dir=folder, prefix=".cairn-", delete=False) as part:
            try:
                part.writelines(response.iter_bytes())
                part.close()
                os.rename(part.name, target)
            finally:
                Path(part.name).unlink(missing_ok=True)
    except OSError as error:
        raise Refused(f"{target} can't be written: {error.strerror}.") from error
    return target
