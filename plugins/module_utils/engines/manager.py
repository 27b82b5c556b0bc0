# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The manager's API, for playbooks that only have a token.

Private to the collection.
"""

from __future__ import annotations

import json
from dataclasses import dataclass, field
from http.client import HTTPException
from ssl import SSLCertVerificationError
from urllib.error import HTTPError

from ansible.module_utils.urls import open_url

from ..base.resource import Object, ResourceError

# The codes of errors.
AWAY = "manager_away"
CONFLICT = "conflict"
CODES = {409: CONFLICT, 502: AWAY, 503: AWAY, 504: AWAY}


@dataclass(frozen=True)
class Manager:
    """A manager, and a login there."""

    url: str
    token: str = field(repr=False)
    ca: str | None = None

    def ask(self, method: str, path: str, body: Object | None = None, timeout: int = 30) -> Object:
        """Return the answer to a request. Raise ResourceError with the manager's sentences, or why there are none."""
        url, code = self.url.rstrip("/"), ""
        try:
            with open_url(
                f"{url}/api/v1/{path}",
                method=method,
                data=None if body is None else json.dumps(body),
                headers={"Authorization": f"Bearer {self.token}", "Content-Type": "application/json"},
                unredirected_headers=["Authorization"],
                use_netrc=False,
                ca_path=self.ca,
                timeout=timeout,
            ) as answer:
                return dict(json.loads(answer.read() or "{}"))
        except HTTPError as error:
            raise ResourceError(_refusal(url, error), code=CODES.get(error.code, "")) from None
        except (OSError, HTTPException) as error:
            cause = getattr(error, "reason", error)
            reason, code = f"does not answer: {getattr(cause, 'strerror', None) or cause}", AWAY
            if isinstance(cause, SSLCertVerificationError):
                reason, code = f"has a certificate that can't be verified ({cause.verify_message}); set ca", ""
        except (ValueError, TypeError):
            reason = "is not the address of a manager; correct url"
        raise ResourceError(f"{url} {reason}.", code=code)


def _refusal(url: str, error: HTTPError) -> str:
    if error.code == 401:
        return f"{url} refuses the token; set a valid one."
    try:
        with error:
            return "\n".join(problem["text"] for problem in json.load(error)["problems"])
    except (OSError, ValueError, LookupError, TypeError):
        return f"{url} answers with an error: {error}."
