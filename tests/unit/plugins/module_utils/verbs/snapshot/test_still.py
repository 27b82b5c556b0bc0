"""Whatever happens, a guest that was kept still goes on."""

from __future__ import annotations

from collections.abc import Callable
from types import SimpleNamespace
from typing import Any

import libvirt
import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations.claims import Busy
from ansible_collections.cairn.hci.plugins.module_utils.verbs.snapshot import still
from ansible_collections.cairn.hci.plugins.module_utils.verbs.snapshot.find import FoundVm

CHANNEL = "<domain><devices><channel><target name='org.qemu.guest_agent.0' state='{}'/></channel></devices></domain>"


class FakeDomain:
    """A running domain whose agent may fail. Its methods have the binding's names."""

    def __init__(self, agent: str, *, freezes: bool = True, frozen: int = 1, thawed: int = 1) -> None:
        self.freezes, self.frozen, self.thawed, self.paused = freezes, frozen, thawed, False
        self.did: list[str] = []
        self.note: str | None = None
        self.job = libvirt.VIR_DOMAIN_JOB_NONE
        self.timeout = libvirt.VIR_DOMAIN_AGENT_RESPONSE_TIMEOUT_BLOCK
        methods: dict[str, Callable[..., Any]] = {
            "XMLDesc": lambda: CHANNEL.format(agent),
            "agentSetResponseTimeout": lambda seconds: setattr(self, "timeout", seconds),
            "setMetadata": lambda _kind, text, _prefix, _namespace, _flags: setattr(self, "note", text),
            "jobInfo": lambda: [self.job],
            "backupGetXMLDesc": lambda: "",
            "name": lambda: "web1",
            "fsFreeze": self.freeze,
            "fsThaw": self.thaw,
        }
        vars(self).update(methods)

    def metadata(self, *_place: object) -> str:
        """Return the note, or fail as libvirt does."""
        if self.note is None:
            error = libvirt.libvirtError("")
            error.err = (libvirt.VIR_ERR_NO_DOMAIN_METADATA, 10, "metadata not found")
            raise error
        return self.note

    def freeze(self) -> int:
        """Freeze, or fail."""
        self.did.append("freeze")
        if not self.freezes:
            raise libvirt.libvirtError("the agent hangs")
        return self.frozen

    def thaw(self) -> int:
        """Return how many file systems were frozen."""
        assert self.timeout > 0, "libvirt would wait for ever"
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
    left = Left("connected")
    vars(there)["metadata"] = left.metadata
    answers = [FoundVm("web1", "", ("vms/web1.disk0",), node="node2", domain=domain) for domain in (None, there)]
    finder: Any = SimpleNamespace(nodes={"node1"}, address=str, silent={}, get=lambda _name: answers.pop(0))
    vm = FoundVm("web1", "", ("vms/web1.disk0",), node="node1", domain=left)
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


class Hanging(FakeDomain):
    """A domain whose agent answers no request to thaw."""

    def thaw(self) -> int:
        super().thaw()
        raise libvirt.libvirtError("Guest agent is not responding")


class Windows(FakeDomain):
    """A domain that has ended its freeze by itself, and says so once."""

    def thaw(self) -> int:
        super().thaw()
        if self.did.count("thaw") == 1:
            raise libvirt.libvirtError("fsfreeze is limited up to 10 seconds")
        return 0


def stillness(domain: FakeDomain, disks: int = 2) -> still.Stillness:
    """The stillness of a VM that stays on its node."""
    vm = FoundVm("web1", "", tuple(f"vms/web1.disk{number}" for number in range(disks)), node="node1", domain=domain)
    finder: Any = SimpleNamespace(nodes={"node1"}, address=str, silent={}, get=lambda _name: vm)
    return still.Stillness(finder, vm)


@pytest.fixture(autouse=True)
def three_attempts(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(still, "wait", lambda done, _seconds: done() or done() or done())


def test_a_vm_whose_agent_hangs_is_paused_and_thawed_later(units: list[str]) -> None:
    domain = Hanging("connected", freezes=False)
    for _snapshot in range(2):
        with stillness(domain) as held:
            assert domain.paused
        assert (domain.paused, held.clean) == (False, False)
        assert "guest agent" in held.why
    # The agent may still carry out the freeze. systemd refuses a second unit of the same name.
    assert still.THAW in str(domain.note)
    assert len({unit for unit in units if still.THAW in unit}) == len(units) == 2


@pytest.mark.parametrize(
    ("domain", "why"),
    [
        (Windows("connected"), "limited up to 10 seconds"),
        (Hanging("connected"), "not responding"),
        (FakeDomain("connected", thawed=0), "too early"),
    ],
)
def test_several_disks_that_may_have_gone_on_are_refused_and_then_paused(domain, why, units) -> None:
    held = stillness(domain)
    with pytest.raises(still.NotStill, match=f"web1.*{why}"), held:
        assert not domain.paused
    with held:
        assert domain.paused
    assert (domain.did.count("freeze"), domain.paused, held.clean) == (1, False, False)
    assert why in held.why
    assert bool(units) == bool(domain.note) == isinstance(domain, Hanging)


@pytest.mark.usefixtures("units")
def test_one_disk_that_has_gone_on_is_as_after_a_power_cut() -> None:
    with stillness(Windows("connected"), 1) as held:
        pass
    assert not held.clean
    assert "limited up to 10 seconds" in held.why


@pytest.mark.usefixtures("units")
def test_a_pause_that_somebody_ends_is_refused() -> None:
    domain = FakeDomain("disconnected")
    with pytest.raises(still.NotStill, match="resumed"), stillness(domain):
        domain.resume()


def test_the_agent_of_a_paused_vm_is_not_asked(units: list[str]) -> None:
    domain = Hanging("connected", freezes=False)
    domain.paused = True
    with stillness(domain) as held:
        pass
    assert (domain.did, domain.paused, held.why, units) == ([], True, "the VM is paused", [])


def test_a_vm_that_migrates_is_not_touched(units: list[str]) -> None:
    domain = FakeDomain("disconnected")
    domain.job = libvirt.VIR_DOMAIN_JOB_UNBOUNDED
    with pytest.raises(Busy, match="wait for the migration of web1"), stillness(domain):
        pass
    assert (domain.did, domain.note, units) == ([], None, [])


def test_a_vm_that_has_left_its_node_since_it_was_found() -> None:
    def gone() -> str:
        raise libvirt.libvirtError("Domain not found")

    domain = FakeDomain("connected")
    vars(domain)["XMLDesc"] = gone
    with pytest.raises(ResourceError, match="web1: Domain not found"), stillness(domain):
        pass


def test_an_agent_that_hangs_keeps_no_other_forgotten_vm_frozen() -> None:
    domains = [Hanging("connected"), FakeDomain("connected")]
    for domain in domains:
        domain.note = f"<since command='{still.THAW}' at='1'/>"
    assert still.release_forgotten(SimpleNamespace(listAllDomains=lambda _flags: domains)) == ["web1"]
    assert [bool(domain.note) for domain in domains] == [True, False]
