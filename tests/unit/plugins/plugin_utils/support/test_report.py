"""What a bug report shows of an inventory, and how its archive is written."""

from __future__ import annotations

import tarfile

import pytest
import yaml
from ansible.parsing.dataloader import DataLoader
from ansible_collections.cairn.hci.plugins.module_utils.verbs.support.collect import Share
from ansible_collections.cairn.hci.plugins.module_utils.verbs.support.masking import HIDDEN, Mask
from ansible_collections.cairn.hci.plugins.plugin_utils.common.specs import schema
from ansible_collections.cairn.hci.plugins.plugin_utils.support.report import Report, masked
from ansible_collections.cairn.hci.plugins.plugin_utils.support.variables import Variables

KNOWN = schema(DataLoader())
SECRET = "Tr0ub4dor-3"


def read(**written):
    variables = Variables({"host": written}, KNOWN)
    shown = variables.of("host")
    return masked(shown, Mask(variables.secrets)), variables


def with_secret(spec):
    """Return each value of an option that has SECRET in one of its no_log places."""
    inner = [{name: value} for name, option in (spec.get("options") or {}).items() for value in with_secret(option)]
    inner += [{"any": value} for value in with_secret(spec["values"])] if "values" in spec else []
    if spec.get("no_log"):
        inner = [{"any": SECRET} if spec.get("type") == "dict" else SECRET]
    return [[value] for value in inner] if spec.get("type") == "list" else inner


OF_THE_ROLES = [(name, value) for name in KNOWN.options for value in with_secret(KNOWN.spec(name))]


@pytest.mark.parametrize(
    ("name", "value"),
    [
        *OF_THE_ROLES,
        ("ha_bmc", {"pasword": SECRET}),
        ("ha_bmc", SECRET),
        ("ceph_keys", {"client.own": {"key": SECRET}}),
        ("ha_bmc", [{"password": [SECRET]}]),
        ("ha_bcm", {"password": SECRET}),
        ("cairn_db_password", SECRET),
        ("ansible_become_pass", SECRET),
        ("backup_repository", f"rest:https://me:{SECRET}@store.example/"),
        ("vm_images", {"own": {"url": f"https://images.example/a?token={SECRET}"}}),
        ("ceph_config", {"client.rgw": {"rgw_ldap_secret": SECRET}}),
        ("services_clients", {"app": {"access_key": SECRET}}),
        ("vm_user_data", {"users": [{"name": "ops", "plain_text_passwd": SECRET}]}),
        ("vm_user_data", {"chpasswd": {"list": f"ops:{SECRET}\n"}}),
        ("vm_user_data", {"runcmd": [f"join --token {SECRET}"]}),
        ("vm_answer_files", {"a.xml": f"<AdministratorPassword>\n<Value>{SECRET}</Value>"}),
    ],
)
def test_a_secret_is_neither_shown_nor_left_in_a_log(name, value):
    shown, variables = read(**{name: value})
    assert SECRET not in str(shown)
    assert Mask(variables.secrets)(f"said {SECRET}.") == f"said {HIDDEN}."


@pytest.mark.parametrize("login", [f"me:12/{SECRET}", f"me:two {SECRET}", f'me:a"b@{SECRET}'])
def test_the_password_of_a_url_is_hidden_even_if_it_breaks_the_url(login):
    shown, _variables = read(backup_repository=f"rest:https://{login}@store.example/")
    assert SECRET not in shown["backup_repository"]
    assert shown["backup_repository"].endswith("@store.example/")


def test_the_roles_have_secrets():
    assert {"ha_bmc", "manager_users", "monitoring_webhooks", "backup_environment"} <= dict(OF_THE_ROLES).keys()


def test_the_rest_is_shown_also_if_it_is_wrong():
    plain = {"ansible_host": "192.0.2.1", "vm_disks": [{"siz": "4GiB"}], "vm_vcpus": 2, "ha_token_ms": "soon"}
    bmc = {"address": "192.0.2.9", "password": 123456}
    shown, variables = read(**plain, ha_bmc=bmc, vm_user_data={"packages": ["nginx"]}, mine="private")
    hidden = {"ha_bmc": bmc | {"password": HIDDEN}, "vm_user_data": {"packages": HIDDEN}, "other variables": ["mine"]}
    assert shown == plain | hidden
    assert variables.secrets == {"123456"}


def test_an_endless_variable_is_a_gap():
    endless = []
    endless.append(endless)
    shown, variables = read(vm_nics=endless)
    assert shown["vm_nics"] == HIDDEN
    assert list(variables.gaps.values()) == [["host"]]


def test_the_archive_is_private_names_its_gaps_and_stays_in_its_folder(tmp_path):
    report = Report(Mask([SECRET]))
    share = Share({"../../x y": f"a {SECRET}"}, [f"'tool': bad {SECRET}"], ["ceph", "etcd", "ovn"])
    for host in ("one", "two"):
        report.add_machine(host, {"share": share.packed()}, node=host == "one")
    report.add_machine("three", {"msg": "No route\nto host."}, node=True)
    report.add_machine("four", None, node=True)
    report.add_data("data.yml", {SECRET: [1, f"it's {SECRET}"]})
    first, second = (report.write(tmp_path / "new", "About.") for _time in range(2))
    assert {*first.parent.iterdir()} == {first, second} != {first}
    assert first.stat().st_mode & 0o777 == 0o600
    with tarfile.open(first) as tar:
        files = {entry.name.partition("/")[2]: tar.extractfile(entry).read().decode() for entry in tar}
    assert files.pop("README.txt").splitlines()[3:] == [
        "Not collected:",
        "  one, two: 'tool': bad [hidden].",
        "  one: ceph: not set up.",
        "  three: everything: No route to host.",
        "  four: everything: this run leaves it out.",
    ]
    assert yaml.safe_load(files.pop("data.yml")) == {HIDDEN: [1, "it's [hidden]"]}
    assert files == {"machines/one/x%20y": "a [hidden]", "machines/two/x%20y": "a [hidden]"}
