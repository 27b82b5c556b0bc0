---
# Our releases, the oldest first. A program written against any of them keeps working, and what they stored opens whole.
# formats: what a release stored, with the version of each format.
# differences: where a later release has disagreed with it, and wins. Preflight warns of each, or asks.
- name: "0.1"
  commit: "8e489d3bbd8ed19f220ebde8824b38dc43283806"
  formats: {inventory: 1, cluster: 1}
  differences:
    - 'variable ha_storage_fencing: default was "with", is "alone"'
    - "variable preflight_max_clock_skew: default was 1.0, is 0.5"
    - "variable vm_vnc: default was false, is null"
- name: "1.0.0"
  commit: "0d436c96397863b9ba4d18a50ae034c83d15ffdf"
  formats: {inventory: 2, cluster: 2, snapshot: 1, backup: 1, mirror: 1, recovery: 1, manager: 1}
- name: "1.1.0"
  commit: "62faca8530bdac7a47e6c0eb774d542ea31dd731"
  formats: {inventory: 2, cluster: 2, snapshot: 1, backup: 1, mirror: 1, recovery: 1, manager: 1}
