"""Whatever happens, a guest that was kept still goes on."""

from __future__ import annotations

from collections.abc import Callable
from types import SimpleNamespace
from typing import Any

import libvirt
import pytest
from ansible_collections.cairn.hci.plugins.module_utils.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.snapshot import still
from ansible_collections.cairn.hci.plugins.module_utils.snapshot.find import FoundVm

CHANNEL = "<domain><devices><channel><target name='org.qemu.guest_agent.0' state='{}'/></channel></devices></domain>"


class FakeDomain:
    """A running domain whose agent may fail. Its methods have the binding's names."""

    def __init__(self, agent: str, *, freezes: bool = True, frozen: int = 1, thawed: int = 1) -> None:
        self.freezes, self.frozen, self.thawed, self.paused = freezes, frozen, thawed, False
        self.did: list[str] = []
        methods: dict[str, Callable[..., Any]] = {
            "XMLDesc": lambda: CHANNEL.format(agent),
            "agentSetResponseTimeout": lambda _seconds: 0,
            "setMetadata": lambda _kind, _text, _prefix, _namespace, _flags: 0,
            "fsFreeze": self.freeze,
            "fsThaw": self.thaw,
        }
        vars(self).update(methods)

    def freeze(self) -> int:
        """Freeze, or fail."""
        self.did.append("freeze")
        if not self.freezes:
            raise libvirt.libvirtError("the agent hangs")
        return self.frozen

    def thaw(self) -> int:
        """Return how many file systems were frozen."""
        self.did.append("thaw")
        return self.thawed

    def state(self) -> list[int]:
        """Return state and reason."""
        return [libvirt.VIR_DOMAIN_PAUSED if self.paused else libvirt.VIR_DOMAIN_RUNNING, 0]

    def suspend(self) -> int:
        """Pause."""
        self.did.append("pause")
        self.paused = True
        return 0

    def resume(self) -> int:
        """Continue."""
        self.did.append("resume")
        self.paused = False
        return 0


@pytest.fixture
def units(monkeypatch: pytest.MonkeyPatch) -> list[str]:
    """The units that would let the VM go on, should this process die."""
    found: list[str] = []

    def run(*command: str, **_options: Any) -> str:
        if command[0] == "systemd-run":
            found.append(next(word for word in command if word.startswith("--unit=")).removeprefix("--unit="))
        else:
            found.remove(command[-1])
        return ""

    monkeypatch.setattr(still, "run", run)
    return found


def keep_still(domain: FakeDomain | None, disks: int, node: str | None = "node1") -> still.Stillness:
    """Keep a VM still, and fail meanwhile."""
    images = tuple(f"vms/web1.disk{number}" for number in range(disks))
    vm = FoundVm("web1", "", images, node=node, domain=domain)
    finder: Any = SimpleNamespace(nodes={"node1"}, address=str, silent={"node1": "node1 is silent"})
    held = still.Stillness(finder, vm)
    with pytest.raises(OSError, match="no snapshot"), held:
        raise OSError("no snapshot")
    return held


@pytest.mark.parametrize(
    ("domain", "disks", "did", "clean"),
    [
        (FakeDomain("connected"), 2, ["freeze", "thaw"], True),
        (FakeDomain("connected", thawed=0), 1, ["freeze", "thaw"], False),  # Something else has thawed it.
        (FakeDomain("connected", freezes=False), 1, ["freeze", "thaw"], False),
        (FakeDomain("connected", freezes=False), 2, ["freeze", "thaw", "pause", "resume"], False),
        # ZFS, or a database without a file system.
        (FakeDomain("connected", frozen=0, thawed=0), 2, ["freeze", "thaw", "pause", "resume"], False),
        (FakeDomain("disconnected"), 1, [], False),
        (FakeDomain("disconnected"), 2, ["pause", "resume"], False),
    ],
)
def test_it_goes_on(domain: FakeDomain, disks: int, did: list[str], clean: bool, units: list[str]) -> None:
    held = keep_still(domain, disks)
    assert domain.did == did
    assert (held.clean, bool(held.why)) == (clean, not clean)
    assert units == []


def test_a_vm_that_is_off_is_clean(units: list[str]) -> None:
    assert keep_still(None, 2, node=None).clean
    assert units == []


def test_several_disks_need_a_vm_that_can_be_kept_still(units: list[str]) -> None:
    class Stubborn(FakeDomain):
        """A domain that can't be paused."""

        def suspend(self) -> int:
            raise libvirt.libvirtError("a job holds it")

    assert keep_still(None, 1).why == "node1 is silent"
    for domain, why in ((None, "node1 is silent"), (Stubborn("disconnected"), "a job holds it")):
        with pytest.raises(ResourceError, match=f"web1 can't be paused.*{why}"):
            keep_still(domain, 2)
    assert units == []


def test_a_vm_that_moves_to_a_node_whose_libvirt_is_silent_for_a_moment(units: list[str]) -> None:
    class Left(FakeDomain):
        """A domain that moves to another node while its disks are still."""

        def thaw(self) -> int:
            raise libvirt.libvirtError("it is gone")

    there = FakeDomain("connected")
    answers = [FoundVm("web1", "", ("vms/web1.disk0",), node="node2", domain=domain) for domain in (None, there)]
    finder: Any = SimpleNamespace(nodes={"node1"}, address=str, silent={}, get=lambda _name: answers.pop(0))
    vm = FoundVm("web1", "", ("vms/web1.disk0",), node="node1", domain=Left("connected"))
    with still.Stillness(finder, vm) as held:
        pass
    assert (there.did, held.clean, units) == (["thaw"], True, [])


def test_an_agent_does_not_control_the_terminal(units: list[str]) -> None:
    class Hostile(FakeDomain):
        """A domain whose agent sets the clipboard, and forges lines of the journal."""

        def freeze(self) -> int:
            error = libvirt.libvirtError("")
            error.err = (1, 10, "\x1b]52;c;aWQK\x07\nweb2: done" * 1000)
            raise error

    why = keep_still(Hostile("connected"), 1).why
    assert why.startswith(r"the guest agent failed: \x1b]52;c;aWQK\x07\nweb2")
    assert len(why) < 1000
    assert units == []
