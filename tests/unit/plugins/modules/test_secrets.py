"""Modules neither log their options on the node nor return secret ones."""

from __future__ import annotations

import json
import shlex
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from ansible.module_utils import basic

KEY = "-----BEGIN PRIVATE KEY-----\nMIGHAgEAMBMGByqGSM49\nAwEHBG0wawIBAQQg\n-----END PRIVATE KEY-----\n"
PASSWORD = """it's "5\\tars\""""
SEED = {"name": "web1", "file": "/nonexistent/web1.iso", "user_data": {"password": PASSWORD}}
BMC = {"name": "node1", "address": "127.0.0.1", "port": 9, "user": "admin", "password": PASSWORD, "type": "ipmi"}
CASES = {
    "a file of several": ("config_file", {"files": [{"path": "KEY", "secret": KEY}]}),
    "a file": ("config_file", {"path": "KEY", "secret": KEY}),
    "a file whose folder can't be made": ("config_file", {"files": [{"path": "/proc/none/key", "secret": KEY}]}),
    "a monitor": ("ceph_mon", {"mons": [{"name": "node1", "key": KEY}], "timeout": 1}),
    "an option of Ceph": ("ceph_config", {"sections": [{"name": "mgr", "options": {"password": PASSWORD}}]}),
    "a seed": ("cloud_init_seed", SEED),
    "one of several seeds": ("cloud_init_seed", {"seeds": [SEED]}),
    "a step": ("selftest_probe", {"step": "probe", "bmc": {key: BMC[key] for key in BMC.keys() - {"port", "type"}}}),
    "a BMC": ("node_info", {"bmc": BMC}),
}


@pytest.mark.parametrize(("name", "options"), CASES.values(), ids=CASES)
def test_a_module_does_not_reveal_its_options(
    run_module: Callable[..., dict[str, Any]],
    monkeypatch: pytest.MonkeyPatch,
    tmp_path: Path,
    name: str,
    options: dict[str, Any],
) -> None:
    logged: list[str] = []
    # ansible-core 2.22 logs from a separate module.
    monkeypatch.setattr(sys.modules.get("ansible.module_utils._internal._logging", basic), "has_journal", False)
    monkeypatch.setattr("syslog.syslog", lambda _priority, text: logged.append(text))
    given = json.loads(json.dumps(options).replace('"KEY"', json.dumps(str(tmp_path / "key"))))
    answer = run_module(name, check_mode=True, **given)
    told = json.dumps(answer) + "".join(logged)
    pieces = [
        *KEY.splitlines()[1:3],
        *(json.dumps(PASSWORD)[1:-1], PASSWORD, repr(PASSWORD)[1:-1], shlex.quote(PASSWORD)),
    ]
    assert [piece for piece in pieces if piece in told] == []
