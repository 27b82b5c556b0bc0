"""The handbook and the reference pages, from the installed collection. Problems and alerts lead here."""

from __future__ import annotations

import re
from collections import Counter
from functools import cache
from itertools import pairwise
from pathlib import Path
from posixpath import dirname, join, normpath

from fastapi import APIRouter
from fastapi.responses import FileResponse, Response
from markdown_it import MarkdownIt
from markdown_it.token import Token
from markupsafe import Markup

from cairn.errors import Missing
from cairn.server.web.view import Look

# The files that are served. The role manager installs them.
PATTERNS = (
    "README.md",
    "CHANGELOG.md",
    "docs/**/*.md",
    "docs/*.png",
    "docs/*.svg",
    "docs/grafana.json",
    "roles/*/README.md",
)
INDEX = "docs/handbook.md"
GENERATED = re.compile(r"\A<!--.*-->\n")
router = APIRouter()


@router.get("/handbook/{name:path}")
def page(view: Look, name: str) -> Response:
    """Show a page, or send a picture or a file to which one leads."""
    # In a clone, the collection's folders are links.
    collection = (view.parts.settings.collection / "playbooks").resolve().parent
    file = files(collection).get(name)
    if file is None:
        raise Missing(f"The handbook has no page {name}.")
    if not file.endswith(".md"):
        return FileResponse(collection / file)
    title, text = read(collection, file)
    return view.page("pages/handbook.html", title=title, text=text)


def name_of(file: str) -> str:
    """Return what follows /handbook/ in the address of a file of the collection."""
    if file == INDEX:
        return ""
    name = file.removesuffix(".md")
    if name.startswith("docs/handbook/"):
        return name.removeprefix("docs/handbook/")
    return f"reference/{name.removeprefix('docs/')}"


@cache
def files(collection: Path) -> dict[str, str]:
    """Return the files that are served, by their names."""
    found = (path.relative_to(collection).as_posix() for pattern in PATTERNS for path in collection.glob(pattern))
    return {name_of(file): file for file in found}


@cache
def read(collection: Path, file: str) -> tuple[str, Markup]:
    """Return a page's title, and its text as HTML in which headings can be addressed."""
    markdown = MarkdownIt("commonmark", {"html": False}).enable("table")
    tokens = markdown.parse(GENERATED.sub("", (collection / file).read_text(encoding="utf-8")))
    titles: list[str] = []
    anchors: Counter[str] = Counter()
    for token, inside in pairwise(tokens):
        if token.type == "heading_open":
            anchor = re.sub(r"[^\w -]", "", inside.content.lower()).replace(" ", "-")
            token.attrSet("id", f"{anchor}-{anchors[anchor]}" if anchors[anchor] else anchor)
            anchors[anchor] += 1
            titles.append(inside.content)
        redirect_links(collection, file, inside.children or [])
    html = markdown.renderer.render(tokens, markdown.options, {})
    # The reference pages break lines in the cells of their tables. All other HTML stays text.
    return titles[0] if titles else file, Markup(html.replace("&lt;br&gt;", "<br>"))


def redirect_links(collection: Path, file: str, tokens: list[Token]) -> None:
    """Let links and pictures lead to the console. A link to another file, such as a test, becomes text and a path."""
    for place, token in enumerate(tokens):
        attribute = {"link_open": "href", "image": "src"}.get(token.type)
        if attribute is None or re.match(r"#|\w+:", target := str(token.attrGet(attribute))):
            continue
        path, mark, anchor = normpath(join(dirname(file), target)).partition("#")
        if files(collection).get(name_of(path)) == path:
            token.attrSet(attribute, f"/handbook/{name_of(path)}{mark}{anchor}")
        elif token.type == "link_open":
            end = next(later for later in range(place, len(tokens)) if tokens[later].type == "link_close")
            note = Markup(' (<code class="path">{}</code> in the source)').format(path)
            tokens[place], tokens[end] = Token("text", "", 0), Token("html_inline", "", 0, content=str(note))
