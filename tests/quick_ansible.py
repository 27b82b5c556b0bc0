"""Like `python -m ansible`, without the work that each of the tests' hundreds of short runs would repeat.

The first argument is a folder that the runs with the same collection share.
"""

from __future__ import annotations

import gc
import importlib
import os
import sys
from importlib.machinery import SourceFileLoader


def keep_bytecode():
    """Ansible compiles each file of a collection whenever it is imported, also in the process of each task."""
    loader = importlib.import_module("ansible.utils.collection_loader._collection_finder")._AnsibleCollectionLoader
    compiled = loader.get_code

    def get_code(self, name):
        path = self._source_code_path
        return SourceFileLoader(name, path).get_code(name) if path else compiled(self, name)

    loader.get_code = get_code
    sys.dont_write_bytecode = False


def keep_modules(folder):
    """Ansible packs each module with all that it imports, once in each run."""
    own = importlib.import_module("ansible.constants").DEFAULT_LOCAL_TMP
    os.makedirs(folder, exist_ok=True)
    os.symlink(folder, os.path.join(own, "ansiballz_cache"))


def poll_seldom():
    """Ansible looks for results a thousand times a second, which takes up to a tenth of a core."""
    importlib.import_module("ansible.constants").DEFAULT_INTERNAL_POLL_INTERVAL = 0.01


def install(folder):
    """Write Ansible's commands into a new folder for the PATH. A release runs in a directory of its own."""
    folder = os.path.abspath(folder)
    os.makedirs(folder)
    for command, part in {"ansible": "adhoc", "ansible-playbook": "playbook"}.items():
        start = f'exec {sys.executable} -P {os.path.abspath(__file__)} "{folder}/modules$PWD/packed" {part} "$@"'
        with open(os.path.join(folder, command), "w", encoding="utf-8") as script:
            script.write(f"#!/bin/sh\n{start}\n")
        os.chmod(script.name, 0o700)


if __name__ == "__main__":
    # The runs are short, and a garbage collection makes a forked process copy all of its memory.
    gc.disable()
    shared, command, *words = sys.argv[1:]
    keep_bytecode()
    program = importlib.import_module(f"ansible.cli.{command}")
    # Ansible hands a password to ssh through the command "ansible" that lies beside the running program.
    sys.argv[0] = os.path.join(os.path.dirname(sys.executable), f"ansible-{command}")
    keep_modules(shared)
    poll_seldom()
    program.main([command, *words])
