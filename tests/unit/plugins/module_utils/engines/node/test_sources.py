"""Asking the real apt, with a configuration and repositories in a temporary folder."""

from __future__ import annotations

import socket
from pathlib import Path

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.engines.node import sources
from ansible_collections.cairn.hci.plugins.plugin_utils.cluster.nodes import explain_source

GOOD = "deb [trusted=yes] copy:{root}/repository ./\n"


@pytest.fixture
def root(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    for folder in ("etc/apt/apt.conf.d", "etc/apt/sources.list.d", "var/lib/apt/lists", "var/cache/apt", "repository"):
        (tmp_path / folder).mkdir(parents=True)
    (tmp_path / "repository/Packages").write_text("Package: example\nVersion: 1\nArchitecture: all\n")
    hooks = "".join(f'APT::Update::{when}-Invoke {{"touch {tmp_path}/ran";}};\n' for when in ("Pre", "Post"))
    (tmp_path / "etc/apt/apt.conf.d/hooks").write_text(hooks)
    (tmp_path / "var/cache/apt/pkgcache.bin").touch()
    (tmp_path / "apt.conf").write_text(
        f'Dir "{tmp_path}";\nAPT::Sandbox::User "root";\nAcquire::http::Proxy "DIRECT";\n'
    )
    monkeypatch.setenv("APT_CONFIG", str(tmp_path / "apt.conf"))
    monkeypatch.setenv("LANGUAGE", "de")
    return tmp_path


def said(root: Path, name: str, text: str, *repositories: dict) -> list[str]:
    (root / "etc/apt" / name).write_text(text.format(root=root))
    before = sorted(root.rglob("*"))
    found = sources.unreachable(list(repositories))
    assert sorted(root.rglob("*")) == before, "the node stays as it is"
    return [explain_source(one) for one in found]


@pytest.mark.parametrize(
    ("name", "text", "words"),
    [
        ("sources.list", GOOD, None),
        ("sources.list.d/off.sources", "Types: deb\nURIs: copy:/nowhere\nSuites: ./\nEnabled: no\n", None),
        ("sources.list.d/old.list.bak", "nonsense", None),
        ("sources.list", "deb cdrom:[Debian 13 - DVD 1]/ trixie main\n" + GOOD, "remove the cdrom line"),
        ("sources.list", GOOD.replace("[trusted=yes] ", ""), "can't be reached"),
        ("sources.list", "deb-typo copy:/x y z\n", "apt-get update fails (Type 'deb-typo' is not known on line 1"),
        ("sources.list.d/a.sources", "Types: deb\nURIs: copy:/nowhere\nSuites: a\nComponents: b\n", "copy:/nowhere a "),
    ],
)
def test_apt_decides(root: Path, name: str, text: str, words: str | None) -> None:
    found = said(root, name, text)
    assert [words in one for one in found] == ([True] if words else []), found


def test_a_closed_port_is_named_without_the_password(root: Path) -> None:
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        place = f"127.0.0.1:{closed.getsockname()[1]}"
        (found,) = said(root, "sources.list", f"deb http://me:secret@{place}/debian trixie main\n")
    assert found.startswith(f"the package source http://{place}/debian trixie can't be reached (")
    assert "secret" not in found


def test_a_repository_that_is_still_to_be_added(root: Path) -> None:
    good = {"uris": [f"copy:{root}/repository"], "suites": "./", "trusted": "yes"}
    assert said(root, "sources.list", GOOD, good) == []
    (found,) = said(root, "sources.list", GOOD, {"URIs": "copy:/nowhere", "suites": ["trixie"]})
    assert "copy:/nowhere trixie" in found


def test_when_the_time_is_up_only_a_silent_source_has_failed() -> None:
    lines = ["Ign:1 http://silent a InRelease", "Ign:2 http://slow a InRelease", "Get:3 http://slow a Release [9 kB]"]
    assert sources.failures("\n".join(lines), finished=False) == [
        {"uri": "http://silent", "suite": "a", "reason": "no answer within 25 s"}
    ]
