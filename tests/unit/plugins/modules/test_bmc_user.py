"""The module bmc_user, with a BMC that follows the IPMI specification, except for the quirks of its maker."""

from __future__ import annotations

import copy
import json
import re
from collections.abc import Callable
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.engines.node import bmc_user, ipmi

Run = Callable[..., dict[str, Any]]
FENCE = {"name": "cairn-fence", "password": "Xk4-pT9_mq2.Lw7"}
SUPERMICRO = 10876


@dataclass
class User:
    """A slot. `access` has the bits of Get User Access."""

    name: bytes = bytes(16)
    password: bytes = bytes(16)
    enabled: bool = False
    access: int = 0x0F


def user(name: str, password: str, access: int = 0x34, size: int = 16) -> User:
    """Return a user who can log in."""
    return User(name.encode().ljust(16, b"\0"), password.encode().ljust(size, b"\0"), True, access)


OURS = user(FENCE["name"], FENCE["password"], 0x33)


class Bmc:
    """A BMC with six slots. A quirk gets a command's number and data, and may answer in its place."""

    def __init__(self) -> None:
        self.users = {slot: User() for slot in range(1, 7)} | {2: user("ADMIN", "old"), 3: user("alice", "hers")}
        self.maker, self.channel, self.address = 674, 1, bytes([192, 0, 2, 21])
        self.modes = {0x40: 0x22, 0x80: 0x22}
        self.reports_enabled = True
        self.quirk: Callable[[int, bytes], bytes | None] = lambda _number, _data: None
        self.sent = 0

    def exchange(self, command: ipmi.IpmiCommand, data: bytes, _end: float) -> bytes:
        self.sent += 1
        special = self.quirk(command.number, data)
        return self.answer(command.number, data) if special is None else special

    def answer(self, number: int, data: bytes) -> bytes:
        if number == 0x01:
            return bytes(7) + self.maker.to_bytes(3, "little") + bytes(2)
        if number in {0x45, 0x46, 0x47}:
            return self.of_user(number, self.users[data[0] & 0x3F], data)
        return self.of_channel(number, data) if data[0] & 0x0F == self.channel else b"\xcc"

    def of_channel(self, number: int, data: bytes) -> bytes:
        if number == 0x40:
            self.modes[data[1] & 0xC0] = data[1] & 0x3F
        elif number == 0x41:
            return bytes([0, self.modes[data[1]], 4])
        elif number == 0x43:
            bits = data[0] if data[0] & 0x80 else self.users[data[1]].access
            self.users[data[1]].access = bits & 0x70 | data[2]
        elif number == 0x44:
            status = (0x40 if self.users[data[1]].enabled else 0x80) if self.reports_enabled else 0
            return bytes([0, len(self.users), status, 1, self.users[data[1]].access])
        return {0x02: b"\x00\x11" + self.address, 0x42: bytes([0, self.channel, 4])}.get(number, b"\x00")

    def of_user(self, number: int, own: User, data: bytes) -> bytes:
        if number == 0x46:
            return b"\x00" + own.name
        if number == 0x45:
            own.name = data[1:]
        elif len(data) != (22 if data[0] & 0x80 else 18):
            return b"\xc7"
        elif data[1] == 3 and data[2:] != own.password:
            return b"\x80" if len(data[2:]) == len(own.password) else b"\x81"
        elif data[1] == 2:
            own.password = data[2:]
        elif data[1] < 2:
            own.enabled = bool(data[1])
        return b"\x00"


@pytest.fixture
def bmc(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Bmc:
    """The BMC behind the IPMI device."""
    made = Bmc()
    (tmp_path / "ipmi0").touch()
    monkeypatch.setattr(ipmi, "DEVICES", ("/nonexistent", str(tmp_path / "ipmi0")))
    monkeypatch.setattr(ipmi, "SECONDS", 0.5)
    monkeypatch.setattr(ipmi, "PAUSE", 0.01)
    monkeypatch.setattr(ipmi.IpmiDevice, "exchange", made.exchange)
    return made


def test_create_keep_change_and_remove(bmc: Bmc, run_module: Run) -> None:
    before = copy.deepcopy(bmc.users)
    predicted = run_module("bmc_user", **FENCE, check_mode=True)
    assert bmc.users == before
    created = run_module("bmc_user", **FENCE)
    assert created == predicted
    assert created["bmc_users"] == [
        {"name": "cairn-fence", "slot": 4, "privilege": "operator", "enabled": True, "state": "present"}
        | {"changed": True, "address": "192.0.2.21", "maker": "Dell", "lan": True}
    ]
    assert FENCE["password"] not in json.dumps(created)
    assert bmc.users == before | {4: OURS}
    assert not run_module("bmc_user", **FENCE)["changed"]
    other = FENCE | {"password": "seventeen-letters", "privilege": "administrator"}
    changed = run_module("bmc_user", **other)
    assert changed["diff"]["after"] == {"cairn-fence": {"privilege": "administrator", "password": "(new)"}}
    assert bmc.users[4] == user("cairn-fence", "seventeen-letters", size=20)
    assert [run_module("bmc_user", name="cairn-fence", state="absent")["changed"] for _n in range(2)] == [True, False]
    assert bmc.users | {4: replace(bmc.users[4], password=bytes(16))} == before


def test_two_users_get_two_slots(bmc: Bmc, run_module: Run) -> None:
    run_module("bmc_user", bmc_users=[FENCE, FENCE | {"name": "second"}])
    assert [bmc.users[slot].name.rstrip(b"\0") for slot in (4, 5)] == [b"cairn-fence", b"second"]


def refuse(number: int, start: bytes, code: bytes) -> Callable[[Bmc], None]:
    """Return a quirk: the BMC has this answer for a command whose data begins like this."""
    return lambda bmc: setattr(bmc, "quirk", lambda n, data: code if n == number and data.startswith(start) else None)


def busy(bmc: Bmc) -> None:
    """Let the BMC be busy at every tenth command."""
    bmc.quirk = lambda _number, _data: None if bmc.sent % 10 else b"\xc0"


@pytest.mark.parametrize(
    ("quirk", "slot"),
    [
        pytest.param(lambda bmc: setattr(bmc, "channel", 2), 4, id="channel 2"),
        pytest.param(lambda bmc: setattr(bmc.users[4], "name", b"(Empty User)\0\0\0\0"), 4, id="(Empty User)"),
        pytest.param(lambda bmc: setattr(bmc.users[4], "name", b"\xff" * 16), 4, id="a name of 0xFF"),
        pytest.param(lambda bmc: bmc.users.update({2: User()}), 4, id="slot 2 is empty"),
        pytest.param(lambda bmc: bmc.users.update({4: user("", "anonymous")}), 5, id="a user without a name"),
        pytest.param(lambda bmc: bmc.users.update({6: user("cairn-fence", "lost")}), 6, id="ours is there"),
        pytest.param(lambda bmc: setattr(bmc, "maker", SUPERMICRO), 4, id="a sound Supermicro"),
        pytest.param(refuse(0x45, b"\x04", b"\xd5"), 5, id="a locked slot"),
        pytest.param(refuse(0x46, b"\x03", b"\xd4"), 4, id="a name that can't be read"),
        pytest.param(busy, 4, id="busy"),
    ],
)
def test_the_slot_of_a_user(bmc: Bmc, run_module: Run, quirk: Callable[[Bmc], None], slot: int) -> None:
    quirk(bmc)
    before = copy.deepcopy(bmc.users)
    assert run_module("bmc_user", **FENCE)["bmc_users"][0]["slot"] == slot
    assert bmc.users == before | {slot: OURS}
    assert not run_module("bmc_user", **FENCE)["changed"]


def test_a_password_that_is_stored_in_20_bytes_is_recognized(bmc: Bmc, run_module: Run) -> None:
    bmc.users[4] = user(FENCE["name"], FENCE["password"], 0x33, size=20)
    assert not run_module("bmc_user", **FENCE)["changed"]


def test_a_password_need_not_be_accepted_twice(bmc: Bmc, run_module: Run) -> None:
    bmc.users[4] = replace(OURS, enabled=False)
    refuse(0x47, b"\x04\x02", b"\xcc")(bmc)
    assert run_module("bmc_user", **FENCE)["changed"]
    assert bmc.users[4] == OURS


@pytest.mark.parametrize("reports_enabled", [True, False])
@pytest.mark.parametrize("first", ["present", "absent"])
@pytest.mark.parametrize("then", ["present", "absent"])
def test_a_run_can_be_interrupted_at_any_command(
    bmc: Bmc, run_module: Run, first: str, then: str, reports_enabled: bool
) -> None:
    bmc.reports_enabled = reports_enabled
    start = bmc.users | ({4: OURS} if first == "absent" else {})

    def interrupt(_number: int, _data: bytes) -> None:
        if bmc.sent == last:
            raise InterruptedError(4, "interrupted")

    for last in range(1, 200):
        bmc.users, bmc.modes, bmc.sent, bmc.quirk = copy.deepcopy(start), {0x40: 0x20, 0x80: 0x20}, 0, interrupt
        if not run_module("bmc_user", **FENCE, state=first, lan=True).get("failed"):
            break
        assert not run_module("bmc_user", **FENCE, state=then, lan=True).get("failed"), last
        if then == "present":
            assert (bmc.users, bmc.modes) == (start | {4: OURS}, {0x40: 0x22, 0x80: 0x22}), last
        else:
            assert bmc.users == start | {4: User(password=bmc.users[4].password)}, last
    assert 30 < last < 199


def test_ipmi_over_lan_is_switched_on_only_on_request(bmc: Bmc, run_module: Run) -> None:
    bmc.modes = {0x40: 0x20, 0x80: 0x20}
    assert run_module("bmc_user", **FENCE)["bmc_users"][0]["lan"] is False
    # Like iLO, it restarts, and is silent for longer than a command may take.
    bmc.sent, bmc.quirk = 0, lambda _number, _data: b"" if bmc.modes[0x40] == 0x22 and bmc.sent < 100 else None
    switched = run_module("bmc_user", **FENCE, lan=True)
    assert (switched["diff"]["after"], switched["bmc_users"][0]["lan"]) == ({"cairn-fence": {"lan": True}}, True)


def test_ipmi_over_lan_is_switched_off_with_a_user_that_was_of_no_use(bmc: Bmc, run_module: Run) -> None:
    run_module("bmc_user", **FENCE)
    assert run_module("bmc_user", **FENCE, state="absent", lan=False)["changed"]
    assert bmc.modes == {0x40: 0x20, 0x80: 0x20}
    assert not run_module("bmc_user", **FENCE, state="absent", lan=False)["changed"]


def full(bmc: Bmc) -> None:
    """Fill all slots."""
    bmc.users |= {slot: user(f"user{slot}", "theirs") for slot in (4, 5, 6)}


@pytest.mark.parametrize(
    ("quirk", "options", "message"),
    [
        (None, {"name": "ADMIN"}, "ADMIN is the BMC's built-in user in slot 2; choose another name."),
        (None, {"name": "ADMIN", "state": "absent"}, "ADMIN is the BMC's built-in user in slot 2;"),
        (None, {"name": "seventeen-letters"}, "'seventeen-letters' is not a valid name for a BMC user;"),
        (None, {"password": None}, "cairn-fence: password is missing or invalid;"),
        (full, {}, "cairn-fence: the BMC has no free slot;"),
        (refuse(0x45, b"", b"\xd4"), {}, "The BMC refuses Set User Name with completion code 0xD4; allow changes"),
        (refuse(0x46, b"\x03", b"\xc3"), {}, "The BMC does not answer;"),
        (refuse(0x44, b"", b"\x00"), {}, "The BMC gives an incomplete answer to Get User Access;"),
        (lambda bmc: setattr(bmc, "address", bytes(4)), {}, "The BMC has no IPv4 address;"),
    ],
)
def test_a_refusal_changes_nothing(
    bmc: Bmc, run_module: Run, quirk: Callable[[Bmc], None] | None, options: dict[str, Any], message: str
) -> None:
    if quirk:
        quirk(bmc)
    before = copy.deepcopy(bmc.users)
    assert run_module("bmc_user", **FENCE | options)["msg"].startswith(message)
    assert bmc.users == before


def misdirect(wrong: int, start: bytes, slot: bytes) -> Callable[[Bmc], None]:
    """Return a quirk: a Supermicro carries out a command for another slot."""

    def set_up(bmc: Bmc) -> None:
        bmc.maker = SUPERMICRO
        bmc.quirk = lambda number, data: (
            bmc.answer(number, slot + data[len(start) :]) if number == wrong and data.startswith(start) else None
        )

    return set_up


@pytest.mark.parametrize(
    ("quirk", "message"),
    [
        (misdirect(0x47, b"\x04\x02", b"\x02\x02"), "the BMC has given this user's password to ADMIN"),
        (misdirect(0x47, b"\x04", b"\x02"), "the BMC has given this user's password to ADMIN"),
        (misdirect(0x43, b"\x01\x04", b"\x01\x03"), "the user 'alice' in slot 3 has changed"),
        (refuse(0x47, b"\x04\x02", b"\x00"), "the BMC has not stored the password"),
        (refuse(0x47, b"\x04\x02", b"\xcc"), "choose a password that meets its policy"),
        (refuse(0x43, b"", b"\x00"), "The BMC has ignored a change of the user cairn-fence in slot 4"),
    ],
)
def test_faulty_firmware_is_noticed(bmc: Bmc, run_module: Run, quirk: Callable[[Bmc], None], message: str) -> None:
    quirk(bmc)
    assert message in run_module("bmc_user", **FENCE)["msg"]


@pytest.mark.parametrize(
    ("changes", "described"),
    [
        ({}, {}),
        ({"modes": {0x80: 0x20}, "maker": 1}, {"lan": False, "maker": "unknown"}),
        ({"channel": 0}, {"address": None, "lan": False, "problem": "has no LAN channel"}),
        ({"address": bytes([169, 254, 95, 118])}, {"address": None, "lan": False, "problem": "has no IPv4 address"}),
        ({"quirk": lambda *_: b""}, {"maker": "unknown", "address": None, "lan": False, "problem": "does not answer"}),
    ],
)
def test_describe(bmc: Bmc, changes: dict[str, Any], described: dict[str, Any]) -> None:
    vars(bmc).update(changes)
    assert ipmi.describe() == {"maker": "Dell", "address": "192.0.2.21", "lan": True, "problem": None} | described


def test_a_server_without_an_ipmi_device(run_module: Run, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(ipmi, "DEVICES", ("/nonexistent",))
    assert ipmi.describe() is None
    assert run_module("bmc_user", **FENCE)["msg"].startswith("This server has no /dev/ipmi0;")
    monkeypatch.setattr(ipmi, "DEVICES", ("/dev/null",))
    assert (ipmi.describe() or {})["problem"] == "does not answer (Inappropriate ioctl for device)"


def test_passwords_meet_the_policies_of_all_makers() -> None:
    passwords = {bmc_user.password() for _n in range(200)}
    assert len(passwords) == 200
    for text in passwords:
        assert re.fullmatch(r"(?=.*[A-Z])(?=.*[a-z])(?=.*\d)(?=.*[-_.])[A-Za-z][\w.-]{14}", text)
        assert not re.search(r"(.)\1|abc|321", text.lower())
