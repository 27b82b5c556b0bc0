"""support.yml writes its archive although the inventory is broken and no node answers."""

from __future__ import annotations

import re
import tarfile
import textwrap

import yaml
from ansible.parsing.vault import VaultLib, VaultSecret

from tests.unit.programs import ansible

HOSTS = """
nodes:
  hosts:
    node1: {{ansible_host: "{{{{ nowhere }}}}"}}
    node2: {{ansible_host: 127.0.0.1, ansible_port: 1, ha_bmc: "admin:Secret-one@bmc"}}
    node3: {{ansible_host: 127.0.0.1, ansible_port: 1}}
  vars:
    base_timezone: "{{{{ zone }}}} {{{{ inline }}}}"
    ceph_copies: many
    mine: "{{{{ lookup('password', inventory_dir ~ '/created') }}}}"
    inline: !vault |
{inline}
    backup_password: !vault |
{foreign}
manager:
  hosts:
    console: {{ansible_host: 127.0.0.1, ansible_port: 1, _manager_is_here: true}}
vms:
  db1:
"""


def encrypted(text, password=b"sesame"):
    return VaultLib().encrypt(text, VaultSecret(password)).decode()


def test_a_broken_inventory_and_silent_nodes_are_named(tmp_path):
    values = {"inline": encrypted("Secret-two"), "foreign": encrypted("Secret-three", b"another")}
    (tmp_path / "hosts").write_text(HOSTS.format(**{key: textwrap.indent(one, " " * 6) for key, one in values.items()}))
    (tmp_path / "group_vars").mkdir()
    (tmp_path / "group_vars/all.yml").write_text(encrypted("zone: Secret-four"))
    (tmp_path / "password").write_text("sesame")
    options = ("-e", f"to={tmp_path}/out", f"--vault-password-file={tmp_path}/password")
    done = ansible("playbook", "-i", tmp_path / "hosts", "playbooks/support.yml", *options)
    assert done.returncode == 0, done.stdout + done.stderr
    (archive,) = (tmp_path / "out").iterdir()
    with tarfile.open(archive) as tar:
        files = {entry.name.partition("/")[2]: tar.extractfile(entry).read().decode() for entry in tar}
    assert [name for name, text in files.items() if "Secret-" in text] == []
    for text in (done.stdout, files["README.txt"]):
        assert re.search("node1: everything: .*'nowhere' is undefined", text)
        assert re.search("node2, node3, console: everything: .*Connection refused", text)
        assert "node1, node2, node3: the variable backup_password, which can't be decrypted" in text
        assert "Ansible skips db1 in the group vms" in text
        assert "names and addresses" in text
    assert f"scp -p root@127.0.0.1:{archive} ." in done.stdout
    node = yaml.safe_load(files["inventory.yml"])["hosts"]["node2"]
    assert (node["base_timezone"], node["ceph_copies"]) == ("[hidden] [hidden]", "many")
    assert "ansible-core: 2." in files["controller/versions.txt"]
    assert "Ansible skips db1" in files["preflight.txt"]
    assert not (tmp_path / "created").exists()
