# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check whether the sources of packages and images can be used; called only if something must be downloaded.

Private to the collection.
"""

from __future__ import annotations

import re
import shlex
import shutil
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path
from urllib.error import HTTPError, URLError
from urllib.request import OpenerDirector, Request, build_opener

from ...base.command import output, start
from ...base.resource import Object

TIMEOUT = 5.0
# Seconds for apt, because all facts of a node have only a minute. A source that is still sending by then works.
PATIENCE = 25
# The exit status of timeout(1) when the time is up.
TIME_UP = 124
# apt reads this after the node's configuration. It runs no hooks, and writes only to the folder.
SETTINGS = """
#clear APT::Update::Pre-Invoke;
#clear APT::Update::Post-Invoke;
#clear APT::Update::Post-Invoke-Success;
#clear APT::Update::Post-Invoke-Stats;
Dir::State::Lists "{folder}/lists";
Dir::Cache::pkgcache "";
Dir::Cache::srcpkgcache "";
pkgCacheFile::Generate "false";
APT::Update::Error-Mode "any";
Acquire::Languages "none";
Acquire::Retries "1";
Acquire::Retries::Delay "false";
Acquire::http::Timeout "8";
Acquire::https::Timeout "8";
quiet "1";
"""
# For sources that the node doesn't have yet.
INSTEAD = 'Dir::Etc::SourceList "/dev/null";\nDir::Etc::SourceParts "{folder}";\n'
# Such as "Err:2 http://deb.debian.org/debian trixie/main amd64 Packages", and the reason in the next line.
FAILURE = re.compile(r"^Err:\d+ (cdrom:.*(?= \S+ \w*Release$)|\S+) ?(\S*).*\n +(.*)", re.MULTILINE)


def stanza(options: Object) -> str:
    """The text of a .sources file with these fields, each a list or a string (man 5 sources.list)."""
    fields = {
        name.lower().replace("_", "-"): " ".join(map(str, value)) if isinstance(value, list) else str(value)
        for name, value in options.items()
    }
    usual = {"types": "deb"} | ({} if fields.get("suites", "").endswith("/") else {"components": "main"})
    return "".join(f"{name}: {value}\n" for name, value in (usual | fields).items())


def copy_lists(folder: Path) -> None:
    """Copy the node's package lists, so that apt fetches only what has changed, and objects to what it would there."""
    (folder / "partial").mkdir(parents=True)
    for line in shlex.split(output("apt-config", "shell", "LISTS", "Dir::State::Lists/d")):
        for file in Path(line.removeprefix("LISTS=")).glob("*_*"):
            if re.search(r"(Release|Packages|Sources)(\.\w+)?$", file.name):
                with suppress(FileNotFoundError):  # apt's timer may be at work.
                    shutil.copy2(file, folder)


def stalled(text: str) -> list[tuple[str, str, str]]:
    """The sources that have sent nothing, and that apt was still retrying when its time was up."""
    asked = re.findall(r"^Ign:\d+ (\S+) (\S+) InRelease$", text, re.MULTILINE)
    answered = set(re.findall(r"^(?:Get|Hit):\d+ (\S+) (\S+) ", text, re.MULTILINE))
    return [(*source, f"no answer within {PATIENCE} s") for source in asked if source not in answered]


def failures(text: str, *, finished: bool) -> list[Object]:
    """The sources that the output of apt-get update complains about, each once and without a password."""
    text = re.sub(r"://[^/\s]*@", "://", text)
    errors, failed = re.findall(r"^E: (.*)", text, re.MULTILINE), FAILURE.findall(text)
    # apt also reports files that it can do without. Its summary has only what counts.
    fatal = [(uri, *rest) for uri, *rest in failed if any(uri in error for error in errors)]
    found: dict[tuple[str, str], str] = {}
    for uri, suite, reason in (fatal or failed) if finished else failed + stalled(text):
        found.setdefault((uri, suite), " ".join(reason.split()).rstrip("."))
    if errors and not found:
        found["/etc/apt", ""] = errors[0].rstrip(".")
    return [{"uri": uri, "suite": suite, "reason": reason} for (uri, suite), reason in found.items()]


def update(instead: Object | None) -> list[Object]:
    """Rehearse apt-get update with the node's sources, or with one `instead`. Return those that fail."""
    with tempfile.TemporaryDirectory(prefix="cairn-apt-") as name:
        folder = Path(name)
        folder.chmod(0o711)  # apt downloads as the user _apt.
        (folder / "apt.conf").write_text((SETTINGS + (INSTEAD if instead else "")).format(folder=folder), "utf-8")
        if instead:
            (folder / "lists/partial").mkdir(parents=True)
            (folder / "new.sources").touch(0o600)
            (folder / "new.sources").write_text(stanza(instead), "utf-8")
        else:
            copy_lists(folder / "lists")
        command = ("timeout", str(PATIENCE), "apt-get", f"--config-file={folder}/apt.conf", "update")
        with start(*command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as process:
            text = process.communicate()[0]
    return failures(text, finished=process.returncode != TIME_UP) if process.returncode else []


def unreachable(repositories: list[Object]) -> list[Object]:
    """The node's sources, and those of `repositories`, that apt can't use, each with the reason."""
    # A full disk has a message of its own.
    with suppress(OSError), ThreadPoolExecutor() as pool:
        found = [one for some in pool.map(update, [None, *filter(None, repositories)]) for one in some]
        return list({(one["uri"], one["suite"]): one for one in found}.values())
    return []


def refusal(opener: OpenerDirector, request: Request) -> str | None:
    """Return why a request fails, or None if it succeeds."""
    try:
        opener.open(request, timeout=TIMEOUT).close()
    except HTTPError as error:
        return f"{error.code} {error.reason}"
    except (URLError, OSError, ValueError) as error:
        return str(getattr(error, "reason", error))
    return None


def unreachable_urls(urls: list[str]) -> dict[str, str]:
    """Why URLs can't be fetched, by URL. Requests the first byte, because not all servers support HEAD."""
    opener = build_opener()
    asked = {url: refusal(opener, Request(url, headers={"Range": "bytes=0-0"})) for url in urls}
    return {url: reason for url, reason in asked.items() if reason}
