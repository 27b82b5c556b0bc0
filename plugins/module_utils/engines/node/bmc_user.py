# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Users of a server's own BMC. The commands are those of the IPMI v2.0 specification, sections 22.26 to 22.30.

Private to the collection.
"""

from __future__ import annotations

import re
import secrets
import string
import time
from collections.abc import Iterator
from contextlib import ExitStack, closing, contextmanager, suppress
from typing import NamedTuple

from ...base.resource import Change, Object, Resource, ResourceError, differences, predict, remove
from . import ipmi
from .ipmi import IpmiCommand, IpmiDevice, IpmiError, IpmiRefusal

SET_ACCESS = IpmiCommand("Set User Access", 0x06, 0x43)
GET_ACCESS = IpmiCommand("Get User Access", 0x06, 0x44, 4)
SET_NAME = IpmiCommand("Set User Name", 0x06, 0x45)
GET_NAME = IpmiCommand("Get User Name", 0x06, 0x46)
SET_PASSWORD = IpmiCommand("Set User Password", 0x06, 0x47)
# The operations of Set User Password.
DISABLE, ENABLE, SET, TEST = range(4)
# Completion codes.
WRONG_PASSWORD, WRONG_SIZE, INVALID, FORBIDDEN = 0x80, 0x81, 0xCC, 0xD4
# Bits of Set User Access: whether the others are changed; link authentication; IPMI messaging.
CHANGE, LINK, MESSAGING = 0x80, 0x20, 0x10
LEVELS = {"callback": 1, "user": 2, "operator": 3, "administrator": 4, "oem": 5}
NO_ACCESS = 0x0F
# Slot 1 is the anonymous user's, slot 2 that of the maker's administrator.
FIRST_SLOT = 3
# The name that iLO reports for a free slot.
EMPTY = "(Empty User)"
# iLO restarts when IPMI over LAN is switched on.
RESTART_SECONDS = 120.0

# These special characters need no quotes in a shell or in YAML.
KINDS = (string.ascii_uppercase, string.ascii_lowercase, string.digits, "-_.")
RUNS = f"{string.ascii_lowercase} 01234567890 qwertyuiop asdfghjkl zxcvbnm"


def password() -> str:
    """A random password for any maker's BMC: 15 characters of four kinds, without repetitions or runs like "abc"."""
    while True:
        text = secrets.choice(string.ascii_letters) + "".join(secrets.choice("".join(KINDS)) for _n in range(14))
        small = text.lower()
        runs = any(small[start : start + 3] in RUNS + RUNS[::-1] for start in range(len(text) - 2))
        if all(set(kind) & set(text) for kind in KINDS) and not runs and not re.search(r"(.)\1", small):
            return text


class UserSlot(NamedTuple):
    """A user of the BMC, with its rights on the LAN channel. `enabled` is None if the BMC doesn't report it."""

    name: str
    privilege: str | None
    messaging: bool
    enabled: bool | None
    fixed: bool

    @property
    def usable(self) -> bool:
        """Whether it may log in, as far as the BMC reports it."""
        return self.messaging and self.enabled is not False

    @property
    def free(self) -> bool:
        """Whether it is unused; a user without a name who can log in is still a user."""
        return not (self.name or self.fixed or (self.enabled and self.messaging and self.privilege))


def slot_name(device: IpmiDevice, number: int) -> str:
    """The name in a slot. BMCs have many ways to say that there is none."""
    try:
        name = device.ask(GET_NAME, number).partition(b"\0")[0].strip(b"\xff").decode(errors="replace")
    except IpmiRefusal as refusal:
        if refusal.code != INVALID:
            raise
        return ""
    return "" if name == EMPTY else name


def user_slots(device: IpmiDevice, channel: int) -> dict[int, UserSlot]:
    """All slots that can be read, by number."""
    count, _enabled, fixed = (byte & 0x3F for byte in device.ask(GET_ACCESS, channel, 1)[:3])
    slots = {}
    for number in range(1, count + 1):
        with suppress(IpmiRefusal):
            _count, status, _fixed, access = device.ask(GET_ACCESS, channel, number)[:4]
            slots[number] = UserSlot(
                name=slot_name(device, number),
                privilege=next((name for name, level in LEVELS.items() if level == access & 0x0F), None),
                messaging=bool(access & MESSAGING),
                enabled={1: True, 2: False}.get(status >> 6),
                fixed=number < FIRST_SLOT or number <= fixed,
            )
    return slots


def send_password(device: IpmiDevice, number: int, operation: int, text: str = "", long: bool = False) -> None:
    """Send Set User Password. A password is stored in 16 or in 20 bytes."""
    long = long or len(text) > 16
    device.ask(SET_PASSWORD, number | long << 7, operation, *text.encode().ljust(20 if long else 16, b"\0"))


def has_password(device: IpmiDevice, number: int, text: str) -> bool | None:
    """Whether a user has this password; None if the BMC won't tell."""
    for long in (False, True):
        try:
            send_password(device, number, TEST, text, long)
        except IpmiRefusal as refusal:
            if refusal.code != WRONG_SIZE:
                return False if refusal.code == WRONG_PASSWORD else None
        else:
            return True
    return False


@contextmanager
def _explained() -> Iterator[None]:
    """Turn an error of the BMC into a sentence with a remedy."""
    try:
        yield
    except IpmiError as error:
        remedy = "check its settings, or manage the user in its web interface"
        if isinstance(error, IpmiRefusal) and error.code == FORBIDDEN:
            remedy = "allow changes from the host in its security settings, or manage the user in its web interface"
        raise ResourceError(f"The BMC {error}; {remedy}.") from None


class BmcUsers(Resource):
    """A user is found by its name, which is written first and removed last, so that any run can finish another."""

    plural = "bmc_users"

    def __init__(self, params: Object) -> None:
        """Keep the parameters."""
        super().__init__(params)
        self.device: IpmiDevice
        self.closing = ExitStack()
        self.channel = 0
        self.bmc: Object = {}
        self.slots: dict[int, UserSlot] = {}
        # The users that have the wanted password.
        self.matching: set[str] = set()

    def open(self) -> None:
        """Open the IPMI device, and find the LAN channel."""
        with _explained():
            device = ipmi.open_ipmi()
            if device is None:
                raise ResourceError("This server has no /dev/ipmi0; if it has a BMC, load ipmi_si and ipmi_devintf.")
            self.device = self.closing.enter_context(closing(device))
            self.bmc["maker"] = ipmi.bmc_maker(self.device)
            self.channel, self.bmc["address"] = ipmi.lan_channel(self.device)

    def close(self) -> None:
        """Close the device."""
        self.closing.close()

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the users, and test their passwords."""
        passwords = {item["name"]: item["password"] for item in wanted or [] if item["state"] == "present"}
        found: dict[str, Object] = {}
        with _explained():
            self.bmc["lan"] = ipmi.lan_is_on(self.device, self.channel)
            self.slots = user_slots(self.device, self.channel)
            for number, slot in self.slots.items():
                if slot.name and slot.name not in found:
                    own = {"name": slot.name, "slot": number, "privilege": slot.privilege, "enabled": slot.usable}
                    found[slot.name] = own | self.bmc
                    text = None if slot.fixed else passwords.get(slot.name)
                    if text and len(text.encode()) <= 20 and has_password(self.device, number, text):
                        self.matching.add(slot.name)
        return found

    def normalise(self, wanted: Object, current: Object | None) -> Object:
        """Raise ResourceError for what no BMC accepts, and for the BMC's own users."""
        name, present = wanted["name"], wanted["state"] == "present"
        if not re.fullmatch(r"[!-~]{1,16}", name):
            raise ResourceError(f"{name!r} is not a valid name for a BMC user; use 1 to 16 ASCII characters, no space.")
        if present and not re.fullmatch(r"[ -~]{1,20}", wanted["password"] or ""):
            raise ResourceError(f"{name}: password is missing or invalid; use 1 to 20 ASCII characters.")
        if current and self.slots[current["slot"]].fixed:
            raise ResourceError(f"{name} is the BMC's built-in user in slot {current['slot']}; choose another name.")
        if present and not current and not self._free():
            raise ResourceError(f"{name}: the BMC has no free slot; remove a user in its web interface.")
        return wanted

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Compare rights, password, and IPMI over LAN."""
        lan = differences(self.bmc, {"lan": self.params["lan"]})
        if wanted["state"] == "absent":
            return (remove() if current else []) + lan
        changes = differences(current or {}, {"privilege": wanted["privilege"], "enabled": True})
        if wanted["name"] not in self.matching:
            changes.append(Change("password", "(old)" if current else None, "(new)"))
        return changes + lan

    def predict(self, current: Object | None, wanted: Object, changes: list[Change]) -> Object | None:
        """A new user gets the first free slot, unless that turns out to be locked."""
        if wanted["state"] == "absent":
            return None
        before = current or {"slot": self._free()[0]} | self.bmc
        return predict(before, [change for change in changes if change.field != "password"])

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Change one user, and check that the others are as before."""
        fields = {change.field for change in changes}
        with _explained():
            if fields - {"lan"}:
                number = current["slot"] if current else self._take_slot(wanted["name"])
                if wanted["state"] == "absent":
                    self._clear(number)
                else:
                    self._set_up(number, wanted)
                self._verify(number, wanted)
            if "lan" in fields:
                self._switch_lan(on=self.params["lan"])

    def _free(self) -> list[int]:
        return [number for number, slot in self.slots.items() if slot.free]

    def _take_slot(self, name: str) -> int:
        """Write the name into the first free slot that isn't locked."""
        error = IpmiError("has no free slot")
        for number in self._free():
            try:
                self.device.ask(SET_NAME, number, *name.encode().ljust(16, b"\0"))
            except IpmiRefusal as refusal:
                error = refusal
            else:
                return number
        raise error

    def _set_up(self, number: int, wanted: Object) -> None:
        """Follow the order that most makers accept. The last step shows that the others are done."""
        self._set_password(number, wanted)
        send_password(self.device, number, ENABLE)
        for bits in (0, CHANGE | LINK | MESSAGING):
            self.device.ask(SET_ACCESS, bits | self.channel, number, LEVELS[wanted["privilege"]], 0)

    def _set_password(self, number: int, wanted: Object) -> None:
        """Set the password, and check who has got it: old firmware of Supermicro gives it to ADMIN."""
        name, text = wanted["name"], wanted["password"]
        # Other makers may count a test as a failed login of that user.
        others = [other for other, slot in self.slots.items() if slot.name and other != number]
        others = others if self.bmc["maker"] == "Supermicro" else []
        others = [other for other in others if not has_password(self.device, other, text)]
        try:
            send_password(self.device, number, SET, text)
        except IpmiRefusal as refusal:
            # Some BMCs refuse to set the password that a user has already.
            if name in self.matching:
                return
            if refusal.code == FORBIDDEN:
                raise
            raise ResourceError(f"{name}: the BMC {refusal}; choose a password that meets its policy.") from None
        if hit := [self.slots[other].name for other in others if has_password(self.device, other, text)]:
            raise ResourceError(
                f"{name}: the BMC has given this user's password to {hit[0]}, a bug of its firmware; log in as "
                f"{hit[0]} with that password, change it, and update the firmware."
            )
        if has_password(self.device, number, text) is False:
            raise ResourceError(f"{name}: the BMC has not stored the password; check its policy and its firmware.")

    def _clear(self, number: int) -> None:
        """Take the user's rights away, disable it, and free its slot."""
        self.device.ask(SET_ACCESS, CHANGE | self.channel, number, NO_ACCESS, 0)
        send_password(self.device, number, DISABLE)
        try:
            self.device.ask(SET_NAME, number, *bytes(16))
        except IpmiRefusal:  # Some BMCs have this for an empty name.
            self.device.ask(SET_NAME, number, *b"\xff" * 16)

    def _verify(self, number: int, wanted: Object) -> None:
        """Raise ResourceError unless this slot, and only this one, has changed as requested."""
        before, self.slots = self.slots, user_slots(self.device, self.channel)
        name, own = wanted["name"], self.slots.get(number)
        for other, slot in before.items():
            if other != number and not slot.free and self.slots.get(other) != slot:
                raise ResourceError(
                    f"{name}: the user {slot.name!r} in slot {other} has changed at the same time; check it in the "
                    "BMC's web interface, and update the firmware."
                )
        found = (own.name, own.privilege, own.usable) if own and own.name else None
        if found != ((name, wanted["privilege"], True) if wanted["state"] == "present" else None):
            raise IpmiError(f"has ignored a change of the user {name} in slot {number}")

    def _switch_lan(self, *, on: bool) -> None:
        """Switch IPMI over LAN, and wait for a BMC that restarts then."""
        end = time.monotonic() + RESTART_SECONDS
        while time.monotonic() < end:
            try:
                ipmi.switch_lan(self.device, self.channel, on=on)
                if ipmi.lan_is_on(self.device, self.channel) == on:
                    return
            except IpmiRefusal:
                raise
            except IpmiError:
                pass
            time.sleep(ipmi.PAUSE)
        raise IpmiError(f"has not switched IPMI over LAN {'on' if on else 'off'} after {RESTART_SECONDS:.0f} s")
