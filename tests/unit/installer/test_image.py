"""The keys in the image, and the server for PXE."""

from __future__ import annotations

import ipaddress
import threading
from pathlib import Path
from urllib.error import HTTPError
from urllib.request import ProxyHandler, build_opener

import pytest

from installer import build
from roles.installer.files import cairn_pxe

KEY = "ssh-ed25519 AAAAC3Nz alice@laptop\n"


@pytest.mark.parametrize(
    ("text", "said"),
    [("-----BEGIN OPENSSH PRIVATE KEY-----\nAAAA\n", "is not a public SSH key"), ("# none\n", "nobody could log in")],
)
def test_the_image_needs_public_keys(tmp_path: Path, text: str, said: str) -> None:
    (tmp_path / "key").write_text(text)
    with pytest.raises(build.BuildError, match=said):
        build.public_keys([tmp_path / "key"])


def test_a_key_is_listed_once(tmp_path: Path) -> None:
    (tmp_path / "key").write_text(KEY.strip())
    assert build.public_keys([tmp_path / "key"] * 2) == KEY


def test_dnsmasq_hands_out_no_address_and_stays_on_its_interface() -> None:
    options = cairn_pxe.dnsmasq_options("eno1", ipaddress.IPv4Network("192.0.2.0/24"), Path("/tmp/x"))
    assert [one for one in options if "dhcp-range" in one] == ["--dhcp-range=192.0.2.0,proxy,255.255.255.0"]
    assert {"--interface=eno1", "--bind-interfaces", "--port=0", "--conf-file=/dev/null"} <= set(options)


def test_a_further_key_is_not_among_the_options_that_stay() -> None:
    kernel = cairn_pxe.boot_script("http://192.0.2.1:8069", "--- console=tty0\n", [b"key\n"], []).splitlines()[2]
    assert kernel.endswith(" cairn.key=a2V5Cg== --- console=tty0")


def test_the_server_has_only_the_image_and_notes_host_keys(tmp_path: Path) -> None:
    for name in ("vmlinuz", "options"):
        (tmp_path / name).write_text(name)

    with cairn_pxe.Server(("127.0.0.1", 0), tmp_path, tmp_path) as server:

        def get(path: str) -> str:
            threading.Thread(target=server.handle_request).start()
            with build_opener(ProxyHandler({})).open(f"http://127.0.0.1:{server.server_port}{path}") as answer:
                return str(answer.read().decode())

        assert get("/vmlinuz") == "vmlinuz"
        for path in ("/options", "/../etc/passwd", "/report/%1b[2J"):
            with pytest.raises(HTTPError):
                get(path)
        key = f"AAAAC3NzaC1lZDI1NTE5AAAAI//{'+' * 41}"
        get(f"/report/{key}")
        assert (tmp_path / "127.0.0.1").read_text() == key
