"""What we ship names no home of this project on the internet, because it has none. Anybody could register one."""

from __future__ import annotations

import re

import pytest

from tests.unit.last_release import ROOT, git

URL = re.compile(r"https?://(?:[^\s/@]+@)?((?:[\w-]+\.)+[a-z]{2,}\b[^\s\"'<>)`]*)")
EXAMPLE = re.compile(r"([\w-]+\.)*(example(\.com|\.org|\.net)?|invalid|test)(?![\w-]|\.\w)")
OUR_ACCOUNT = re.compile(r"\(@cairn|\b(github|gitlab|codeberg|quay|ghcr|docker)\.(com|org|io)[/:]cairn")
# Other people's sites. Open an address before you add it.
KNOWN = (
    "acme-v02.api.letsencrypt.org/",
    "apt.grafana.com/",
    "cloud.debian.org/",
    "cloudinit.readthedocs.io/",
    "deb.debian.org/",
    "discord.com/",
    "docs.ceph.com/",
    "docs.ovn.org/",
    "fsf.org/",
    "github.com/ceph/",
    "github.com/ClusterLabs/",
    "github.com/virtio-win/",
    "gitlab.com/qemu-project/",
    "hooks.slack.com/",
    "libvirt.org/",
    "login.microsoftonline.com/",
    "manpages.debian.org/",
    "ntfy.sh/",
    "prometheus.io/",
    "restic.net/",
    "schemas.dmtf.org/",
    "tracker.ceph.com/",
    "www.gnu.org/",
    "www.qemu.org/",
    "www.vmware.com/",
    "www.w3.org/",
    # Not a link, but an XML namespace that running VMs have.
    "cairn.hci/still/",
)


def unknown(text: str) -> list[str]:
    """Return the addresses that are neither examples nor known to exist, and the accounts in our name."""
    urls = [url for url in URL.findall(text) if not (EXAMPLE.match(url) or f"{url.rstrip('.,;')}/".startswith(KNOWN))]
    return urls + [found[0] for found in OUR_ACCOUNT.finditer(text)]


def test_every_address_is_an_example_or_known() -> None:
    lines = git("grep", "-I", "-E", "://|cairn", "--", ".", ":!tests").splitlines()
    assert len(lines) > 1000
    assert [(line.partition(":")[0], found) for line in lines if (found := unknown(line))] == []


def test_the_collection_has_the_key_that_galaxy_requires() -> None:
    assert re.search(r"^repository: \S+$", (ROOT / "galaxy.yml").read_text(), re.MULTILINE)


@pytest.mark.parametrize(
    ("text", "refused"),
    [
        ("git+https://github.com/cairn-hci/cairn.hci.git", True),
        ("git@github.com:cairn-hci/cairn.hci.git", True),
        ("<vendor-url>https://cairn-hci.org</vendor-url>", True),
        ("https://example.com.cairn.io/", True),
        ("author: We (@cairn-hci)", True),
        ("https://me:secret@ntfy.example.com/TOPIC", False),
        ("https://192.0.2.100/handbook/", False),
        ("See https://restic.net.", False),
    ],
)
def test_what_counts_as_unknown(text: str, refused: bool) -> None:
    assert bool(unknown(text)) == refused
