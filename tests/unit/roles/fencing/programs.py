"""The real guard, fence agents and unfence.py, with the simulated cluster in place of their operating system.

They are loaded once. Whatever they call acts on the node of the task that runs.
"""

from __future__ import annotations

import errno
import io
import json
import math
import re
import subprocess
import sys
from contextlib import contextmanager, nullcontext
from functools import lru_cache, partial
from types import ModuleType
from types import SimpleNamespace as Names
from unittest.mock import patch

from greenlet import getcurrent

from tests.unit.programs import ROOT

PACKAGE = "ansible_collections.cairn.hci.plugins.module_utils"
NAMES = (
    "admin_socket",
    "epochs",
    "ceph_mark",
    "ceph_disks",
    "etcd_mark",
    "mark",
    "processes",
    "roster",
    "unfence",
    "membership",
    "elections",
    "fence_cairn_bmc",
    "silence",
    "ruleset",
    "fence_cairn_storage",
    "systemd",
    "guard",
    "unpowered",
)


def here():
    return getcurrent().node


def kernel():
    return getcurrent().kernel


def sleep(seconds):
    getcurrent().kernel.sleep(seconds)


def nothing(*_arguments, **_options):
    return None


class Rados:
    """A client of the monitors."""

    def __init__(self, conf, **_options):
        self.seconds, self.socket = float(conf["rados_mon_op_timeout"]), conf.get("admin_socket")

    def __enter__(self):
        self.connect()
        return self

    __exit__ = shutdown = nothing

    def connect(self):
        if not here().cluster.ceph.reach(here(), self.seconds):
            raise TimeoutError(errno.ETIMEDOUT, "error connecting to the cluster")

    def conf_get(self, name):
        if name == "admin_socket":
            return self.socket
        return " ".join(node.address for node in here().cluster.nodes)

    def wait_for_latest_osdmap(self):
        ceph = here().cluster.ceph
        ceph.reach(here(), math.inf)
        here().epoch = ceph.epoch
        return 0

    def mon_command(self, text, _data):
        ceph = here().cluster.ceph
        return (0, ceph.command(text), "") if ceph.reach(here(), self.seconds) else (-errno.ETIMEDOUT, b"", "")

    def open_ioctx(self, _pool):
        return nullcontext(Names(stat=nothing))


class Etcd:
    """A client of etcd, whose members come and go like the monitors. Its keys stop no write."""

    def __init__(self, seconds):
        self.seconds = seconds

    close = nothing

    def keys(self):
        if not here().cluster.ceph.reach(here(), self.seconds):
            raise TimeoutError(errno.ETIMEDOUT, "no majority of etcd has answered")
        return here().cluster.ceph.blocklist

    def entry(self, key):
        return key in self.keys()

    def change(self, _head, operations):
        keys = self.keys()
        for change, key in operations:
            change(keys, key)
        here().cluster.log(f"the marks are {sorted(keys)}")
        sleep(0.1)


class Thread:
    def __init__(self, target, args=(), **_options):
        self.work, self.task = partial(target, *args), None

    def start(self):
        self.task = kernel().spawn(here(), self.work)

    def is_alive(self):
        return self.task is not None and self.task.alive

    def join(self, seconds=math.inf):
        kernel().join(self.task, seconds)


def submit(function, *arguments, **options):
    """Stand in for a pool of threads. Its work only begins a little earlier."""
    return Names(result=partial(lambda found: found, function(*arguments, **options)))


def firewall(rules):
    node, grace = here(), re.search(r"timeout (\d+)ms", rules)
    node.closed = '"tun" drop' in rules
    node.apart_at = kernel().now + (int(grace[1]) / 1000 if grace else 0) if "5405-5412 drop" in rules else None
    node.cluster.check()


def run(command, **options):
    """Stand in for subprocess.run."""
    node, text = here(), ""
    if command[0] == "nft":
        firewall(options["input"])
    elif command[0] == "corosync-cmapctl":
        linked = node.cluster.corosync.linked(node, int(re.search(r"node(\d+)", command[-1])[1]))
        text = f"{command[-1]}link0.connected (u8) = {linked:d}\n"
    elif command[0] != "systemctl" and node.pacemaker:
        text = getattr(node.cluster.pacemaker, command[0])(node, command)
    else:
        return Names(returncode=102, stdout=text)
    return Names(returncode=0, stdout=text)


class Popen:
    """The BMC's agent, as fence_cairn_storage runs it."""

    def __init__(self, _program, **_options):
        lines, node = [], here()
        self.task = kernel().spawn(node, node.cluster.programs["fence_cairn_bmc"].main, 0.2, lines)
        self.stdin = nullcontext(Names(write=lambda data: lines.extend(data.decode().split())))

    def poll(self):
        return None if self.task.alive else self.task.result


class Record:
    """The file in /run in which the guard writes down the members."""

    def read_bytes(self):
        return here().record

    def write_text(self, text, **_options):
        here().record = text

    def with_suffix(self, _suffix):
        return self

    replace = nothing


@contextmanager
def opened(path, mode="r", **_options):
    """Another file in /run."""
    file = io.StringIO(here().files.get(path, "") if mode == "r" else "")
    yield file
    here().files[path] = file.getvalue()


class Cgroup:
    """Pacemaker's control group."""

    def __truediv__(self, _name):
        return self

    def write_text(self, *_arguments, **_options):
        here().restart_pacemaker()


class System:
    argv, stderr = ("agent",), None
    stdin = property(lambda _self: getcurrent().stdin)


def settings(**_options):
    nodes = {node.name: {"storage": node.address, "osds": [node.address]} for node in here().cluster.nodes}
    return json.dumps({"pool": "vms", "nodes": nodes})


def corosync_conf(**_options):
    return "".join(f"node {{\n name: {node.name}\n nodeid: {node.id}\n}}\n" for node in here().cluster.nodes)


RADOS = Names(Rados=Rados, Error=TimeoutError, TimedOut=TimeoutError, ObjectNotFound=FileNotFoundError)
ETCD = Names(
    Client=Etcd,
    MISSING=False,
    in_use=lambda: here().cluster.in_etcd,
    settings=lambda: {"members": here().cluster.nodes},
    put=lambda key, _value: (set.add, key),
    delete=lambda key: (set.discard, key),
)
# Each program gets those that it has a name for.
SURROUNDINGS = {
    "time": Names(
        monotonic=lambda: getcurrent().kernel.now,
        time=lambda: getcurrent().kernel.now,
        sleep=sleep,
    ),
    "subprocess": Names(**vars(subprocess) | {"run": run, "Popen": Popen}),
    "threading": Names(Thread=Thread, Lock=nullcontext),
    "ThreadPoolExecutor": lambda: nullcontext(Names(submit=submit)),
    "os": Names(
        environ={"RUNTIME_DIRECTORY": "/run/unit"},
        kill=lambda guest, _signal: here().guests.discard(guest),
        uname=lambda: Names(nodename=here().name),
        getpid=lambda: getcurrent().pid,
        getppid=lambda: getcurrent().creator.pid if getcurrent().creator.alive else 1,
        waitpid=lambda pid, _options: (pid, kernel().join(kernel().tasks[pid])),
        waitstatus_to_exitcode=lambda status: status,
    ),
    "sys": System(),
    # The programs read the same few texts again and again, and never change the result.
    "json": Names(dumps=json.dumps, loads=lru_cache(json.loads)),
    "socket": Names(gethostname=lambda: here().name),
    "syslog": Names(openlog=nothing, syslog=nothing, LOG_ERR=3),
    "RECORD": Record(),
    "CGROUPS": Cgroup(),
    "STATE": Names(mkdir=nothing),
    "EXTERNAL": Names(exists=bool),
    "SETTINGS": Names(read_bytes=settings),
    "rados": RADOS,
    "etcd": ETCD,
    "say": nothing,
    "COROSYNC": Names(read_text=corosync_conf),
    # What reads /proc, forks, or talks to a socket.
    "guests": lambda: sorted(here().guests),
    "active": lambda _service: here().pacemaker,
    "own_taps": tuple,
    "apart": lambda work: kernel().spawn(here(), work).pid,
    "ipmi": lambda given, action, seconds: here().cluster.bmcs[given["ip"]].ask(here(), action, seconds),
    "elect_without": lambda _lost: here().cluster.ceph.elect(),
    "elect_away_from": lambda _lost: here().cluster.ceph.elect(),
    "ask_own": lambda *_question, **_options: f'{{"objecter": {{"map_epoch": {here().epoch}}}}}',
    "watch": nothing,
    "roster": Names(revoke_permit=nothing),
}


def load(mutation=None):
    """Return the programs by name. `mutation` is the name of one, a piece of its source, and what replaces that."""
    found = {}
    with patch.dict(sys.modules, {f"{PACKAGE}.programs.agent": ModuleType(f"{PACKAGE}.programs.agent")}):
        for module in ("base.basics", *(f"programs.agent.{name}" for name in NAMES)):
            name, path = module.rpartition(".")[2], ROOT / f"plugins/module_utils/{module.replace('.', '/')}.py"
            source = path.read_text()
            if mutation and mutation[0] == name:
                assert source.count(mutation[1]) == 1, "the mutation no longer fits the source"
                source = source.replace(*mutation[1:])
            found[name] = sys.modules[f"{PACKAGE}.{module}"] = ModuleType(name)
            names = vars(found[name])
            names["__package__"] = f"{PACKAGE}.{module}".rpartition(".")[0]
            exec(compile(source, path, "exec"), names)
            names |= {key: value for key, value in SURROUNDINGS.items() if key in names} | {
                "print": nothing,
                "open": opened,
            }
    found["guard"].notify = str
    found["guard"].Quorum.listen = lambda quorum: here().listen(quorum)
    # Nothing in the simulation changes faster.
    found["silence"].LOOK = found["unpowered"].LOOK = 0.25
    return found
