"""A person with a new laptop, who runs bootstrap.yml or xcp.yml in a terminal and answers its questions."""

from __future__ import annotations

import io
import os
import re
import shutil
import signal
import subprocess
import sys
import termios
from dataclasses import dataclass, field
from pathlib import Path

import pexpect

from tests.lab.harness.basics import ROOT, Failure

# ssh finds its folder by /etc/passwd, so the laptop's is mounted over that, for these processes only.
INSIDE = ("unshare", "--mount", "sh", "-c", 'mkdir -p ~/.ssh && mount --bind "$0" ~/.ssh && exec "$@"')
QUESTIONS = {
    "user": "User that can log in:",
    "password": "Password of admin:",
    "root": r"Password of root \(Enter: the same\):",
    "hosts": r"Password of root on the hosts[^:]*:",
    "certificate": "password to this host:",
    "passphrase": "Passphrase of the cluster:",
    "consent": r'(everything as it is|"yes" to go on|"yes" to do this):',
}
ANSWERS = {"user": "admin", "password": "admin-of-lab", "root": "cairn", "consent": "yes"}


def heed_signals() -> None:
    """React to Ctrl-C and a closed terminal, which tests under nohup or in the background would pass on as ignored."""
    for number in (signal.SIGINT, signal.SIGHUP):
        signal.signal(number, signal.SIG_DFL)


class Screen(io.StringIO):
    """Keeps the output, and shows it."""

    def write(self, text: str) -> int:
        """Add to it."""
        sys.stdout.write(text)
        sys.stdout.flush()
        return super().write(text)


@dataclass
class Session:
    """One run in a terminal."""

    terminal: pexpect.spawn
    answers: dict[str, str]
    screen: Screen = field(default_factory=Screen)
    asked: list[str] = field(default_factory=list)

    def until(self, pattern: str = "(?!)") -> bool:
        """Answer questions until a text appears. Return False if the run ends first."""
        self.terminal.logfile_read = self.screen
        while (found := self.terminal.expect([pattern, pexpect.EOF, *QUESTIONS.values()])) > 1:
            self.asked.append(list(QUESTIONS)[found - 2])
            self.type(self.answers[self.asked[-1]])
        return not found

    def type(self, answer: str) -> None:
        """Answer a question. Ansible discards what is typed before it reads single keys, or a password."""
        usual = termios.ICANON | termios.ECHO
        while self.terminal.isalive() and termios.tcgetattr(self.terminal.child_fd)[3] & usual == usual:
            self.watch(0.05)
        self.watch(0.05)
        self.terminal.send(f"{answer}\r")

    def watch(self, seconds: float) -> None:
        """Let the run go on for a while."""
        self.terminal.expect([pexpect.TIMEOUT, pexpect.EOF], timeout=seconds)

    def finish(self) -> int:
        """Answer all questions, and return the status, which is 0 for success."""
        self.until()
        self.terminal.wait()
        return int(self.terminal.status)

    def succeed(self) -> Session:
        """The same; raise Failure unless it succeeds."""
        if self.finish():
            raise Failure(f"The playbook has failed: {self.text[-600:]}")
        return self

    @property
    def text(self) -> str:
        """All output so far, without colors, on one line."""
        return " ".join(re.sub(r"\x1b\[[\d;]*[a-zA-Z]", "", self.screen.getvalue()).split())


class Laptop:
    """A machine without SSH keys, known hosts or inventories."""

    def __init__(self, home: Path, *, new: bool = False, patience: int = 3600) -> None:
        """Use a folder as the home directory. `patience` is the most seconds that a run may take."""
        self.home, self.inventory, self.patience = home, home / "cluster", patience
        if new:
            shutil.rmtree(home, ignore_errors=True)
        (home / ".ssh").mkdir(parents=True, exist_ok=True, mode=0o700)
        self.prefix = [*INSIDE, str(home / ".ssh")]
        own = {"XDG_CONFIG_HOME": str(home / ".config"), "SSH_AUTH_SOCK": ""}
        own["ANSIBLE_SSH_CONTROL_PATH_DIR"] = f"/run/cairn-lab-{os.getpid()}-{id(self)}"
        # Emulated guests answer slowly.
        self.environment = {"ANSIBLE_TIMEOUT": "30", **os.environ, **own}

    def files(self) -> list[str]:
        """All files that it has."""
        return sorted(str(path.relative_to(self.home)) for path in self.home.rglob("*") if path.is_file())

    def bootstrap(self, *variables: str, **answers: str) -> Session:
        """Start bootstrap.yml."""
        return self.play("bootstrap", *variables, **answers)

    def play(self, playbook: str, *variables: str, **answers: str) -> Session:
        """Start a playbook that writes an inventory."""
        words = [word for one in (f"inventory={self.inventory}", *variables) for word in ("-e", one)]
        command = [*self.prefix, "ansible-playbook", f"playbooks/{playbook}.yml", *words]
        options = {"cwd": ROOT, "env": self.environment, "timeout": self.patience, "encoding": "utf-8"}
        terminal = pexpect.spawn(command[0], command[1:], dimensions=(50, 120), preexec_fn=heed_signals, **options)
        return Session(terminal, ANSWERS | answers)

    def run(self, *command: str) -> str:
        """Run a command, and return its output. Raise Failure if it fails."""
        done = subprocess.run(
            [*self.prefix, *command], env=self.environment, capture_output=True, text=True, check=False
        )
        if done.returncode:
            raise Failure(f"{' '.join(command)}: {done.stdout[-300:]} {done.stderr[-300:]}")
        return done.stdout.strip()

    def passphrase(self) -> str:
        """The passphrase of its cluster."""
        return next(self.home.glob(".config/cairn/*.passphrase")).read_text().strip()
