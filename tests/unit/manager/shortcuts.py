"""Work that would be the same in hundreds of tests is done once."""

from __future__ import annotations

import copy
import hashlib

from cairn.server.api.schema import Described
from cairn.server.inventory.reader import Reader


class RememberingReader(Reader):
    """Most tests begin with the same inventory, and Ansible's answer depends on nothing but its files."""

    def __init__(self, settings):
        super().__init__(settings)
        self._answers = {}

    def read(self, tree, files):
        contents = {str(path.relative_to(tree)): path.read_bytes() for path in tree.rglob("*") if path.is_file()}
        texts = [*contents.values(), *(text.encode(errors="replace") for text in files.values() if text)]
        if any(word in text for text in texts for word in (b"lookup", b"query", b"#!")):
            return super().read(tree, files)
        key = repr([sorted((name, hashlib.sha256(one).digest()) for name, one in contents.items()), dict(files)])
        if key not in self._answers:
            self._answers[key] = super().read(tree, files)
        return copy.deepcopy(self._answers[key])


def share_routes(monkeypatch):
    """FastAPI builds the models of all routes again for each application, although routes have no state."""
    include, known = Described.include_router, {}

    def include_router(app, router):
        if id(router) in known:
            app.router.routes += known[id(router)]
            return
        before = len(app.routes)
        include(app, router)
        known[id(router)] = app.routes[before:]

    monkeypatch.setattr(Described, "include_router", include_router)
