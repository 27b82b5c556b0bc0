# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What playbooks/bootstrap.yml needs on the machine that runs it: SSH, a key, known hosts, the cluster's passphrase.

Private to the collection.
"""

from __future__ import annotations

import hashlib
import os
import secrets
import subprocess
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import TypeVar

from ansible import constants

from ...module_utils.base.command import output, run, succeeds
from ...module_utils.base.config_file import write_atomically
from ...module_utils.base.resource import ResourceError

Answer = TypeVar("Answer")
# The keys that ssh tries without an agent.
USUAL_KEYS = ("id_ed25519", "id_ecdsa", "id_rsa")
# Without letters and digits that look alike. Five groups of five are 123 bits.
ALPHABET = "abcdefghjkmnpqrstuvwxyz23456789"
PATIENCE = int(constants.config.get_config_value("DEFAULT_TIMEOUT"))


def scratch(name: str) -> Path:
    """A file that only this user can reach, and that Ansible removes at the end of the run."""
    return Path(constants.DEFAULT_LOCAL_TMP, name)


def write_safely(path: Path, text: str, mode: int = 0o644) -> None:
    """Write a file so that it is complete or missing, whenever the run is interrupted."""
    path.parent.mkdir(parents=True, exist_ok=True, mode=0o755 if mode & 0o044 else 0o700)
    write_atomically(path, text.encode(), mode)


def host_key_options() -> list[str]:
    """Options with which ssh refuses a changed host key, and accepts a new one for this run only."""
    files = f"UserKnownHostsFile={scratch('known_hosts')} ~/.ssh/known_hosts"
    return ["-o", files, "-o", "StrictHostKeyChecking=accept-new", "-o", "HashKnownHosts=no"]


def new_host_keys() -> list[str]:
    """The fingerprints of the hosts that this run has met first."""
    lines = output("ssh-keygen", "-l", "-f", str(scratch("known_hosts"))).splitlines()
    return sorted(f"{words[2]}  {words[1]}" for words in map(str.split, lines))


def keep_host_keys() -> None:
    """Add the hosts that this run has met first to those that ssh knows."""
    met, known = scratch("known_hosts"), Path.home() / ".ssh/known_hosts"
    if met.exists():
        known.parent.mkdir(exist_ok=True, mode=0o700)
        old = known.read_text(encoding="utf-8", errors="replace").splitlines() if known.exists() else []
        new = [line for line in met.read_text(encoding="utf-8").splitlines() if line not in old]
        with known.open("a", encoding="utf-8") as file:
            file.write("".join(f"\n{line}" for line in new) + "\n" * bool(new))


def knows_host(address: str) -> bool:
    """Whether ssh has a key of a host."""
    return succeeds("ssh-keygen", "-F", address)


def forget_host_key(address: str) -> None:
    """Forget the key of a host that is about to be created."""
    succeeds("ssh-keygen", "-R", address)


def over_ssh(
    target: str, command: str, *options: str, password: str | None = None, text: str = ""
) -> subprocess.CompletedProcess[bytes]:
    """Run a command as user@address, with `text` as its input. The exit code is 255 if ssh itself fails."""
    environment = dict(os.environ)
    how = ["BatchMode=yes"]
    if password is not None:
        how = ["PubkeyAuthentication=no", "NumberOfPasswordPrompts=1"]
        environment |= {"SSH_ASKPASS": str(scratch("askpass")), "SSH_ASKPASS_REQUIRE": "force", "ANSWER": password}
    how += ["ControlPath=none", f"ConnectTimeout={PATIENCE}", "ServerAliveInterval=10", "LogLevel=ERROR"]
    words = ["ssh", *options, *host_key_options(), *(f"-o{option}" for option in how), "--", target, command]
    try:
        return subprocess.run(
            words, input=text.encode(), capture_output=True, env=environment, timeout=12 * PATIENCE, check=False
        )
    except subprocess.TimeoutExpired:
        return subprocess.CompletedProcess(words, 255, b"", b"timed out")


def allow_passwords() -> None:
    """Write the program that tells ssh a password, which is then in no file and on no command line."""
    write_safely(scratch("askpass"), "#!/bin/sh\nprintf '%s\\n' \"$ANSWER\"\n", 0o700)


def at_once(work: Callable[[str], Answer], addresses: Iterable[str]) -> dict[str, Answer]:
    """Do something for all servers at the same time."""
    listed = list(addresses)
    with ThreadPoolExecutor(32) as workers:
        return dict(zip(listed, workers.map(work, listed), strict=True))


def own_key() -> str | None:
    """The public key with which ssh logs in without a question; None if there is none yet."""
    folder, loaded = Path.home() / ".ssh", output("ssh-add", "-L")
    for public in sorted(folder.glob("id_*.pub")):
        line = public.read_text(encoding="utf-8").strip()
        unlocked = public.stem in USUAL_KEYS and succeeds("ssh-keygen", "-y", "-P", "", "-f", str(folder / public.stem))
        if line and (unlocked or " ".join(line.split()[:2]) in loaded):
            return line
    if (folder / USUAL_KEYS[0]).exists():
        raise ResourceError(
            f"{folder / USUAL_KEYS[0]} is locked or has no .pub file beside it; unlock it with ssh-add, or create "
            "that file. Nothing was changed."
        )
    return None


def ensure_own_key() -> str:
    """The same, after creating a key if there is none."""
    if not own_key():
        (Path.home() / ".ssh").mkdir(exist_ok=True, mode=0o700)
        run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", str(Path.home() / ".ssh" / USUAL_KEYS[0]))
    return str(own_key())


def passphrase_file(folder: Path) -> Path:
    """Where the passphrase of an inventory is kept: not in its folder, which people copy and commit."""
    home = Path(os.environ.get("XDG_CONFIG_HOME") or Path.home() / ".config")
    place = hashlib.sha256(bytes(folder.resolve())).hexdigest()[:8]
    return home / "cairn" / f"{folder.resolve().name}-{place}.passphrase"


def new_passphrase() -> str:
    """A passphrase that people can write down."""
    return "-".join("".join(secrets.choice(ALPHABET) for _letter in range(5)) for _group in range(5))
