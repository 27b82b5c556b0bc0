"""Inventories as people type them, read by Ansible from real files."""

from __future__ import annotations

import re
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

import pytest
from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar, trust_as_template
from ansible.vars.hostvars import HostVars
from ansible.vars.manager import VariableManager
from ansible_collections.cairn.hci.plugins.plugin_utils.cluster.checks import check_names
from ansible_collections.cairn.hci.plugins.plugin_utils.cluster.inventory import Inventory
from ansible_collections.cairn.hci.plugins.plugin_utils.common.schema import Problems
from ansible_collections.cairn.hci.plugins.plugin_utils.common.specs import schema
from ansible_collections.cairn.hci.plugins.plugin_utils.planning import preflight, values
from ansible_collections.cairn.hci.plugins.plugin_utils.read import inventory_sources, reader
from ansible_collections.cairn.hci.plugins.plugin_utils.read.checked import checked
from ansible_collections.cairn.hci.plugins.plugin_utils.verbs.run import Run

from tests.unit.programs import ROOT

from .conftest import Loader, World


@dataclass
class Read:
    inventory: Inventory
    errors: list[str]
    warnings: list[str]


Reading = Callable[[str], Read]


@pytest.fixture
def read(tmp_path: Path) -> Reading:
    def run(text: str) -> Read:
        (tmp_path / "hosts").write_bytes(text.encode())
        loader, problems = DataLoader(), Problems()
        source = InventoryManager(loader, sources=[str(tmp_path / "hosts")])
        hostvars = HostVars(source, VariableManager(loader, source), loader)
        inventory = preflight.declared(
            hostvars, source.get_groups_dict(), schema(Loader()), preflight.Options(), problems
        )
        check_names(inventory, problems)
        values.check(inventory, problems, problems.hosts())
        said = [
            [one.replace(f"{tmp_path}/", "") for one in kind] for kind in (problems.sentences(), problems.warnings())
        ]
        return Read(inventory, *said)

    return run


def yaml(node: str = "", vm: str = "", more: str = "") -> str:
    return f"nodes:\n  hosts:\n    node1: {{{node}}}\nvms:\n  hosts:\n    web1: {{{vm}}}\n{more}"


def ini(node: str = "", vm: str = "") -> str:
    return f"[nodes]\r\nnode1 {node}\r\n[vms]\r\nweb1 {vm}\r\n"


BMC = "ha_bmc: {address: 192.0.2.21, user: fence, password: %s}"
HIDDEN = "password: its value (hosts, line 3) is read as a number"
REFUSED = [
    (yaml(vm="vm_nics: [{network: lan, vlan: 0100}]"), "web1: vm_nics[0].vlan: 0100 (hosts, line 6) is read as 64;"),
    (yaml("network_vlans: {a: {interface: e, vlan: 020}}"), "network_vlans.a.vlan: 020 (hosts, line 3) is read as 16;"),
    (yaml(vm="vm_nics: [{network: lan, mac: 52:54:00:12:34:56}]"), "mac: 52:54:00:12:34:56 (hosts, line 6) is read as"),
    (yaml(BMC % "012345"), HIDDEN),
    (yaml(BMC % "1.10"), HIDDEN),
    (yaml(BMC % "1_000"), HIDDEN),
    (yaml("secret: 0123, " + BMC % "'{{ secret }}'"), HIDDEN),
    (yaml(BMC % "no"), "ha_bmc.password is read as true or false"),
    (ini("backup_password=1e5"), "backup_password: its value (hosts, line 2) is read as a number"),
    (ini(vm="vm_apart=[a,b]"), "vm_apart is a text that only looks like a list; in an INI file"),
    (ini(vm="vm_vcpus=1") + "web1 vm_vcpus=2", "hosts: web1 is defined twice under [vms] (lines 4 and 5)"),
    (yaml(more="    web1:\n"), "hosts: web1 is defined twice under hosts (lines 6 and 7)"),
    (
        ini() + "[vms:vars]\nansible_user=debian # login",
        "web1: ansible_user: in an INI file (hosts, line 6)",
    ),
    (ini() + "[nodes:vars]\nbackup_repository = /mnt\t; NAS", "backup_repository: in an INI file"),
    (ini() + "[vms:vars]\nvm_user={{ x | default('me') }} #login", "vm_user: in an INI file"),
    (yaml(vm="ansible_host: '{{ x | default(omit) }}'"), "ansible_host can't be omitted"),
    (yaml(vm="vm_mem: 2GiB"), "web1: vm_mem is unknown; did you mean vm_memory?"),
    (yaml(vm="VM_MEMORY: 2GiB"), "did you mean vm_memory?"),
    (yaml(vm="shutdown_timeout: 60"), "did you mean vm_shutdown_timeout?"),
    (
        yaml(vm="backup_repository: /mnt"),
        "web1: backup_repository has no effect here, only on hosts of the group nodes",
    ),
    (yaml("vm_memory: 8GiB"), "node1: vm_memory has no effect here, only on hosts of the group vms"),
    (yaml("base_packages: "), "node1: base_packages is empty;"),
    (yaml("ceph_osd_filter: [null]"), "node1: ceph_osd_filter is "),
    (yaml(BMC % "abc,def"), "node1: ha_bmc has an unknown key without a value; put a password with a comma in quotes."),
    (yaml(vm="vm_nics: [lan]"), "vm_nics[0] is 'lan', which is not a dictionary"),
    (yaml(vm="vm_disks: [null]"), "vm_disks[0] is empty"),
    (yaml(vm="vm_memory: 1.3GiB"), "not a whole number of MiB; write 1332MiB"),
    (yaml(vm="ansible_host: 192.0.2.7/24"), "neither an address nor a name"),
    (yaml(vm="ansible_host: 192.0.2.1O1"), "neither an address nor a name"),
    (yaml(vm="vm_nics: [{network: lan, gateway: 192.0.2.1/24}]"), "gateway: '192.0.2.1/24' is not an IP address"),
    (yaml(vm="vm_ssh_keys: [~/.ssh/id_rsa.pub]"), "vm_ssh_keys[0] is not a public SSH key"),
    (yaml(vm="vm_user_data: " + "{a: " * 40 + "1" + "}" * 40), "nested more than 32 levels"),
]
WARNED = [
    (yaml(vm="vm_image: a, vm_user: John Doe"), "vm_user can't be the name of a user"),
    (yaml(vm="vm_image: a, ansible_user: 'me:secret'"), "ansible_user can't be the name of a user"),
    (yaml("ha_failure_domain: 01"), "ha_failure_domain: 01 (hosts, line 3) is read as 1"),
    (yaml(vm="vm_user_data: {password: 0123}"), "vm_user_data.password: its value (hosts, line 6)"),
    (yaml(vm="vm_memory: 1GiB, vm_ram: 2GiB"), "vm_ram is unknown"),
    (yaml(vm="vm_memory_mb: 2048"), "did you mean vm_memory"),
    (yaml(vm="base_packages: [vim]"), "web1: base_packages has no effect here"),
    (yaml("ceph_copies: 3", "ceph_copies: 2"), "web1: ceph_copies has no effect here"),
    (yaml(more="vm:\n  hosts:\n    db1: {vm_vcpus: 2}\n"), "db1: vm_vcpus has no effect here"),
    (ini("backup_password=abc#def"), "hosts, line 2: Ansible ends backup_password and the line at '#'"),
    (ini() + "[nodes:vars]\nbackup_password=abc # def", "backup_password: in an INI file"),
    (ini() + "[nodes:vars]\nha_failure_domain=a # left", "ha_failure_domain: in an INI file"),
    (yaml(vm="vars: {vm_vcpus: 2}"), "web1: vm_vcpus has no effect inside the variable vars"),
    (yaml(vm="web1: {vm_vcpus: 2}"), "web1: vm_vcpus has no effect inside the variable web1"),
    (yaml(vm="db1: {ansible_host: 192.0.2.7}"), "web1: ansible_host has no effect inside the variable db1"),
    (yaml(more="    vars: {vm_vcpus: 2}\n"), "vars: this keyword or variable stands where the name of a VM"),
    (yaml(more="    vm_vcpus:\n"), "vm_vcpus: this keyword or variable stands where the name of a VM"),
    (yaml(vm="ansible_hots: 192.0.2.7"), "ansible_hots is unknown; did you mean ansible_host?"),
    (ini(vm="ansible_hostname=192.0.2.7"), "ansible_hostname is unknown; did you mean ansible_host?"),
    (yaml(vm="ansible_host: me@192.0.2.7"), "ansible_host has a user"),
    (yaml(vm="vm_vcpus: 2").replace("vms:", "VMs:"), "The group VMs is unknown; did you mean vms?"),
    ("[nodes]\n192.0.2.11\n", "put the address in ansible_host"),
]
FINE = [
    yaml(BMC % "123456"),
    ini() + "[nodes:vars]\nbackup_password='abc # def' # quoted\nceph_copies=2 # two\nbackup_repository=/mnt/a#b",
    yaml("backup_password: 'abc # def'", "vm_image: a, vm_user: first.last@example.com"),
    yaml(vm="vm_image: a, vm_os: windows, vm_user: John Doe"),
    yaml(vm="small: {vm_vcpus: 1}, peer: {ansible_host: a}, next: '{{ peer }}', ansible_port: 22"),
    yaml(BMC % "2030-01-02"),
    yaml(BMC % "'0123'", "vm_nics: [{network: lan, vlan: 007}]"),
    yaml(vm="vm_user_data: {write_files: [{permissions: 0644}], users: [{expiredate: 2030-01-02}]}"),
    yaml(vm="vm_mem: 2GiB, vm_memory: '{{ vm_mem }}', vm_nics: , ansible_host: web1.192.0.2.7.example"),
    yaml(more="all:\n  vars: {vm_memory: 2GiB, ceph_copies: 2, backup_rate: 0}\n"),
    ini("backup_password=123456 ha_witness=false", "vm_vcpus=2 # two") + "web1 vm_memory=2G",
]


@pytest.mark.parametrize(("text", "said"), REFUSED, ids=[said for _text, said in REFUSED])
def test_refused(read: Reading, text: str, said: str) -> None:
    (error,) = read(text).errors
    assert said in error


@pytest.mark.parametrize(("text", "said"), WARNED, ids=[said for _text, said in WARNED])
def test_doubtful(read: Reading, text: str, said: str) -> None:
    found = read(text)
    assert (found.errors, len(found.warnings)) == ([], 1)
    assert said in found.warnings[0]


@pytest.mark.parametrize("text", FINE, ids=range(len(FINE)))
def test_fine(read: Reading, text: str) -> None:
    found = read(text)
    assert (found.errors, found.warnings) == ([], [])


def test_values_are_taken_as_meant(read: Reading) -> None:
    vm = """ansible_ssh_host: 192.0.2.7, vm_user: "{{ hostvars['node1'].me | default('x') }}", vm_tpm: 'false'"""
    found = read(yaml("me: bob, ceph_osd_memory: 4 gb, backup_password: 123456", vm)).inventory
    web, node = found.vms["web1"], found.nodes["node1"]
    assert (str(web.address), web.get("vm_user"), web.get("vm_tpm")) == ("192.0.2.7", "bob", False)
    assert (node.get("ceph_osd_memory"), node.get("backup_password")) == ("4GiB", "123456")


@pytest.mark.parametrize("template", ["x | default(omit)", "hostvars['node1'].x | default(omit)"])
def test_what_is_omitted_is_not_set(read: Reading, template: str) -> None:
    omit = f'"{{{{ {template} }}}}"'
    found = read(yaml(f"base_packages: {omit}", f"vm_node: {omit}, vm_vcpus: {omit}, ansible_user: {omit}"))
    plain = read(yaml()).inventory
    assert (found.errors, found.warnings) == ([], [])
    assert (found.inventory.nodes, found.inventory.vms) == (plain.nodes, plain.vms)


def test_tasks_read_what_is_omitted_as_not_set() -> None:
    variables = {"ha_enabled": trust_as_template("{{ x | default(omit) }}")}
    templar = Templar(variables=variables)
    assert checked("ha_enabled", variables, lambda name: templar.template(variables[name]), {}) is True
    assert Run(variables, lambda name: templar.template(variables[name])).flag("ha_enabled", default=True)


def test_no_task_mistakes_what_is_omitted_for_a_value() -> None:
    """The filter default lets omit pass, which is then false for the filter bool, and has no length."""
    names = "|".join(schema(Loader()).options)
    direct = re.compile(rf"(?<![\w.'])({names}) \| default\([^)]*\) (\||!=|else)")
    files = [path for folder in ("playbooks", "roles") for path in (ROOT / folder).rglob("*.yml")]
    assert [(path.name, found[1]) for path in files for found in direct.finditer(path.read_text())] == []


def test_an_existing_vm_may_keep_the_name_of_its_user(world: World) -> None:
    world.hosts["web1"]["vm_user"] = "John Doe"
    assert "can't be the name of a user" in world.errors()[0]
    world.facts["node1"]["images"] = {"vms/web1.disk0": 2**30}
    assert "web1" in world.plan()["vms"]


def test_files_of_variables_are_checked_too(read: Reading, tmp_path: Path) -> None:
    (tmp_path / "group_vars").mkdir()
    (tmp_path / "group_vars/node.yml").write_text("ceph_copies: 2\n")
    (tmp_path / "group_vars/vms.yml").write_text("\ufeffvm_vcpus: 010\r\n")
    found = read(yaml())
    assert "010 (group_vars/vms.yml, line 1) is read as 8" in found.errors[0]
    assert found.warnings[0].startswith("group_vars/node.yml sets ceph_copies, but is the file of no group")


def test_only_a_new_vm_must_not_be_named_by_its_address(world: World) -> None:
    world.groups["vms"] = ["192.0.2.7"]
    assert "give it a name" in world.errors()[0]
    world.facts["node1"]["images"] = {"vms/192.0.2.7.disk0": 2**30}
    assert "192.0.2.7" in world.plan()["vms"]


def test_the_limit_of_hosts() -> None:
    assert list(reader.too_large({"nodes": ["a"] * 256, "vms": ["b"] * 20_001})) == [
        "The group vms has 20,001 hosts, and the limit is 20,000; split it into several clusters."
    ]


def write(folder: Path, files: dict[str, bytes]) -> None:
    for name, content in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(content)


@pytest.mark.parametrize(
    ("names", "said"),
    [
        (["host_vars/web1.yaml", "host_vars/web1.yml"], "only reads web1.yml beside it"),
        (["group_vars/vms.yml", "group_vars/vms/more.yml"], "only reads vms beside it"),
        (["group-vars/vms.yml"], "only reads the folder group_vars"),
        (["hosts_vars/web1"], "only reads the folder host_vars"),
    ],
)
def test_a_file_that_ansible_passes_over(read: Reading, tmp_path: Path, names: list[str], said: str) -> None:
    write(tmp_path, dict.fromkeys(names, b"vm_vcpus: 2\n"))
    (warning,) = read(yaml()).warnings
    assert warning.startswith(f"{names[0]} sets vm_vcpus, but Ansible {said}")


@pytest.mark.parametrize(
    ("name", "content", "said"),
    [
        ("host_vars/web1.yml", b"a:\n\tb: 1\n", ", line 2: Ansible can't parse these variables"),
        ("group_vars/vms/a.yml", b"vm_vcpus=2\n", "not a dictionary"),
        ("group_vars/all", "a: 1\n".encode("utf-16"), "not UTF-8"),
        ("more", "[vms]\ndb1\n".encode("utf-16"), "not UTF-8"),
        ("more.YML", b"vms:\n  hosts:\n    db1:\n", "write .yml in lower case"),
        ("later.yml", b"---\r\n# vms:\r\n", None),
        ("later.json", b"{}", None),
        ("host_vars/gone.yml", b"a: [", None),
        ("group_vars/vms.yml", b"$ANSIBLE_VAULT;1.1;AES256\n3030\n", None),
        ("group_vars/nodes.yml", b"---\n", None),
    ],
)
def test_a_file_of_a_folder_is_refused_if_something_is_lost(tmp_path, name, content, said):
    write(tmp_path, {"hosts": yaml().encode(), name: content})
    found = inventory_sources.unread(InventoryManager(DataLoader(), sources=[str(tmp_path)]))
    assert [one.startswith(str(tmp_path / name)) and said in one for one in found] == ([True] if said else [])
