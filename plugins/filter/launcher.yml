---
DOCUMENTATION:
  name: launcher
  short_description: Write a script that starts a program of the library
  version_added: 1.1.0
  author: The cairn.hci authors (!UNKNOWN)
  description:
    - Returns a Python script for a node. The program keeps the version of the library that is current when it starts.
  options:
    _input:
      description: The program, as a module below C(module_utils).
      type: str
      required: true
    daemon:
      description: Whether the script changes whenever the program changes, or a file that it imports.
      type: bool
      default: false
    flags:
      description: The options of Python if the script is run as a command.
      type: str
      default: BP

EXAMPLES: |
  - name: Install the guard
    cairn.hci.config_file:
      path: /usr/local/lib/cairn/guard.py
      content: "{{ 'agent.guard' | cairn.hci.launcher(daemon=true) }}"
      unit: cairn-guard.service

RETURN:
  _value:
    description: The text of the script.
    type: str
