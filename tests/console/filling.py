"""Fills in a form by trial and error."""

from __future__ import annotations

from itertools import count

from .answers import ANSWERS, look_up
from .hasty import Field, Hasty
from .walk import Found

OBJECTION = ".bad[role=alert]:not(:empty, [hidden])"
VMS = {"ops1": "erp1", "shop1": "web1"}  # for each user, the VM whose forms stand for those of all VMs
NAMING_VMS = {"vm", "vms", "over"}
MOST_GUESSES = 8
NO_GUESS = "No guess fits. Put an example in the field's help, or a line in answers.py. The form said:"
NUMBERS = count(1)


class Filling:
    """Opens a form, and remembers what has been tried in it."""

    def __init__(self, user: Hasty, form: Found) -> None:
        user.open_form(form)
        self.user, self.form, self.word = user, form, f"new{next(NUMBERS)}"
        self.first = user.values(form.action)
        self.tried: set[tuple[str, str]] = set()
        self.objections: list[str] = []

    def fields(self) -> list[Field]:
        """Return the fields that can be seen, and those that the form objects to."""
        return [one for one in self.user.fields(self.form.action) if one.shown or one.wrong]

    def enter_answers(self) -> bool:
        """Type what nobody could guess. Return whether there is such a thing."""
        answers = look_up(ANSWERS, self.form.action) or {}
        for name, value in answers.items():
            self._enter(next(one for one in self.user.fields(self.form.action) if one.name == name), value)
        return bool(answers)

    def guess(self) -> bool:
        """Change one field, if there is anything left to try.

        It is one that the form objects to, else an empty one. The last resort is its old value.
        """
        fields = sorted(self.fields(), key=lambda field: (not field.wrong, bool(field.value)))
        for field, value in ((one, value) for one in fields for value in self._guesses(one)):
            if value != field.value and (field.name, value) not in self.tried:
                self.tried.add((field.name, value))
                self._enter(field, value)
                return True
        return False

    def correct(self) -> None:
        """Guess at a form that can't be applied as it is."""
        self.objections.append(" ".join(self.user.text(f"{OBJECTION}, #outcome").split()))
        if len(self.tried) == MOST_GUESSES or not self.guess():
            raise AssertionError("\n".join([NO_GUESS, *self.objections]))

    def _guesses(self, field: Field) -> list[str]:
        if field.name in NAMING_VMS and not field.numeric:
            return [VMS[self.user.name]]
        return [*field.guesses(self.word), self.first.get(field.name, "")]

    def _enter(self, field: Field, value: str) -> None:
        self.user.enter(field, value)
        if field.choices and not self.form.predicts:  # Another VM has another list of snapshots.
            self.user.await_answers()
