"""Takes out of texts what must not be shown, wherever they are in a value. Pure."""

from __future__ import annotations

import re
from collections.abc import Callable
from enum import Enum
from typing import Any, TypeVar, cast

from pydantic import BaseModel

HIDDEN = "secret"
# What follows the scheme of a URL. A template in it may have spaces.
URL = re.compile(r"://(?:\{\{[^{}]*\}\}|\S)+")
LOGIN = re.compile(r"(?<=://)[^/]*@")
# A login whose password has a space or a slash. Its colon is followed by neither a port nor the rest of a sentence.
UNESCAPED_LOGIN = re.compile(r"""(?<=://)[^\s/:@\[]+:(?!\d*(?:[\s/?#'",.:;)\]{}]|$))[^@\n]{1,200}@""")
AFTER_URL = "'\",.:;)]}"  # belongs to the sentence or to the YAML around it
Model = TypeVar("Model", bound=BaseModel)


def rewritten(value: Any, rewrite: Callable[[str], str]) -> Any:
    """Return a model, dictionary, list or text with each text in it rewritten."""
    if isinstance(value, BaseModel):
        return value.model_copy(update=rewritten(dict(value), rewrite))
    if isinstance(value, dict):
        return {name: rewritten(item, rewrite) for name, item in value.items()}
    if isinstance(value, list):
        return [rewritten(item, rewrite) for item in value]
    return rewrite(value) if isinstance(value, str) and not isinstance(value, Enum) else value


def hide_logins(text: str) -> str:
    """Return a text whose URLs have neither a login nor a query, which may be a token."""
    return URL.sub(_hide_login, UNESCAPED_LOGIN.sub(f"{HIDDEN}@", text)) if "://" in text else text


def _hide_login(found: re.Match[str]) -> str:
    url = found[0].rstrip(AFTER_URL)
    place, mark, query = LOGIN.sub(f"{HIDDEN}@", url).partition("?")
    return place + mark + (HIDDEN if query else "") + found[0][len(url) :]


def without_logins(model: Model) -> Model:
    """Return a model with `hide_logins` applied to all its texts. Few have a URL, and pages show hundreds."""
    return cast(Model, rewritten(model, hide_logins)) if "://" in model.model_dump_json() else model


def lacks_login(text: str) -> bool:
    """Whether a text has a URL that comes from `hide_logins`, and so doesn't work."""
    urls = (url.rstrip(AFTER_URL) for url in URL.findall(text))
    return any(url.startswith(f"://{HIDDEN}@") or url.endswith(f"?{HIDDEN}") for url in urls)
