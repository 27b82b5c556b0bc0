"""playbooks/xcp.yml against the stand-in, without site.yml, which needs the machines of `make test-xcp`."""

from __future__ import annotations

import json
import re
from types import SimpleNamespace

import pytest
import yaml
from ansible_collections.cairn.hci.plugins.action import xcp_proposal
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.plugin_utils.xcp import trust

from tests.unit.programs import ansible
from tests.xcp.stand_in import PASSWORD

from .conftest import ADDRESSES

pytestmark = pytest.mark.slow

FREE = [f"127.0.0.{one}" for one in range(21, 26)]


@pytest.fixture
def propose(pool, tmp_path, monkeypatch):
    """`propose("yes", "no")` answers the questions of the action."""

    def run(*answers, check=False, variables=None, **options):
        left = list(answers)
        for module in (xcp_proposal, trust):
            monkeypatch.setattr(module, "prompt", lambda *_question: one() if callable(one := left.pop(0)) else one)
        action = xcp_proposal.ActionModule.__new__(xcp_proposal.ActionModule)
        action._task = SimpleNamespace(check_mode=check)
        action.variables = variables or {}
        usual = {"servers": ADDRESSES, "password": PASSWORD, "port": pool.port, "inventory": str(tmp_path / "mine")}
        return action.hold(usual | options)

    return run


@pytest.mark.parametrize(
    ("answers", "options", "words"),
    [
        ([], {"servers": []}, "Name the hosts of the pool"),
        ([], {"servers": ["xcp1"], "password": ""}, "xcp1 is not an IPv4 address.*\nRoot's password is missing"),
        ([], {"image": "/nowhere.raw"}, "there is no file"),
        ([], {"fingerprint": ["ab"]}, "is not one of SHA-256"),
        ([], {"variables": {"_raw_params": "127.0.0.12/0000:04:00.0"}}, "ends at a space"),
        (["no"], {}, 'not "yes"'),
        (["yes"], {"password": "wrong"}, "check root's password"),
        (["yes", "y"], {}, 'not "yes"'),
        (["yes"], {"confirm": True}, "also pass -e reboot=true -e addresses=127.0.0.14,127.0.0.15,"),
        (["yes"], {"confirm": True, "addresses": FREE}, r"also pass -e reboot=true\."),
    ],
)
def test_without_consent_nothing_is_written(pool, propose, answers, options, words):
    with pytest.raises(ResourceError, match=words):
        propose(*answers, **options)
    assert (pool.changes, pool.sessions) == ([], set())
    assert [*pool.folder.parent.glob("home/*"), *pool.folder.parent.glob("mine")] == []


def test_a_late_yes_keeps_the_inventory_and_the_secrets_of_another_run(propose, tmp_path):
    kept = {}

    def files():
        return {path: path.read_bytes() for path in tmp_path.glob("[mh]*/**/*") if path.is_file()}

    def after_another_run():
        propose("yes", confirm=True, reboot=True, addresses=FREE)
        kept.update(files())
        return "yes"

    with pytest.raises(ResourceError, match="has changed since"):
        propose("yes", after_another_run)
    assert files() == kept


def test_a_late_yes_does_not_adopt_the_vms_of_another_inventory(pool, propose, tmp_path):
    def after_another_run():
        pool.add_guest(pool.record["master"], "cairn-xcp1", other_config={"cairn-name": "cairn-xcp1"})
        return "yes"

    with pytest.raises(ResourceError, match="already has cairn-xcp1"):
        propose("yes", after_another_run)
    assert not (tmp_path / "mine").exists()


def test_check_mode_avoids_addresses_that_answer(pool, propose, tmp_path):
    pool.neighbours.append("127.0.0.14")
    pool.show(pool.record["master"])
    work = propose("yes", check=True)
    assert [vm["address"] for vm in work["vms"]] == [f"127.0.0.{one}" for one in range(15, 19)]
    assert (PASSWORD in str(work), (tmp_path / "mine").exists()) == (False, False)


def test_from_three_addresses_to_a_repository_and_a_fourth_host(pool, image, tmp_path):
    (tmp_path / "secret.json").write_text(json.dumps({"password": PASSWORD}))

    def play(servers, *words, **variables):
        given = {"servers": ",".join(servers), "inventory": str(tmp_path / "mine"), "image": str(image)} | variables
        given |= {"xapi_port": pool.port, "confirm": True}
        options = ("-e", json.dumps(given), "-e", f"@{tmp_path}/secret.json", "--skip-tags=site", "--diff", "-vvvv")
        done = ansible("playbook", "playbooks/xcp.yml", "-i", "localhost,", *options, *words)
        text = done.stdout + done.stderr
        assert done.returncode == 0, text
        assert [word for word in ("<pass>", "OpaqueRef") if word in text] == []
        return int(re.findall(r"ok=\d+ +changed=(\d+)", text)[-1])

    first = {"fingerprint": pool.login()["fingerprint"], "addresses": ",".join(FREE), "reboot": True}
    assert (play(ADDRESSES, "--check", **first), pool.changes) == (4, [])
    assert play(ADDRESSES, **first) == 4
    assert len(pool.all("PBD", SR=pool.reference("SR", name_label="cairn-xcp"), currently_attached=True)) == 3
    assert (tmp_path / "home/.ssh/id_ed25519.pub").read_text().strip() in (
        tmp_path / "pool" / FREE[3] / "keys"
    ).read_text()
    pool.changes.clear()
    # The certificates of all hosts are pinned now.
    assert (play(ADDRESSES[::-1]), pool.changes) == (0, [])
    pool.add_host("127.0.0.14")
    assert play([*ADDRESSES, "127.0.0.14"], addresses="127.0.0.26", reboot=True) == 4
    assert [pool.changes.count(call) for call in ("host.reboot", "VM.create", "SR.create", "PBD.plug")] == [1, 1, 0, 1]
    nodes = yaml.safe_load((tmp_path / "mine/hosts").read_text())["nodes"]
    assert (len(nodes["hosts"]), len(nodes["vars"]["services_clients"]["xcp"]["hosts"])) == (4, 4)
    written = [path for top in ("mine", "home") for path in (tmp_path / top).rglob("*") if path.is_file()]
    assert [path for path in written if b"<pass>" in path.read_bytes()] == []
