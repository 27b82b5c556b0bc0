from __future__ import annotations

import pytest

from tests.lab.harness import ROOT
from tests.lab.harness.labs import Lab


@pytest.fixture(scope="module")
def west(request):
    """The second lab, which a test creates when it needs it. It is removed at the end of the file."""
    lab, failed = Lab("west"), request.session.testsfailed
    yield lab
    if lab.inventory.exists() and not request.config.getoption("as_is"):
        if request.session.testsfailed > failed:
            folder = ROOT / "build/journals" / f"{request.path.stem}-west"
            folder.mkdir(parents=True, exist_ok=True)
            lab.save_journals(folder)
        lab("down")
