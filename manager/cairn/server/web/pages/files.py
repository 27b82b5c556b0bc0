"""The files in a backup and of an export, and the backups of VMs that are gone.

A node takes a while to answer. So each page arrives without its list, and then asks for that at its own address.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any
from urllib.parse import quote, urlencode

from fastapi import APIRouter
from fastapi.responses import Response

from cairn.errors import Refused
from cairn.server.backups import files
from cairn.server.backups.exports import Export
from cairn.server.web.view import Look, View

router = APIRouter()


def slowly(view: View, name: str, ask: Callable[[], Any], /, **context: Any) -> Response:
    """Answer with a page, or with the list that it asks for. With `wait`, the page has it at once."""
    request, found, problems = view.request, None, []
    is_list = "hx-request" in request.headers
    if is_list or "wait" in request.query_params:
        try:
            found = ask()
        except Refused as error:
            problems = view.refusal(error)
    again = f"{quote(request.scope['path'])}?{urlencode({**request.query_params, 'wait': 1})}"
    context |= {"found": found, "problems": problems, "again": again, "list": f"parts/files/{name}.html"}
    return view.page("slow_list.html" if is_list else f"pages/{name}.html", **context)


@router.get("/vms/{name}/backups/{backup}")
def browse(view: Look, name: str, backup: str, path: str = "/") -> Response:
    """Show a folder in a backup."""
    files.check_backup(view.parts, view.user, name, backup)
    base, names = f"/vms/{quote(name)}/backups/{backup}", files.parts_of(path)

    def query(*own: str) -> str:
        return urlencode({"path": "/" + "/".join(own)})

    return slowly(
        view,
        "files",
        lambda: files.listing(view.parts, view.user, name, backup, path),
        name=name,
        backup=next((one for one in view.parts.cluster.saved(name).backups if one.id == backup), None),
        identity=backup,
        names=names,
        folder=lambda *own: f"{base}?{query(*own)}",
        content=lambda *own: f"/api/v1{base}/content?{query(*own)}",
    )


@router.get("/backups/former")
def former(view: Look) -> Response:
    """List the backups that never expire."""
    return slowly(view, "former", lambda: files.former(view.parts))


@router.get("/runs/{identity}/files")
def exported(view: Look, identity: str) -> Response:
    """List the files of an export."""
    export = Export(view.parts, view.user, identity)
    return slowly(view, "exported", export.files, run=export.run)
