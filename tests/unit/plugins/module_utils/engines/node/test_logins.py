"""The SSH keys of the manager and the storage VMs follow the inventory."""

from __future__ import annotations

from types import SimpleNamespace

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base import resource
from ansible_collections.cairn.hci.plugins.module_utils.engines.node import logins

ANN, BOB, EVE = (f"ssh-ed25519 AAAA{name} {name}@laptop" for name in ("ann", "bob", "eve"))
MANAGER = "ssh-ed25519 AAAAown cairn-manager@console"
TURNED_AWAY = f'command="echo Please log in as debian" {BOB}'


@pytest.fixture
def machine(tmp_path, monkeypatch):
    """cloud-init has let Ann and Bob in, and somebody has added Eve. A run returns the keys of debian and root."""
    files = {name: tmp_path / name / ".ssh/authorized_keys" for name in ("debian", "root")}
    for file, lines in zip(files.values(), ([ANN, BOB, EVE], [TURNED_AWAY, MANAGER]), strict=True):
        file.parent.mkdir(parents=True)
        file.write_text("\n".join(lines))
    users = [SimpleNamespace(pw_name=name, pw_dir=tmp_path / name) for name in (*files, "nobody")]
    monkeypatch.setattr(logins.pwd, "getpwall", lambda: users)
    monkeypatch.setattr(logins, "RECORD", tmp_path / "record")
    monkeypatch.setattr(resource, "WARNINGS", [])

    def run(declared, *, check=False, **more):
        resource.WARNINGS.clear()
        params = {"user": "debian", "declared": declared, "former": [], "in_use": [], "copies": []} | more
        changed = logins.converge(params, check)["changed"]
        return changed, *(file.read_text().splitlines() for file in files.values())

    return run


def test_a_key_that_leaves_the_inventory_leaves_all_users(machine):
    before = machine([ANN, BOB])[1:]
    assert machine([ANN], check=True) == (True, *before)
    assert machine([ANN]) == (True, [ANN, EVE], [MANAGER])
    assert [warning.split(" stay")[0] for warning in resource.WARNINGS] == ["The SSH keys ...AAAAeve eve@laptop"]
    assert (machine([ANN])[0], resource.WARNINGS) == (False, [])


def test_the_first_run_goes_by_what_the_nodes_had(machine, tmp_path):
    (copy := tmp_path / "id_people.pub").write_text(f"{ANN}\n{BOB}\n")
    assert machine([ANN], former=[BOB], copies=[copy]) == (True, [ANN, EVE], [MANAGER])
    assert copy.read_text() == f"{ANN}\n"


def test_the_key_of_the_run_stays_until_another_run(machine):
    machine([ANN, BOB])
    assert BOB in machine([ANN], in_use=["ssh-ed25519 AAAAbob in the agent"])[1]
    assert "this run may need them" in resource.WARNINGS[0]
    assert BOB not in machine([ANN], in_use=[ANN])[1]


def test_new_keys_and_options_arrive(machine):
    machine([ANN, BOB])
    limited, new = f'from="192.0.2.0/24" {ANN}', "ssh-rsa AAAAnew"
    assert machine([limited, BOB, new], in_use=[ANN])[1] == [BOB, EVE, limited, new]
