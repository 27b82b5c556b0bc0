# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Hides secrets in texts: known ones by their value, unknown ones by their shape. Pure.

Private to the collection.
"""

from __future__ import annotations

import base64
import html
import json
import re
from collections.abc import Iterable, Iterator
from contextlib import suppress
from urllib.parse import quote, quote_plus, unquote, urlsplit

HIDDEN = "[hidden]"
# A shorter value would match all over a log. Up to WORD, it only matches as a whole word.
SHORTEST, WORD = 3, 8
# The end of a name that announces a secret.
NAME = (
    r"(?:pass(?:word|wd|phrase)s?|(?:\b|_)pass|[_-]pwd?|bindpw|secrets?|token|community|credentials?|psk|authorization"
    r"|cookie|encryption_keys?|(?:api|auth|access|secret|private|preshared|signing|account|ssh|dmcrypt)[_-]?key)"
)
_SWITCH = r"(?:true|false|yes|no|null|none)(?![^\s,}])"
_VALUE = rf"""(?:"((?:[^"\\\n]|\\.)+)"|'([^'\n]+)'|\\"(.+?)\\"|(?!{_SWITCH})([^\s"'{{\[][^\s"]*))"""
_BEGIN = "-----BEGIN [A-Z ]*PRIVATE KEY[A-Z ]*-----"
# What the groups of a shape match is secret.
SHAPES = tuple(
    re.compile(shape)
    for shape in (
        rf"(?s)({_BEGIN}(?:(?!-----BEGIN ).){{0,16000}}?-----END [A-Z ]*-----|{_BEGIN}(?:[A-Za-z0-9+/=\n]|\\+n)*)",
        r"(AQ[A-Za-z0-9+/]{36}==|Ag[A-Za-z0-9+/]{57}=)",  # Ceph's keys, of the types aes and aes256k
        r"(\$(?:[156y]|2[abxy]|apr1|argon2\w+|scrypt)\$[\w$./+=,-]{12,})",  # hashes of passwords
        r"(eyJ[\w-]{8,}\.[\w-]{8,}\.[\w-]*)",  # JSON Web Tokens
        r"\$ANSIBLE_VAULT;[\w.;-]+((?:(?:\s|\\n)+[0-9a-f]{2,}\b)+)",
        r"""://[^\s/:@"]*:(?!\d+/)([^\s"]{1,256})@""",
        r"""://([^\s/:@"]{16,})@""",
        r"""(?i)://[^\s/"']*(?:hook|ntfy|hc-ping|telegram)[^\s/"']*/([^\s"']+)""",
        r"""(?i)://[^\s"']{1,256}?hooks?/([^\s"']+)""",
        r"""(?i)[?&](?:key|sig|code|auth|[\w-]{0,20}signature)=([^\s&"']+)""",
        # Each server has its own names for what signs a link.
        r"""://[^\s"'?]{1,2000}\?([^\s"']+)""",
        # Any webhook, in Alertmanager's configuration and errors.
        r"""(?:- \{"?(?:api_|webhook_)?url"?: "|Post \\?"|status code \d+: )"""
        r"""https?://[^\s/"]+/([^\s"\\]{11,}[^\s"\\:])""",
        # systemd-run describes its units by their command lines.
        r"""\.(?:service|scope|timer)(?: -| +loaded +\w+ +\w+) +(?:\[systemd-run\] )?"?/\S+ (.+)""",
        r"(?:Bearer|Basic|Token) ((?![a-z]+\b)[\w.~+/=-]{8,})",
        # Pacemaker's parameters, and Ceph's options.
        rf"""(?i)<nvpair(?=[^<]*\sname="[^"]*(?:{NAME}|key)")[^<]*?\svalue="([^"]+)\"""",
        rf"""(?i)"name": ?"[^"]*(?:{NAME}|key)",\s*"value": ?"((?:[^"\\]|\\.)+)\"""",
        # Corosync's token is a time.
        rf"""(?im)^[ \t]*[\w.-]{{0,60}}{NAME}(?!(?<=token): \d+$)[ \t]*[:=][ \t]*(?!{_SWITCH})([^\s"'].*)""",
        rf"""(?im){NAME}(?!(?<=token): \d+$)\\?["']?[ \t]*(?:=>?|:)[ \t]*{_VALUE}""",
        rf"(?i) --[\w-]{{0,30}}(?:{NAME}|key)[ =](?!-){_VALUE}",
        r"""\b(?:ipmitool\b[^\n]{0,300}? -P|sshpass -p) ?("[^"\n]+"|'[^'\n]+'|\S+)""",
        r"neighbor \S+ password (\S+)",
    )
)
_BASE64 = re.compile(r"[A-Za-z0-9+/]{40,}={0,2}")
Span = tuple[int, int]


def _shaped(text: str) -> Iterator[Span]:
    """Find what looks like a secret."""
    for shape in SHAPES:
        for found in shape.finditer(text):
            yield found.span(found.lastindex or 0)
    # A line of a key. Unlike a path or a checksum, it has many letters of both cases.
    for found in _BASE64.finditer(text):
        if min(sum(map(case, found[0])) for case in (str.isupper, str.islower)) * 6 > len(found[0]):
            yield found.span()


def secrets_in(text: str) -> set[str]:
    """Return what looks like a secret in a text, also without the escapes of a URL, of XML and of JSON."""
    found = {text[start:end] for start, end in _shaped(text)}
    for one in [*found]:
        found |= {unquote(one), html.unescape(one)}
        with suppress(ValueError):
            found.add(json.loads(f'"{one}"', strict=False))
    return found


def _parts(secret: str) -> set[str]:
    """Return a secret, and those parts of it that may be logged alone: its lines, or the path of a URL."""
    found = [line.strip() for line in secret.splitlines() if not line.startswith("-----")]
    with suppress(ValueError):
        url = urlsplit(secret.strip())
        if url.netloc:
            words = re.split(r"[/?&=]", f"{url.path}?{url.query}")
            found += [url.path, url.query, *(word for word in words if len(word) >= 2 * WORD)]
    return {secret, secret.strip(), *(part for part in found if len(part) >= WORD)}


def _escaped(secret: str) -> set[str]:
    """Return a secret as URLs, JSON, Python, XML, YAML and the shell write it."""
    raw = secret.encode(errors="surrogateescape")
    urls = {quote(raw), quote(raw, safe=""), quote_plus(raw)}
    texts = {json.dumps(secret, ensure_ascii=narrow)[1:-1] for narrow in (True, False)}
    in_go = {re.sub("[<>&]", lambda found: f"\\u{ord(found[0]):04x}", text) for text in texts}
    in_xml = html.escape(secret)
    return {
        *(secret, repr(secret)[1:-1], *urls, *texts, *in_go),
        *(re.sub("%..", lambda found: found[0].lower(), url) for url in urls),
        *(json.dumps(text)[1:-1] for text in texts),
        *(text.replace("/", "\\/") for text in texts),
        *(in_xml.replace("&#x27;", mark) for mark in ("&#x27;", "&apos;", "'")),
        html.escape(secret, quote=False),
        *(secret.replace("'", mark) for mark in ("''", "'\\''", "'\"'\"'")),
    }


def _encoded(secret: str) -> set[str]:
    """Return a secret in hexadecimal and in base64, at each of the three places where it can begin in a longer text."""
    raw = secret.encode(errors="surrogateescape")
    found = {base64.b64encode(raw).decode()}
    for before in range(3):
        # Characters at the edges also depend on the neighbors.
        found.add(base64.b64encode(bytes(before) + raw).decode()[(0, 2, 3)[before] : (before + len(raw)) * 4 // 3])
    return {*found, *(one.replace("+", "-").replace("/", "_") for one in found), raw.hex()}


class Mask:
    """Replaces secrets with HIDDEN. All are found first, so that hiding one can't leave a part of another."""

    def __init__(self, secrets: Iterable[str]) -> None:
        """Take the secrets that are known."""
        whole = {secret for secret in secrets if len(secret.strip()) >= SHORTEST}
        self.forms = {form for secret in whole for part in _parts(secret) for form in _escaped(part)}
        self.forms |= {form for secret in whole for one in (secret, secret.strip()) for form in _encoded(one)}

    def _known(self, text: str) -> Iterator[Span]:
        """Find the known secrets."""
        for form in self.forms:
            start = text.find(form)
            while start >= 0:
                end = start + len(form)
                neighbors = text[max(start - 1, 0) : start] + text[end : end + 1]
                if len(form) >= WORD or not (form.isalnum() and any(map(str.isalnum, neighbors))):
                    yield start, end
                start = text.find(form, start + 1)

    def values(self, text: str) -> str:
        """Hide only the known secrets, in a text that will be searched for others later."""
        return _without(text, self._known(text))

    def __call__(self, text: str) -> str:
        """Hide the known secrets, and what looks like one."""
        return _without(text, [*self._known(text), *_shaped(text)])


def _without(text: str, spans: Iterable[Span]) -> str:
    """Return a text with one HIDDEN for each run of spans that overlap."""
    pieces, done = list[str](), 0
    for start, end in sorted(spans):
        if start > done or not pieces:
            pieces += [text[done:start], HIDDEN]
        done = max(done, end)
    return "".join([*pieces, text[done:]])
