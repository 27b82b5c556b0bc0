"""The manager serves every page to which an alert, a problem, the console or another page leads."""

from __future__ import annotations

import re
from html import unescape
from pathlib import Path

import pytest
import yaml
from ansible_collections.cairn.hci.plugins.module_utils.cluster.health.codes import CODES
from cairn.server.web.pages import handbook
from fastapi.testclient import TestClient

from tests.unit.programs import ROOT

from ..conftest import Visit

ADDRESS = re.compile(r'(?:href|src)="(/handbook/[^"{]*)"')


def dead(client: TestClient, addresses: set[str]) -> list[str]:
    """Return the addresses whose page or anchor is not served."""
    answers = {path: client.get(path) for path in {address.partition("#")[0] for address in addresses}}

    def is_served(address: str) -> bool:
        path, _mark, anchor = address.partition("#")
        return answers[path].status_code == 200 and (not anchor or f' id="{anchor}"' in answers[path].text)

    return sorted(address for address in addresses if not is_served(address))


def test_every_alert_leads_to_a_page_and_its_anchor(visit: Visit) -> None:
    groups = yaml.safe_load((ROOT / "roles/monitoring/files/rules.yml").read_text())["groups"]
    pages = {rule["annotations"]["page"] for group in groups for rule in group["rules"] if "alert" in rule}
    # These alerts pass on the page of a problem.
    pages.remove("{{ $labels.page }}")
    pages |= {kind.page for kind in CODES.values()}
    assert len(pages) > 20
    assert dead(visit("audit1"), {f"/handbook/{page}" for page in pages}) == []


def test_every_link_of_the_console_and_of_a_page_leads_somewhere(visit: Visit) -> None:
    texts = [path.read_text() for path in (ROOT / "manager/cairn/server/web/templates").rglob("*.html")]
    addresses = {address for text in texts for address in ADDRESS.findall(text)}
    for name, file in handbook.files(ROOT).items():
        if file.endswith(".md"):
            targets = re.findall(r'<(?:a href|img src)="(?!\w+:)([^"]*)"', handbook.read(ROOT, file)[1])
            addresses |= {unescape(f"/handbook/{name}{one}" if one.startswith("#") else one) for one in targets}
    assert {"/handbook/", "/handbook/reference/limits", "/handbook/reference/console-vm.png"} <= addresses
    assert dead(visit("audit1"), addresses) == []


def test_the_role_installs_all_that_is_served() -> None:
    parts = yaml.safe_load((ROOT / "roles/manager/vars/main.yml").read_text())["manager_collection_parts"]
    assert {pattern.partition("/")[0] for pattern in handbook.PATTERNS} <= set(parts)


def test_no_page_hides_another() -> None:
    assert len(handbook.files(ROOT)) == len({path for pattern in handbook.PATTERNS for path in ROOT.glob(pattern)})


def test_nothing_else_is_served(visit: Visit) -> None:
    client = visit("ops1")
    for name in ("nothing", "setup", "reference/conf.py", "reference/galaxy.yml", "%2e%2e/limits", "glossary.md"):
        assert client.get(f"/handbook/{name}").status_code == 404, name


def test_a_reader_logs_in_first(visit: Visit) -> None:
    for path in ("/handbook/recovery/full", "/handbook/reference/grafana.json"):
        assert visit().get(path).headers["location"] == f"/login?to={path}"


@pytest.mark.parametrize(
    ("markdown", "html"),
    [
        ("[It](../../tests/a.py) holds", '<p>It (<code class="path">tests/a.py</code> in the source) holds</p>'),
        ("[It](https://example.com/a)", '<a href="https://example.com/a">It</a>'),
        ("<!-- Made by `make docs` -->\na<br><b>c", "<p>a<br>&lt;b&gt;c</p>"),
        ("## Fixes\n## Fixes", '<h2 id="fixes">Fixes</h2>\n<h2 id="fixes-1">Fixes</h2>'),
    ],
)
def test_markdown_becomes_html(tmp_path: Path, markdown: str, html: str) -> None:
    (tmp_path / "docs/handbook").mkdir(parents=True)
    (tmp_path / "docs/handbook/page.md").write_text(markdown)
    text = handbook.read(tmp_path, "docs/handbook/page.md")[1]
    assert html in text
    assert "Made by" not in text
