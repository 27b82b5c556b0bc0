"""The manager's audit log through a real journald and Debian 13's rsyslog, as the role configures it, to a second one.

Both have a /run and a /dev of their own, so this needs root.
"""

from __future__ import annotations

import json
import socket
import subprocess

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.command import wait
from cairn.models import Edit

from tests.servers.rsyslog import Server, rsyslogd, running
from tests.unit.manager.demo.manager import demo_manager
from tests.unit.manager.demo.served import serve
from tests.unit.roles.common import evaluate

PRIVATE = """
    cd "$0"
    for name in null urandom; do touch dev/$name; mount --bind /dev/$name dev/$name; done
    mount --rbind dev /dev; mount --bind run /run; mount --bind log /var/log
    exec "$@"
"""


class Machine:
    """A journal, and the service that sends it."""

    def __init__(self, home):
        self.home, self.socket = home, home / "run/systemd/journal/dev-log"
        for name in ("run/systemd/journald.conf.d", "dev", "log", "spool", "role"):
            (home / name).mkdir(parents=True)
        (home / "dev/log").symlink_to(self.socket)
        (home / "run/systemd/journald.conf.d/test.conf").write_text("[Journal]\nReadKMsg=no\nAudit=\n")

    def inside(self, *command):
        return ["unshare", "--mount", "sh", "-ec", PRIVATE, str(self.home), *command]

    def configure(self, variable):
        template = "lookup('ansible.builtin.template', 'syslog.conf.j2')"
        nodes = {"hosts": {"node1": {"base_syslog": variable}}}
        text = evaluate(self.home / "role", "base", template, {}, "console", nodes=nodes)
        text = text.replace("/var/spool/cairn-syslog", f"{self.home}/spool").replace("/etc/cairn", str(self.home))
        (self.home / "syslog.conf").write_text(text)
        (self.home / "syslog-authority.pem").write_text(variable.get("authority", ""))

    def sending(self):
        return running(self.inside(*rsyslogd(self.home / "syslog.conf")))

    def journal(self):
        return subprocess.check_output(self.inside("journalctl", "--no-pager"), text=True)

    def say(self, line):
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as journal:
            journal.sendto(f"<14>{line}".encode(), str(self.socket))

    def until(self, condition):
        """Write lines until something has happened."""
        assert wait(lambda: self.say("test: ping") or condition(), 45, pause=0.2)

    def queued(self, word):
        return any(word.encode() in file.read_bytes() for file in self.home.glob("spool/queue.0*"))


@pytest.fixture
def machine(tmp_path_factory):
    found = Machine(tmp_path_factory.mktemp("m"))
    with running(found.inside("/lib/systemd/systemd-journald")):
        assert wait(found.socket.exists, 30, pause=0.05)
        yield found


@pytest.fixture
def server(tmp_path):
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    return Server(tmp_path / "server", "127.0.0.1", port)


def test_a_login_and_a_change_arrive(machine, server, tmp_path):
    machine.configure(server.variable)
    manager = demo_manager(tmp_path)
    manager.settings.journal = machine.socket
    with running(server.command), machine.sending(), serve(manager) as served:
        machine.until(lambda: server.lines("ping"))
        machine.say("ansible-cairn.hci.config_file: Invoked with files=[{'secret': 'Sesame'}]")
        machine.say("python3: ansible-cairn.hci.config_file Invoked with files=[{'secret': 'Sesame'}]")
        machine.say("test: two\nlines")
        with served.client(served.client("").login("ops1", "cairn", "test")) as cairn:
            change = cairn.propose(Edit(host="web1", settings={"vm_vcpus": 3}))
            cairn.apply(change.id)
        machine.until(lambda: server.lines("/apply"))
    manager.inventory.reader.close()
    entries = [json.loads(line.partition("cairn-audit")[2]) for line in server.lines("cairn-audit")]
    found = [(one["kind"], one["who"], one["address"], one["what"], one["result"]) for one in entries]
    assert ("login", "ops1", "127.0.0.1", "POST /api/v1/login", "done") in found
    assert ("change", "ops1", "127.0.0.1", change.title, "done") in found
    assert server.lines("two", "lines")
    assert not server.lines("Sesame")


def test_lines_wait_on_disk_for_a_dead_server(machine, server):
    machine.configure(server.variable)
    with machine.sending() as sender:
        machine.until(lambda: machine.queued("ping"))
        for number in range(2000):
            machine.say(f"test: waited {number}.")
        machine.until(lambda: machine.queued("waited 1999."))
        sender.kill()
    machine.say("test: meanwhile")
    with machine.sending(), running(server.command):
        machine.until(lambda: server.lines("meanwhile"))
    assert len({line.split()[-1] for line in server.lines("waited")}) == 2000


@pytest.mark.parametrize(
    ("wrong", "complaint"), [("name", "not authorized"), ("authority", "certificate verify failed")]
)
def test_nothing_goes_to_an_impostor(machine, server, tmp_path, wrong, complaint):
    other = Server(tmp_path / "other", "127.0.0.1", 0).variable | {"name": "other.example.com"}
    machine.configure(server.variable | {wrong: other[wrong]})
    with running(server.command), machine.sending():
        machine.until(lambda: complaint in machine.journal() and machine.queued("ping"))
    assert not server.lines("ping")


def test_the_name_alone_is_enough(machine):
    machine.configure({"server": "logs.example.com"})
    subprocess.run([*rsyslogd(machine.home / "syslog.conf"), "-N1"], check=True)
    assert 'port="6514"' in (machine.home / "syslog.conf").read_text()
