"""Apply is bound to the fields from which the prediction was made. tests/console does the same in a browser."""

from __future__ import annotations

import pytest
from cairn.models import ChangeState

from .conftest import Desk
from .forms import Page

FROM_PAGE = {"HX-Request": "true"}


class Tab:
    """A form in a browser."""

    def __init__(self, desk: Desk, path: str) -> None:
        self.client, self.path, self.values = desk.client, path, desk.form(path).values

    def predict(self, **typed: str) -> str:
        """Type, and wait for the prediction. Return its change."""
        self.values |= typed
        answer = self.client.post(self.path, data=self.values, headers=FROM_PAGE)
        for form in Page(answer.text).forms.values():
            self.values |= form.values
        return self.values["proposal"]

    def apply(self, **typed: str) -> int:
        """Type, and click at once."""
        address = f"/changes/{self.values['proposal']}/apply"
        return self.client.post(address, data=self.values | typed, headers=FROM_PAGE).status_code


@pytest.mark.parametrize(
    ("path", "predicted", "last"),
    [
        ("/vms/own/items/vm_disks/1", {"size": "200"}, {"size": "25"}),
        ("/vms/own/items/vm_disks/new", {}, {"size": "2"}),
        ("/vms/own/remove", {}, {"disks": "delete"}),
        ("/new", {"name": "web7"}, {"password": "typed last"}),
        ("/new", {"name": "web7"}, {"seal": ""}),
        ("/networks/new/security-group", {"name": "web"}, {"name": "web2"}),
    ],
)
def test_only_the_fields_of_the_prediction_are_applied(desk, path, predicted, last):
    tab, before = Tab(desk, path), desk.parts.inventory.head()
    tab.predict(**predicted)
    assert (tab.apply(**last), desk.parts.inventory.head()) == (409, before)
    assert tab.apply(why="A reason is no field") < 400
    assert desk.parts.inventory.head() != before


def test_the_seal_of_one_prediction_applies_no_other(desk):
    first, second = (Tab(desk, "/vms/own/settings/vm_vcpus") for _tab in range(2))
    first.predict(vm_vcpus="2")
    first.values["proposal"] = second.predict(vm_vcpus="3")
    assert first.apply() == 409


def test_a_form_discards_its_own_proposal_and_not_that_of_another_tab(desk):
    first, second = (Tab(desk, "/vms/own/settings/vm_vcpus") for _tab in range(2))
    proposed = [first.predict(vm_vcpus="2"), second.predict(vm_vcpus="3"), second.predict(vm_vcpus="many")]
    assert proposed[2] == ""
    assert [desk.parts.changes.get(one).state for one in proposed[:2]] == [ChangeState.READY, ChangeState.DISCARDED]
    assert first.apply() == 303
