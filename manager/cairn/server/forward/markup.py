"""Rewrites the HTML of another cluster, which the browser takes for this manager's own. Pure.

Nothing of the input is copied: the output consists of listed elements and attributes, and of escaped text. So it
doesn't matter whether a browser would have parsed the input in another way. A sanitizer such as nh3 takes no whole
page, and would not say which of our scripts it needs.
"""

from __future__ import annotations

import re
from dataclasses import dataclass, field
from html import escape
from html.parser import HTMLParser

from cairn.server.peers.addresses import below

ELEMENTS = re.compile(
    "a|article|aside|b|blockquote|br|button|code|datalist|dd|del|details|div|dl|dt|em|fieldset|figcaption|figure|footer"
    "|form|h[1-6]|header|hr|i|img|input|ins|label|legend|li|main|nav|noscript|ol|optgroup|option|p|path|pre|progress"
    "|rect|section|select|small|span|strong|summary|svg|table|tbody|td|textarea|th|thead|time|tr|ul"
)
# Without those of htmx that set headers or values, and without data-hx-*, which means the same as hx-*.
ATTRIBUTES = re.compile(
    "alt|aria-[a-z]+|autocapitalize|autofocus|checked|class|colspan|d|data-[a-z]+|datetime|disabled|download|for|form"
    "|formnovalidate|height|hidden|hx-(disabled-elt|include|select|swap|swap-oob|sync|target|trigger)|id|inert|inputmode"
    "|label|list|max|maxlength|method|min|minlength|multiple|name|novalidate|open|placeholder|preserveaspectratio"
    "|readonly|required|role|rows|rx|scope|selected|spellcheck|start|step|tabindex|target|title|type|value|viewbox"
    "|width|x|y"
)
ADDRESSES = {"action", "data-socket", "formaction", "href", "hx-get", "hx-post", "src"}
FIELDS = {"form", "input", "select", "textarea"}
STYLE = re.compile(r"((width|text-align|--[a-z]+):[\w.%-]+(;|$))*")
# This manager's own files, of which a page may choose some.
FILES = re.compile(r"/static/(\w+\.js|javascript/xterm/(\w+/)*\w+\.(js|css))", re.ASCII)
UNSHOWN = {"script", "style", "title"}
OWN_ACCOUNT = "/me"


@dataclass
class Page:
    """What may be shown of a page, or of a part of one."""

    title: str = ""
    files: list[str] = field(default_factory=list)
    body: str = ""


class _Rewriter(HTMLParser):
    def __init__(self, prefix: str, token: str) -> None:
        super().__init__()
        self.prefix, self.token = prefix, token
        self.page = Page()
        self.pieces: list[str] = []
        self.inside = ""  # an element whose text isn't shown

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        self._start(tag, {name: value or "" for name, value in attrs}, ">")
        self.inside = tag if tag in UNSHOWN else self.inside

    def handle_startendtag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        self._start(tag, {name: value or "" for name, value in attrs}, "/>")

    def handle_endtag(self, tag: str) -> None:
        self.inside = ""
        if ELEMENTS.fullmatch(tag):
            self.pieces.append(f"</{tag}>")

    def handle_data(self, data: str) -> None:
        if self.inside == "title":
            self.page.title += data
        elif not self.inside:
            self.pieces.append(escape(data, quote=False))

    def _start(self, tag: str, given: dict[str, str], end: str) -> None:
        if tag in ("script", "link") and FILES.fullmatch(file := given.get("src") or given.get("href", "")):
            self.page.files.append(file)
        if not ELEMENTS.fullmatch(tag):
            return
        kept = {name: value for name, value in given.items() if ATTRIBUTES.fullmatch(name)}
        kept |= {name: self._address(tag, name, given[name]) for name in ADDRESSES & given.keys()}
        if "style" in given and STYLE.fullmatch(given["style"]):
            kept["style"] = given["style"]
        if tag in FIELDS:
            kept |= self._field(kept)
        self.pieces += ["<", tag, *(f' {name}="{escape(value)}"' for name, value in kept.items()), end]

    def _address(self, tag: str, name: str, value: str) -> str:
        """Only a link may lead out: to the user's account, or to a server such as a BMC, as on any web page."""
        leaves = (tag, name) == ("a", "href") and (value == OWN_ACCOUNT or value.startswith(("https://", "http://")))
        return value if leaves else below(self.prefix, value)

    def _field(self, given: dict[str, str]) -> dict[str, str]:
        """A browser would fill a password field with the password for this manager, so there is none."""
        found = {"autocomplete": "off"}
        if given.get("name") == "csrf_token":
            found["value"] = self.token
        if given.get("type", "").lower() == "password":
            found |= {"type": "text", "spellcheck": "false", "class": "masked"}
        return found


def rewritten(html: str, prefix: str, token: str) -> Page:
    """Return a page with all its addresses below a prefix, and with the CSRF token that counts there."""
    rewriter = _Rewriter(prefix, token)
    # Not close(), which only adds unfinished markup, and can take quadratic time for it.
    try:
        rewriter.feed(html)
    except AssertionError:  # How the parser refuses a declaration that it doesn't know; the page ends there.
        rewriter.pieces.append("…")
    rewriter.page.body = "".join(rewriter.pieces)
    return rewriter.page
