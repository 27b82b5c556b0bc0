"""Run the job templates that awx.yml makes through ansible-runner, fed as AWX 24 feeds it, but without a container."""

from __future__ import annotations

import json
import os
import shlex
import shutil
import signal
import subprocess
import sys
import threading
import uuid
from contextlib import suppress
from pathlib import Path
from typing import Any

import ansible_runner
import yaml

ROOT = Path(__file__).resolve().parents[1]
BIN = Path(sys.executable).parent
SETTINGS = {"ANSIBLE_HOST_KEY_CHECKING": "False", "ANSIBLE_INVENTORY_UNPARSED_FAILED": "True"}
# It stands in for each module of awx.awx.
RECORDER = """
import json, os
from ansible.plugins.action import ActionBase

class ActionModule(ActionBase):
    def run(self, tmp=None, task_vars=None):
        with open(os.environ["AWX_RECORD"], "a") as file:
            print(json.dumps([self._task.action.rpartition(".")[2], self._task.args]), file=file)
        return {}
"""


def set_up(folder: Path, inventory: Path) -> dict[tuple[str, str], Any]:
    """Run awx.yml, and return what it would create in AWX, by module and name."""
    plugins = folder / "ansible_collections/awx/awx/plugins"
    for kind in ("action", "modules"):
        (plugins / kind).mkdir(parents=True, exist_ok=True)
        for task in yaml.safe_load((ROOT / "playbooks/awx.yml").read_text())[-1]["tasks"]:
            for name in (key.removeprefix("awx.awx.") for key in task if key.startswith("awx.awx.")):
                (plugins / kind / f"{name}.py").write_text(RECORDER)
    record = folder / "record"
    record.write_text("")
    answers = {"awx_project": "project", "awx_image": "image", "awx_credentials": {}, "awx_name": "mine"}
    command = [BIN / "ansible-playbook", "playbooks/awx.yml", "-i", inventory, "-e", json.dumps(answers)]
    own = {"ANSIBLE_COLLECTIONS_PATH": f"{ROOT}/collections:{folder}", "AWX_RECORD": str(record)}
    output(command, ROOT, os.environ | own)
    return {(kind, args.get("name")): args for kind, args in map(json.loads, record.read_text().splitlines())}


def output(command: list[Any], folder: Path, environment: dict[str, str] | None = None) -> str:
    """Run a command that must succeed."""
    pipes: dict[str, Any] = {"stdin": subprocess.DEVNULL, "capture_output": True, "text": True}
    done = subprocess.run(command, cwd=folder, env=environment, check=False, **pipes)
    assert not done.returncode, done.stdout + done.stderr
    return str(done.stdout)


def unsafe(variables: dict[str, Any]) -> str:
    """YAML in which AWX has marked each text."""
    return "".join(f"{name}: {'!unsafe ' * isinstance(one, str)}{json.dumps(one)}\n" for name, one in variables.items())


class Awx:
    """AWX after awx.yml. Its project is a copy of this repository, with an inventory and a key inside it."""

    def __init__(self, folder: Path, inventory: Path, key: Path) -> None:
        self.folder, self.key, self.jobs = folder, key, []
        self.objects = set_up(folder, inventory)
        self.host_keys = self.objects["credential", "mine: Host keys"]["inputs"]["known_hosts"]
        self.project, source = folder / "project", inventory.relative_to(ROOT)
        names = output(["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"], ROOT).split("\0")
        for name in (name for name in names if name and os.path.lexists(ROOT / name)):
            (self.project / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(ROOT / name, self.project / name, follow_symlinks=False)
        shutil.copytree(inventory.parent, self.project / source.parent, dirs_exist_ok=True)
        # It stands for vm_ssh_keys, without which a job refuses VMs that nobody could log in to.
        public = self.project / f"{key.relative_to(ROOT)}.pub"
        public.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(f"{key}.pub", public)
        (folder / "home").mkdir()
        self.environment = {"PATH": f"{BIN}:/usr/bin:/bin", "HOME": str(folder / "home"), "LANG": "C.UTF-8"}
        command = [BIN / "ansible-inventory", "--list", "--export", "-i", source]
        self.imported = output(command, self.project, self.environment | SETTINGS)

    def launch(self, playbook: str, **answers: Any) -> Job:
        """Start the template of a playbook, such as vm/migrate, with answers to its survey."""
        (template,) = (one for one in self.objects.values() if one.get("playbook") == f"playbooks/{playbook}.yml")
        questions = {one["variable"]: one for one in template["survey_spec"].get("spec", [])}
        assert answers.keys() <= questions.keys()
        # AWX passes the defaults that it finds valid, and so an empty text for an open question.
        texts = {name: "" for name, one in questions.items() if one["type"] in ("text", "password")}
        given = texts | {name: one["default"] for name, one in questions.items() if one["default"] != ""} | answers
        number = len(self.jobs) + 1
        given |= {"awx_job_id": number, "awx_user_name": "alice", "awx_job_template_name": template["name"]}
        given |= {"awx_project_revision": "1" * 40, "awx_host_keys": self.host_keys}
        private, runner = self.folder / f"awx{number}", self.folder / f"runner{number}"
        shutil.copytree(self.project, private / "project", symlinks=True)
        for folder in (private / "env", private / "inventory", private / "cp", runner):
            folder.mkdir()
        own = {name: value.replace("/runner", str(runner), 1) for name, value in template["extra_vars"].items()}
        (private / "env/extravars").write_text(yaml.safe_dump(own) + unsafe(given))
        (private / "env/cmdline").write_text("-u root --diff")
        (private / "inventory/hosts").write_text(f"#!/bin/sh\nprintf %s {shlex.quote(self.imported)}\n")
        (private / "inventory/hosts").chmod(0o700)
        parameters = {"private_data_dir": str(private), "ident": number, "playbook": template["playbook"]}
        parameters |= {"inventory": str(private / "inventory/hosts"), "ssh_key": self.key.read_text()}
        parameters |= {"envvars": SETTINGS | {"ANSIBLE_SSH_CONTROL_PATH_DIR": str(runner / "cp")}}
        self.jobs.append(Job(parameters | {"suppress_env_files": True}, runner, self.environment))
        return self.jobs[-1]


class Job:
    """A job that a worker of ansible-runner runs."""

    def __init__(self, parameters: dict[str, Any], runner: Path, environment: dict[str, str]) -> None:
        self.events, self.status, self.mark = [], "running", uuid.uuid4().hex
        stream = runner.with_suffix(".stream")
        with stream.open("wb") as file:
            ansible_runner.run(streamer="transmit", _output=file, **parameters)
        with stream.open("rb") as file:
            command = [BIN / "ansible-runner", "worker", f"--private-data-dir={runner}"]
            marked = environment | {"POD": self.mark}
            self.worker = subprocess.Popen(command, stdin=file, stdout=subprocess.PIPE, env=marked, cwd=runner)
        options = {"streamer": "process", "quiet": True, "_input": self.worker.stdout, **parameters}
        # Otherwise, it sets handlers of signals, which only the main thread can.
        options |= {"event_handler": self.events.append, "cancel_callback": lambda: False}
        self.reader = threading.Thread(target=self._read, args=(options,), daemon=True)
        self.reader.start()

    def _read(self, options: dict[str, Any]) -> None:
        self.status = ansible_runner.run(**options).status

    def finish(self, seconds: float) -> Job:
        """Wait for the job's end, and then for that of its pod."""
        self.reader.join(seconds)
        self.cancel()
        return self

    def cancel(self) -> None:
        """Kill all processes of this job at once, as the deletion of its pod does."""
        while left := self._processes():
            for signal_number in (signal.SIGSTOP, signal.SIGKILL):
                for process in left:
                    with suppress(ProcessLookupError):
                        os.kill(process, signal_number)
        self.reader.join(30)
        self.worker.wait()
        self.worker.stdout.close()

    def _processes(self) -> list[int]:
        """Those that the worker has started, also if they have left its session."""
        found = []
        for folder in Path("/proc").glob("[0-9]*"):
            with suppress(OSError):
                # ssh overwrites its environment with the name of its socket, which is in the worker's folder.
                marks = (f"POD={self.mark}", f"{self.worker.args[-1].partition('=')[2]}/cp/")
                described = (folder / "environ").read_bytes() + (folder / "cmdline").read_bytes()
                found += [int(folder.name)] if any(one.encode() in described for one in marks) else []
        return found

    @property
    def text(self) -> str:
        """The output in one line."""
        return " ".join(" ".join(event.get("stdout", "") for event in self.events).split())

    @property
    def changed(self) -> list[str]:
        """The tasks that have changed something, each with its host."""
        results = (event["event_data"] for event in self.events if event.get("event") == "runner_on_ok")
        return [f"{one['host']}: {one['task']}" for one in results if one["res"].get("changed")]
