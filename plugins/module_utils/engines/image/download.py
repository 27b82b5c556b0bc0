# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Download a large file over HTTP.

Private to the collection.
"""

from __future__ import annotations

import netrc
import os
import shutil
import tempfile
from collections.abc import Callable
from contextlib import suppress
from http.client import HTTPException, InvalidURL
from typing import Any
from urllib import request
from urllib.error import HTTPError
from urllib.parse import unquote, urlsplit

from ...base.resource import ResourceError
from ...base.units import format_size

BLOCK = 1024 * 1024
# Seconds without data after which a server counts as dead.
STALL = 30


def opened(url: str) -> Any:
    """Return the response to a URL. A login may be part of it, or in ~/.netrc."""
    parts, logins = urlsplit(url), request.HTTPPasswordMgrWithPriorAuth()
    if parts.username and parts.scheme != "ftp":
        url = parts._replace(netloc=parts.netloc.rpartition("@")[2]).geturl()
        logins.add_password(None, url, unquote(parts.username), unquote(parts.password or ""))
    else:
        with suppress(OSError, netrc.NetrcParseError):
            if login := netrc.netrc(os.environ.get("NETRC")).authenticators(parts.hostname or ""):
                logins.add_password(None, url, login[0], login[2], is_authenticated=True)
    opener = request.build_opener(request.HTTPBasicAuthHandler(logins), request.HTTPDigestAuthHandler(logins))
    opener.addheaders = [("User-Agent", "cairn.hci")]
    return opener.open(url, timeout=STALL)


class Download:
    """The download of one URL."""

    def __init__(self, url: str, name: str, remaining: Callable[[], float]) -> None:
        """Keep the URL, which messages call `name`; `remaining` raises ResourceError when no time is left."""
        self.url, self.name = url, name
        self.remaining = remaining

    def fetch(self, directory: str) -> int:
        """Download the URL into a file without a name."""
        target, path = tempfile.mkstemp(dir=directory)
        os.unlink(path)
        try:
            self.transfer(target, directory)
        except HTTPError as error:
            raise ResourceError(f"{self.name}: the server returned {error.code} {error.reason}.") from error
        except InvalidURL:  # Its text has the query, or a part of the password.
            raise ResourceError(
                f"{self.name} is not a valid URL; write a space as %20, and /, ? or # in a password as %2F, %3F or %23."
            ) from None
        except (OSError, HTTPException, ValueError) as error:
            raise ResourceError(f"{self.name} can't be downloaded: {error}") from error
        return target

    def transfer(self, target: int, directory: str) -> None:
        """Write the response to `target`. Raise ResourceError if it is too large or incomplete."""
        with opened(self.url) as answer:
            length = int(answer.headers.get("Content-Length") or 0)
            free = shutil.disk_usage(directory).free
            if length > free:
                raise ResourceError(
                    f"{self.name} is {format_size(length)}, but {directory} on this node has only {format_size(free)} "
                    "free: choose another tmp_dir."
                )
            while block := answer.read(BLOCK):
                os.write(target, block)
                self.remaining()
        received = os.fstat(target).st_size
        if length and received != length:
            raise ResourceError(
                f"{self.name}: the download stopped after {received} of {length} bytes; run this again."
            )
