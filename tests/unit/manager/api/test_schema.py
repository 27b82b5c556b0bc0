"""The API answers whatever comes, and answers as its description says. `make test-api` tries much more."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
import schemathesis
from cairn.server.app import create_app
from cairn.server.inventory.reader import Reader
from hypothesis import HealthCheck, given, settings
from schemathesis.python.asgi import shutdown_lifespans
from schemathesis.specs.openapi.checks import positive_data_acceptance

from ..demo.manager import TOKEN, demo_manager

TWICE = settings(max_examples=2, deadline=None, suppress_health_check=list(HealthCheck), database=None)


def test_answers_are_as_described(tmp_path: Path, reader: Reader, request: pytest.FixtureRequest) -> None:
    # Schemathesis would keep the manager running beside all later tests.
    request.addfinalizer(shutdown_lifespans)
    manager = demo_manager(tmp_path, reader)
    description = schemathesis.openapi.from_asgi("/api/v1/openapi.json", create_app(manager.settings, manager))

    def check(case: Any) -> None:
        # Whether a host exists or a value makes sense is more than a description can say.
        case.call_and_validate(headers={"Authorization": f"Bearer {TOKEN}"}, excluded_checks=[positive_data_acceptance])

    # The events never end.
    found: Any = description.exclude(path="/api/v1/events").get_all_operations()
    operations = [each.ok() for each in found]
    assert len(operations) > 30
    for operation in operations:
        examples: Any = given(operation.as_strategy())
        TWICE(examples(check))()
