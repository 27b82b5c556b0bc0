"""A simulated manager behind a bad network, and somebody with two tabs."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from .hasty import Hasty
from .network import Network, Sent

APPLY = ":is(#buttons, .new .actions) [form=act].main"


class Desk:
    """What a test of forms works with."""

    def __init__(self, served, network: Network, user: Hasty, tabs: list[str]) -> None:
        self.parts, self.cairn, self.network, self.user, self.tabs = served.parts, served.client(), network, user, tabs

    def done(self) -> tuple[str, list[str]]:
        """Return all that has happened: the inventory's commit, and the runs that are no predictions."""
        return self.parts.inventory.head(), [run.id for run in self.parts.runs.list(limit=1000) if not run.check]

    def vm(self, name: str):
        return next(vm for vm in self.parts.cluster.now.vms if vm.name == name)

    @contextmanager
    def network_is(self, fault: str) -> Iterator[None]:
        setattr(self.network, fault, True)
        try:
            yield
        finally:
            setattr(self.network, fault, False)

    @contextmanager
    def offline(self) -> Iterator[None]:
        self.user.browser.execute_cdp_cmd("Network.setBlockedURLs", {"urls": ["*"]})
        try:
            yield
        finally:
            self.user.browser.execute_cdp_cmd("Network.setBlockedURLs", {"urls": []})

    @contextmanager
    def second_tab(self) -> Iterator[None]:
        self.user.browser.switch_to.window(self.tabs[1])
        try:
            yield
        finally:
            self.user.browser.switch_to.window(self.tabs[0])

    def click(self, find) -> Sent:
        """Click a button, which a live part may just replace. Return the request, once it is answered."""
        before = len(self.network.sent)
        self.user.wait(lambda: find().click() is None, "the button")

        def answered() -> list[Sent]:
            return [one for one in self.network.sent[before:] if one.status and not one.predicts]

        self.user.wait(lambda: bool(answered()), "the answer")
        return answered()[0]

    def apply(self) -> Sent:
        return self.click(lambda: self.user.one(APPLY))
