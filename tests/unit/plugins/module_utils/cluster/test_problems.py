"""A problem is a record: its code, its object and its variable are known without reading its text."""

from __future__ import annotations

import re
from datetime import datetime
from typing import Any
from xml.etree.ElementTree import fromstring

import pytest
import yaml
from ansible_collections.cairn.hci.plugins.module_utils.base import calls
from ansible_collections.cairn.hci.plugins.module_utils.base.problem import PAST, Problem, mistake
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import Resource, ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.cluster.health import ceph
from ansible_collections.cairn.hci.plugins.module_utils.cluster.health.cluster import judge, unprotected
from ansible_collections.cairn.hci.plugins.module_utils.cluster.health.codes import CHECK, CODES
from ansible_collections.cairn.hci.plugins.module_utils.cluster.health.pacemaker import level_problems
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker import cli
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker.cib import fence_levels
from ansible_collections.cairn.hci.plugins.module_utils.cluster.state import health as look
from ansible_collections.cairn.hci.plugins.module_utils.cluster.state import store
from ansible_collections.cairn.hci.plugins.module_utils.engines.ceph import health
from ansible_collections.cairn.hci.plugins.module_utils.engines.tiny.mark import guest_uuid
from ansible_collections.cairn.hci.plugins.plugin_utils.cluster.inventory import attempt
from ansible_collections.cairn.hci.plugins.plugin_utils.common import ip
from ansible_collections.cairn.hci.plugins.plugin_utils.common.schema import Problems
from ansible_collections.cairn.hci.plugins.plugin_utils.reports.status import node_headline

from tests.unit.programs import ROOT

GROUPS = yaml.safe_load((ROOT / "roles/monitoring/files/rules.yml").read_text())["groups"]
ALERTS = {rule["alert"]: rule["expr"] for group in GROUPS for rule in group["rules"]}
# What Ansible's own modules say.
FOREIGN = ("Could not find", "No such file")
PLAN: dict[str, Any] = {
    "nodes": {"node1": {"storage_ip": "10.0.0.1"}},
    "vms": {"web1": {"node": "node1", "state": "present", "power": "running"}},
    "absent": {},
    "storage_vms": {},
    "expected_checks": [],
    "ha": None,
}
CEPH: dict[str, Any] = {
    "health": "HEALTH_OK",
    "healthy": True,
    "backups": {"faults": [], "vms": ["web1"]},
    **{name: [] for name in ("checks", "notes", "monitors", "quorum", "osds", "fenced", "pools")},
}
LATE = {"backups": {"faults": [["backup", "web1", "web1: the backup is late."]], "vms": []}}
ASKED = {"conf": "", "wait": 5, "pacemaker": True, "ovn": False}


class Fussy(Resource):
    plural = "things"

    def read(self, wanted):
        return {}

    def plan(self, current, wanted):
        raise ResourceError(f"No {wanted['name']}.", code=wanted.get("code", ""))


def test_a_module_that_fails_names_the_code_and_the_object_of_each_line() -> None:
    result = calls.manage(Fussy, {"things": [{"name": "a"}, {"name": "b", "code": "quorum"}]}, False, [])
    assert result["msg"] == "No a.\nNo b."
    assert [(one["code"], one["about"], one["text"]) for one in result["problems"]] == [
        ("failed", "a", "No a."),
        ("quorum", "b", "No b."),
    ]


@pytest.mark.parametrize(
    ("hosts", "text", "expected"),
    [
        (["web1", "web2"], mistake("vm_disks[0].size", "It is missing."), ("invalid", "web1, web2", "vm_disks")),
        ([""], mistake("", "No node has room.", about="web1"), ("invalid", "web1", "")),
        ([""], "web1: vm_memory is only a word here.", ("invalid", "", "")),
        ([""], Problem("no_file", field="vm_images", text="It is gone."), ("no_file", "", "vm_images")),
    ],
)
def test_preflight_knows_the_hosts_and_the_variable(hosts, text, expected) -> None:
    problems = Problems()
    for host in hosts:
        problems.add(host, text)
    [found] = problems.records()
    assert (found["code"], found["about"], found["field"]) == expected
    assert [found["text"]] == problems.sentences()
    assert {type(one) for one in found.values()} == {str}


def test_an_error_keeps_its_variable() -> None:
    problems = Problems()
    attempt(problems, "web1", ip.parse, "none", "vm_nics[0].gateway")
    assert [(one["code"], one["about"], one["field"]) for one in problems.records()] == [("invalid", "web1", "vm_nics")]
    assert [problems.mentions(path) for path in ("vm_nics[0]", "vm_nics[0].gate")] == [True, False]


@pytest.mark.parametrize(
    ("storage", "more", "backups", "expected"),
    [
        ({}, {}, True, {}),
        ({"health": "HEALTH_WARN", "checks": ["RECENT_CRASH: 1"]}, {}, False, {"ceph.RECENT_CRASH": False}),
        ({"health": "HEALTH_WARN", "checks": ["SLOW_OPS: 1"]}, {}, False, {"storage": True, "ceph.SLOW_OPS": True}),
        ({"checks": ["SLOW_OPS: it is muted"]}, {}, False, {"ceph.SLOW_OPS": False}),
        ({"pools": [{"name": "vms", "size": 3, "min_size": 1}]}, {}, False, {"min_size:vms": False}),
        (LATE, {}, False, {}),
        (LATE, {}, True, {"backup:web1": True, "no_backup": False}),
        ({}, {"ovn": {"lost": ["10.0.0.1"]}}, False, {"ovn:node1": True}),
        ({}, {"ha": {"nodes": {}, "halted": "It has failed."}}, False, {"schedule": False}),
        ({}, {"certificates": [{"name": "a", "expires": "2026-12-31"}]}, False, {"certificate:a": True}),
        ({}, {"certificates": [{"name": "a", "expires": "2027-02-01"}]}, False, {"certificate:a": False}),
    ],
)
def test_what_fails_a_verification(storage, more, backups, expected) -> None:
    found = {"ceph": CEPH | storage, "certificates": []} | more
    domains = {"node1": [{"name": "web1", "power": "running"}]}
    problems = list(judge(PLAN, found, domains, datetime(2027, 1, 1), backups=backups))
    assert {one.key: one.fails for one in reversed(problems)} == expected


@pytest.mark.parametrize(
    ("states", "planned", "fails"),
    [
        ({"firewall": "loaded"}, True, False),
        ({"firewall": "missing"}, False, True),
        ({}, True, True),
        ({}, False, False),
    ],
)
def test_rules_that_a_node_lacks(states, planned, fails) -> None:
    found = unprotected({"firewall": {"nodes": []}, "protection": {"members": []}}, {"node1": states}, planned=planned)
    assert [(one.key, one.fails) for one in found] == [("rules:node1", True)] * fails
    assert bool(node_headline({"node1": {"rules": states}})) == ("missing" in states.values())


def answer(monkeypatch: pytest.MonkeyPatch, **queries: Any) -> list[tuple[str, int]]:
    """Let each query give an answer or raise an error. Return the list of queries with their seconds to wait."""
    asked = []

    def fake(name: str, value: Any) -> Any:
        def query(params: dict[str, Any]) -> Any:
            asked.append((name, params["wait"]))
            if isinstance(value, Exception):
                raise value
            return value

        return query

    reader = store.CEPH._replace(query=fake("query_ceph", queries.pop("query_ceph")), can_ask=lambda _conf: True)
    monkeypatch.setattr(store, "CEPH", reader)
    for name, value in ({"certificates": [], "volumes": {}} | queries).items():
        monkeypatch.setattr(look, name, fake(name, value))
    monkeypatch.setattr(look, "alive", lambda *_pid: True)
    return asked


@pytest.mark.parametrize(
    ("healthy", "busy", "waits"),
    [(True, False, []), (False, False, ["query_ceph"]), (True, True, ["describe_cluster"])],
)
def test_the_speaker_says_whether_it_has_waited(monkeypatch, healthy, busy, waits) -> None:
    ha = {"quorum": True, "busy": busy, "nodes": {}, "resources": {}, "failures": {}}
    asked = answer(monkeypatch, query_ceph={"healthy": healthy}, describe_cluster=ha)
    assert look.awaited(ASKED)["waited"] == bool(waits)
    assert [name for name, seconds in asked if seconds and name != "certificates"] == waits


@pytest.mark.parametrize(
    ("storage", "ha", "parts", "complete"),
    [
        ({}, {"quorum": True}, {"ceph", "ha", "certificates", "volumes"}, True),
        ({}, {"quorum": False}, {"ceph", "ha", "certificates", "volumes"}, False),
        (ResourceError("Timed out."), {"quorum": True}, {"ha"}, False),
        ({}, KeyError("nodes"), {"ceph", "certificates", "volumes"}, False),
    ],
)
def test_the_status_has_what_a_node_can_tell(monkeypatch, storage, ha, parts, complete) -> None:
    answer(monkeypatch, query_ceph=storage, describe_cluster=ha)
    monkeypatch.setattr(cli, "SETTINGS", __file__)
    found = look.known(ASKED)
    assert (found.keys() - {"errors", "complete"}, found["complete"]) == (parts, complete)


def left_out(alert: str, label: str, value: str) -> bool:
    return any(re.fullmatch(pattern, value) for pattern in re.findall(f'{label}!~"([^"]*)"', ALERTS[alert]))


def test_each_code_has_one_alert_and_a_page() -> None:
    for code, kind in CODES.items():
        assert left_out("ClusterProblem", "kind", f"{code}X" if code == CHECK else code) == (
            kind.alert != "ClusterProblem"
        ), code
        assert kind.alert in {*ALERTS, ""}
        assert (ROOT / f"docs/handbook/{kind.page.partition('#')[0]}.md").exists()
    named = re.findall(r'kind(?:=|=~|!~)"([^"]*)"', " ".join(ALERTS.values()))
    assert set("|".join(named).split("|")) - {"ceph[.].*"} <= CODES.keys()


def test_the_alerts_leave_out_the_checks_of_ceph_that_the_console_does() -> None:
    names = {*health.HARMLESS, *ceph.OF_DAEMONS, *(name for names in ceph.REMEDIES for name in names), "SLOW_OPS"}
    # OsdDown stands for those of OSDs. No other alert says that a monitor is down.
    expected = {name for name in names if ceph.level_of(name) == PAST} | ceph.OF_DAEMONS - {"MON_DOWN"}
    assert {name for name in names if left_out("StorageWarning", "name", name)} == expected


def test_no_task_reads_the_words_of_our_messages() -> None:
    tests = re.compile(r"' (not )?in \w+\.msg|\.msg\b.* is (not )?(search|match)|'msg'.*\s+.*'(search|match)'")
    files = [*ROOT.glob("playbooks/**/*.yml"), *ROOT.glob("roles/*/[tvh]*/*.yml")]
    texts = {path: re.sub(f".*({'|'.join(FOREIGN)}).*", "", path.read_text()) for path in files}
    assert [str(path) for path, text in texts.items() if tests.search(text)] == []


def test_no_code_reads_the_words_of_our_errors() -> None:
    tests = re.compile(r'(?:"([^"]*)" (?:not )?in str\(error\)|str\(error\)\.(?:starts|ends|remove|partition))')
    files = [*ROOT.glob("plugins/**/*.py"), *ROOT.glob("manager/cairn/**/*.py")]
    found = {words for path in files if "str(error)" in (text := path.read_text()) for words in tests.findall(text)}
    # These are the words of OpenSSL, librbd, restic, Ansible, Python and ssh.
    foreign = {"CERTIFICATE_VERIFY_FAILED", "errno 110", "no matching ID", "hostvars", "'utf-8' codec"}
    assert found <= foreign | {"host key verification failed"}


@pytest.mark.parametrize(("backups", "expected"), [(True, {"undeclared:old": False, "no_backup": False}), (False, {})])
def test_only_verify_names_vms_outside_the_inventory(backups, expected) -> None:
    running = [{"name": name, "power": "running"} for name in ("web1", "old", "cairn-proof-a")]
    domains = {"node1": [*running, {"name": "off", "power": "stopped"}]}
    problems = judge(PLAN, {"ceph": CEPH, "certificates": []}, domains, datetime(2027, 1, 1), backups=backups)
    assert {one.key: one.fails for one in problems} == expected


GUEST = {"name": "selftest-0123abcd-a", "uuid": guest_uuid("selftest-0123abcd-a")}


@pytest.mark.parametrize(
    ("domain", "expected"),
    [
        ({"name": "web1", "power": "paused", "disk_fails": True}, {"paused:web1": True, "power:web1": True}),
        ({"name": "old", "power": "paused", "disk_fails": True}, {"undeclared:old": False, "no_backup": False}),
        (GUEST | {"power": "stopped"}, {"selftest:selftest-0123abcd-a": False}),
        (GUEST | {"power": "running", "uuid": "another"}, {"undeclared:selftest-0123abcd-a": False}),
    ],
)
def test_verify_knows_what_a_domain_shows(domain, expected) -> None:
    domains = {"node1": [{"name": "web1", "power": "running"}, domain]}
    problems = judge(PLAN, {"ceph": CEPH, "certificates": []}, domains, datetime(2027, 1, 1), backups=True)
    assert {one.key: one.fails for one in problems} == expected


def test_the_status_knows_what_a_domain_shows() -> None:
    lines = node_headline({"node1": {"domains": [GUEST, {"name": "web1", "disk_fails": True}, {"name": "db1"}]}})
    assert [line.partition(" ")[0] for line in lines] == [GUEST["name"], "web1", ""]


@pytest.mark.parametrize(
    ("failed", "online", "expected"),
    [
        ([], True, []),
        (["fence-bmc-node1"], True, ["bmc:node1"]),
        (["fence-storage"], True, []),
        (["fence-bmc-node1", "fence-storage"], True, ["unfenced:node1"]),
        (["fence-bmc-node1", "fence-storage"], False, []),
    ],
)
def test_what_failed_fence_devices_mean_for_a_node(failed, online, expected) -> None:
    levels = "".join(
        f'<fencing-level target="node1" devices="{one}"/>' for one in ("fence-bmc-node1", "fence-storage,watchdog")
    )
    cib = fromstring(f"<cib><configuration><fencing-topology>{levels}</fencing-topology></configuration></cib>")
    ha = {
        "nodes": {"node1": {"online": online}},
        # A device that is stopped without a failure is moving.
        "resources": {name: {"role": "Stopped"} for name in ("fence-bmc-node1", "fence-storage")},
        "failures": dict.fromkeys(failed, "error"),
        "fence_levels": fence_levels(cib),
    }
    assert [one.key for one in level_problems(ha)] == expected
