"""No secret gets through the mask, however it is written, and what a bug report needs does."""

from __future__ import annotations

import base64
import json
import random
import string
from urllib.parse import quote, quote_plus
from xml.sax.saxutils import escape

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.verbs.support.masking import HIDDEN, Mask, secrets_in

BODY = base64.b64encode(random.Random(1).randbytes(96)).decode()
CEPH = "AQBkZXlzAAAAABAAabcdefghijklmnopqrstuv=="
SHAPED = [
    ("key = {}", CEPH),
    ("key = {}", "AgBkZ2lz0a1b2CAAabcdefghijklmnopqrstuvwxyz0123456789abcdefg="),  # of the type aes256k
    ("loaded {} from disk", f"-----BEGIN EC PRIVATE KEY-----\n{BODY[:64]}\nabc=\n-----END EC PRIVATE KEY-----"),
    ('"val": "{}"', f"-----BEGIN PRIVATE KEY-----\\n{BODY[:64]}\\nabc=\\n-----END PRIVATE KEY-----"),
    ("cut off: {}", f"-----BEGIN OPENSSH PRIVATE KEY-----\n{BODY[:20]}"),
    ("the rest of a key: {}", BODY[:64]),
    ("user ops has {} now", "$6$salt$abcdefghijklmnop./"),
    ("got {} back", "eyJhbGciOiJub25lIn0.eyJzdWIiOiJvcHMifQ.c2ln"),
    ("$ANSIBLE_VAULT;1.1;AES256{}", "\n  3132333435\n  3637"),
    ("rest:https://backup:{}@store.example/repo", "p@ss/w:rd"),
    ("https://{}@git.example/x.git", "ghp_0123456789abcdef"),
    ('Post "https://hooks.slack.example/{}": timeout', "services/T0/B0/xyz"),
    ("https://chat.example/api/webhooks/{} failed", "12/abc"),
    ("GET /image?X-Amz-Signature={}&part=1", "00ff"),
    ("sent Bearer {} again", "abc123.def456"),
    ('<nvpair id="f-p" name="passwd" value="{}"/>', "two words"),
    ('<nvpair value="{}" name="snmp_community" id="x"/>', "private"),
    ('"name": "rgw_keystone_admin_password",\n  "value": "{}",', "two words"),
    ("  auth_password: {}\nnext: 1", "two words"),
    ("fence_ipmilan ip=10.0.0.1 password={} action=off", "s3cr3t"),
    ('{{"client_secret": "{}", "a": 1}}', 'with \\" quote'),
    ('msg="{{\\"token\\":\\"{}\\"}}"', "abc"),
    ("<graphics type='vnc' passwd='{}'/>", "two words"),
    ("run AWS_SECRET_ACCESS_KEY={} restic", "abc/def"),
    ("tool --password {} --verbose", "s3cr3t"),
    (" neighbor 10.0.0.1 password {}", "s3cr3t"),
    ("sudo: COMMAND=/usr/bin/ipmitool -I lanplus -U ops -P {} sel list", "s3cr3t"),
    ("CRON[7]: (root) CMD (sshpass -p {} scp a b:)", "s3cr3t"),
    ("systemd[1]: Started run-u7.service - /usr/bin/ipmitool {}\nnext", "-U ops -P s3cr3t sel list."),
    ("Started dump.service - [systemd-run] /usr/bin/mysqldump {}", "-ps3cr3t shop."),
    ("  run-r0a1b.service  loaded active running /usr/bin/curl {}", "-u ops:s3cr3t ftp.example"),
    ("https://images.example/a.iso?{} failed", "t=0a1b&P4=s3cr3t"),
    ('err="Post \\"https://events.example/{}\\": timeout"', "integration/0a1b/enqueue"),
    ('err="unexpected status code 404: https://up.example/{}: gone"', "api/push/s3cr3t"),
    ('      - {{url: "https://events.example/{}"}}', "integration/0a1b/enqueue"),
    ('      - {{"api_url": "https://chat.example/{}", "username": "cairn"}}', "services/0a1b/2c3d"),
    ("mount -o user=ops pass={} failed", "s3cr3t"),
    ("ldap bindpw={} failed", "s3cr3t"),
    ("PresharedKey = {}", "s3cr3t"),
    ('"name": "rgw_crypt_s3_kms_encryption_keys",\n  "value": "{}",', "one=s3cr3t"),
    ("sent Token {} again", "abc123.def456"),
]


@pytest.mark.parametrize(("line", "secret"), SHAPED)
def test_an_unknown_secret_is_hidden_by_its_shape(line, secret):
    assert Mask([])(line.format(secret)) == line.format(HIDDEN)
    assert secret in secrets_in(line.format(secret))


@pytest.mark.parametrize(
    "line",
    [
        "    token: 3000\n    token_coefficient: 0",
        "[TOTEM ] Token has not been received in 750 ms",
        '<nvpair id="a" name="password_script" value="/etc/pacemaker/cairn/bmc-node1"/>',
        "<secret type='ceph' uuid='0b1c7a52-3f0e-4c55-9d0b-5a1f6e2c9d11'/>",
        "keyring = /etc/ceph/ceph.client.admin.keyring",
        "/var/lib/libvirt/qemu/channel/target/domain/WindowsServer2022/agent",
        f"sha256:{'0123456789abcdef' * 4}",
        "https://images.example:8443/debian@13.qcow2 root@node1",
        '{"lock_passwd": false, "password": null}',
        "Reached target basic.target - Basic System.",
        "Started ceph-osd@1.service - Ceph object storage daemon osd.1.",
        "Mounted boot-efi.mount - /boot/efi.",
        "iommu: bypass=1",
        "base_ssh_keys: must be a list",
    ],
)
def test_what_is_no_secret_stays(line):
    assert Mask([])(line) == line


@pytest.mark.parametrize(
    ("secrets", "text", "shown"),
    [
        (["abcdefgh", "efghijkl"], "1 abcdefghijkl 2", "1 [hidden] 2"),
        (["root"], "chroot as root.", "chroot as [hidden]."),
        (["", " ", "a"], "a b", "a b"),
        (["two words"], "x password=two words y", "x password=[hidden] y"),
        (["first line\nsecond line\n"], "> second line", "> [hidden]"),
        (
            ["https://alerts.example/a/0123456789abcdef"],
            "alerts.example: /a/0123456789abcdef",
            "alerts.example: [hidden]",
        ),
        (["\udcff\udcfe\x00binary"], base64.b64encode(b"\xff\xfe\x00binary").decode(), "[hidden]"),
    ],
)
def test_a_known_secret_is_hidden_by_its_value(secrets, text, shown):
    assert Mask(secrets)(text) == shown


def test_a_secret_that_is_found_in_an_escaped_form_is_known_in_the_plain_one():
    found = secrets_in('sftp://me:a%40b@host <nvpair name="passwd" value="c&amp;d"/> {"secret": "e\\"f"}')
    assert found >= {"a@b", "c&d", 'e"f'}


def some_secret(chance):
    return "".join(chance.choices(string.ascii_letters + string.punctuation + " äß€", k=chance.randint(8, 60))).strip()


@pytest.mark.parametrize(
    "written",
    [
        str,
        quote,
        quote_plus,
        escape,
        lambda text: json.dumps(text)[1:-1],
        lambda text: json.dumps(text, ensure_ascii=False)[1:-1],
        lambda text: json.dumps(json.dumps(text)[1:-1])[1:-1],
        lambda text: repr(text)[1:-1],
        lambda text: text.encode().hex(),
        lambda text: base64.b64encode(text.encode()).decode(),
    ],
)
def test_any_secret_is_hidden_in_each_form(written):
    chance = random.Random(63)
    for _case in range(100):
        secret = some_secret(chance)
        assert Mask([secret]).values(f"before\n{written(secret)}\nafter") == f"before\n{HIDDEN}\nafter", secret


@pytest.mark.parametrize("encode", [base64.b64encode, base64.urlsafe_b64encode])
def test_any_secret_is_hidden_anywhere_in_base64(encode):
    chance = random.Random(64)
    for _case in range(200):
        secret, before, after = some_secret(chance), chance.randrange(9), chance.randrange(9)
        text = encode(chance.randbytes(before) + secret.encode() + chance.randbytes(after)).decode()
        first, last = Mask([secret]).values(text).split(HIDDEN)
        # At most a character at each end has some bits of the secret.
        assert len(first) * 6 < before * 8 + 6
        assert len(last.rstrip("=")) * 6 < after * 8 + 12
