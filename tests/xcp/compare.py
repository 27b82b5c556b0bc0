"""Compare api.yml with XAPI's own description: `python -m tests.xcp.compare PATH/xenapi.json`."""

from __future__ import annotations

import json
import sys
from collections.abc import Iterator
from pathlib import Path

from tests.xcp.wire import API

CONSTRUCTED = ("RW", "RO/constructor")


def is_removed(thing: dict) -> bool:
    return thing["lifecycle"]["state"].startswith("Removed")


def compare_calls(classes: dict) -> Iterator[str]:
    for name, (*types, result) in API["calls"].items():
        kind, verb = name.split(".")
        found = next((one for one in classes[kind]["messages"] if one["name"] == verb), None)
        if found is None and name in API["newer"]:
            continue
        if found is None or is_removed(found):
            yield f"{name} doesn't exist"
            continue
        theirs = [one for one in found["params"] if one["name"] != "session_id"]
        if [one["type"] for one in theirs[: len(types)]] != types or found["result"][0] != result:
            yield f"{name} takes {[one['type'] for one in theirs]}, and returns {found['result'][0]}"
        # The description doesn't say which parameters have a default.
        elif more := {one["name"] for one in theirs[len(types) :]} - set(API["defaulted"].get(name, [])):
            yield f"{name} also takes {sorted(more)}"


def compare_fields(classes: dict) -> Iterator[str]:
    for kind in API["read"] | API["created"]:
        theirs, given = {one["name"]: one for one in classes[kind]["fields"]}, API["created"].get(kind, {})
        for name, wanted in (API["read"].get(kind, {}) | given).items():
            if name not in theirs or theirs[name]["type"] != wanted or is_removed(theirs[name]):
                yield f"{kind} has no field {name} of the type {wanted}"
            elif name in given and theirs[name]["qualifier"] not in CONSTRUCTED:
                yield f"{kind}.create doesn't take {name}"
        needed = [name for name, one in theirs.items() if one["qualifier"] in CONSTRUCTED and "default" not in one]
        yield from (f"{kind}.create needs {name}" for name in needed if given and name not in given)


def compare_enums(classes: dict) -> Iterator[str]:
    theirs = {
        one["name"]: {value["name"] for value in one["values"]} for kind in classes.values() for one in kind["enums"]
    }
    for name, values in API["enums"].items():
        if name not in theirs and name in API["newer"]:
            continue
        yield from (f"{name} has no value {value}" for value in values if value not in theirs.get(name, ()))


def main() -> None:
    classes = {one["name"]: one for one in json.loads(Path(sys.argv[1]).read_text())}
    differences = [*compare_calls(classes), *compare_fields(classes), *compare_enums(classes)]
    fields = sum(len(one) for part in ("read", "created") for one in API[part].values())
    print(f"Compare these with the source: {', '.join(API['newer'])}")
    print(*differences, f"{len(API['calls'])} calls and {fields} fields: {len(differences)} differences", sep="\n")
    sys.exit(bool(differences))


if __name__ == "__main__":
    main()
