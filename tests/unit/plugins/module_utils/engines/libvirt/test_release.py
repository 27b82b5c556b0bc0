"""Nothing but the migration resumes a copy. The domains are those of libvirt's test driver."""

from __future__ import annotations

import os
import subprocess
import sys
from contextlib import suppress
from types import SimpleNamespace

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt import arrival, release
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.power import Guest
from ansible_collections.cairn.hci.plugins.module_utils.programs.agent import vm as agent
from ansible_collections.cairn.hci.plugins.module_utils.verbs.snapshot import still
from ansible_collections.cairn.hci.plugins.module_utils.verbs.snapshot.find import FoundVm

libvirt = pytest.importorskip("libvirt")

XML = """<domain type='test'><name>web1</name><uuid>0e6b1a50-0c5c-4f5e-9d53-6f1c1b1d0001</uuid><memory>1024</memory>
<os><type>hvm</type></os></domain>"""


@pytest.fixture
def paused(tmp_path):
    """Return a new domain that a snapshot has paused long ago."""
    (tmp_path / "node.xml").write_text("<node/>")

    def create(xml=XML, note="<since command='resume' at='1'/>"):
        domain = libvirt.open(f"test://{tmp_path}/node.xml").createXML(xml)
        domain.suspend()
        live = libvirt.VIR_DOMAIN_AFFECT_LIVE
        domain.setMetadata(libvirt.VIR_DOMAIN_METADATA_ELEMENT, note, release.PREFIX, release.NAMESPACE, live)
        domain.jobInfo = lambda: [libvirt.VIR_DOMAIN_JOB_NONE]
        return domain

    return create


def shut_down(domain):
    domain.shutdown = list
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(agent, "try_with", lambda _name, action: action(domain))
        agent.ask_to_stop("web1")


@pytest.mark.parametrize(
    "resume",
    [
        lambda domain: still.release_forgotten(domain.connect()),
        lambda domain: release.let_go(domain, release.RESUME, ""),
        lambda domain: Guest(domain).hold(paused=False),
        lambda domain: Guest(domain).start(),
        arrival.resume_guest,
        shut_down,
    ],
)
@pytest.mark.parametrize("copy", [False, True])
def test_a_guest_is_resumed_but_no_copy(paused, resume, copy):
    domain = paused(arrival.marked(XML, running=True) if copy else XML)
    with suppress(ResourceError):
        resume(domain)
    assert domain.state()[0] == (libvirt.VIR_DOMAIN_PAUSED if copy else libvirt.VIR_DOMAIN_RUNNING)


def test_a_thaw_that_is_due_outlasts_a_pause(paused):
    domain = paused(note=None)
    release.write_note(domain, release.THAW, "first")
    release.write_note(domain, release.RESUME, "second")
    assert not release.let_go(domain, release.RESUME, "first")
    assert not release.release_overdue(domain)
    assert release.let_go(domain, release.RESUME, "second")
    assert release.read_note(domain) == {release.THAW: "first"}


def test_the_unit_runs_without_the_collection_and_ends_when_the_guest_runs(paused, monkeypatch):
    """In a new process, the test driver has a running domain `test`."""
    commands = []
    monkeypatch.setattr(still, "run", lambda *words, **_options: commands.append(words))
    finder = SimpleNamespace(nodes=["default"], address=lambda node: f"test:///{node}")
    domain = paused()
    with still.Stillness(finder, FoundVm("test", "", ("vms/a", "vms/b"), node="default", domain=domain)):
        pass
    shell, option, script, *words = commands[0][commands[0].index("sh") :]
    assert "$" not in "".join(words), "systemd would expand it"
    assert words[2] == str(os.getpid())
    with subprocess.Popen(["true"]) as ended:
        words[2] = str(ended.pid)
    subprocess.run([shell, option, script.replace("/usr/bin/python3", sys.executable), *words], check=True, timeout=60)
