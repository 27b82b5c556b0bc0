"""A simulated manager behind a bad network, and somebody with two tabs."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager, suppress

from ansible_collections.cairn.hci.plugins.module_utils.base.command import wait
from cairn.errors import Refused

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
    def taken_back(self) -> Iterator[None]:
        """Leave the inventory and the cluster as they are now: the next form may need what this one takes away."""
        head, now = self.parts.inventory.head(), self.parts.cluster.now
        yield
        if self.parts.inventory.head() != head:
            change = next(one for one in self.parts.inventory.history.list() if one.merged)
            with suppress(Refused):
                self.cairn.apply(self.cairn.revert(change.id).id)
        self.parts.cluster.change(vms=now.vms, nodes=now.nodes, problems=now.problems)

    @contextmanager
    def network_is(self, fault: str) -> Iterator[None]:
        setattr(self.network, fault, True)
        try:
            yield
        finally:
            setattr(self.network, fault, False)

    @contextmanager
    def offline(self) -> Iterator[None]:
        self.user.browser.execute_cdp_cmd("Network.enable", {})
        self.user.browser.execute_cdp_cmd("Network.setBlockedURLs", {"urls": ["*"]})
        try:
            yield
        finally:
            self.user.browser.execute_cdp_cmd("Network.setBlockedURLs", {"urls": []})
            self.user.browser.execute_cdp_cmd("Network.disable", {})

    @contextmanager
    def second_tab(self) -> Iterator[None]:
        self.user.browser.switch_to.window(self.tabs[1])
        try:
            yield
        finally:
            self.user.browser.switch_to.window(self.tabs[0])

    def click(self, find, *, predicts: bool = False) -> Sent:
        """Click a button, which a live part may just replace. Return the first request that is answered.

        The page asks for predictions by itself, so these only count if it is the button that `predicts`.
        """
        before = len(self.network.sent)
        self.user.wait(lambda: find().click() is None, "the button")

        def answered() -> list[Sent]:
            return [one for one in self.network.sent[before:] if one.status and (predicts or not one.predicts)]

        assert wait(lambda: bool(answered()), self.user.patience, pause=0.01), "The manager has not answered."
        return answered()[0]

    def apply(self) -> Sent:
        return self.click(lambda: self.user.one(APPLY))
