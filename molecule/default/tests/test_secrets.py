"""Check that site.yml has leaked no secrets."""

from __future__ import annotations

from pathlib import Path

from tests.lab.harness.leaks import Lab


def test_no_secret_is_in_a_journal_a_log_or_a_file_that_others_can_read(inventory: Path) -> None:
    lab = Lab(inventory)
    secrets = lab.secrets()
    assert len(set(secrets.values())) > 20, "secrets are missing from the search"
    assert sorted(lab.search(secrets)) == []
