---
# Our releases, the oldest first. CONTRIBUTING.md has the two promises that we make to their users.
# formats: what a release stored, with the version of each format. All of it opens whole in every later release.
- name: "0.1"
  commit: "8e489d3bbd8ed19f220ebde8824b38dc43283806"
  formats: {inventory: 1, cluster: 1}
- name: "1.0.0"
  commit: "0d436c96397863b9ba4d18a50ae034c83d15ffdf"
  formats: {inventory: 2, cluster: 2, snapshot: 1, backup: 1, mirror: 1, recovery: 1, manager: 1}
- name: "1.1.0"
  commit: "62faca8530bdac7a47e6c0eb774d542ea31dd731"
  formats: {inventory: 2, cluster: 2, snapshot: 1, backup: 1, mirror: 1, recovery: 1, manager: 1}
- name: "1.2.0"
  commit: "9420e20cbf0df079a46208737c7985d62213a993"
  formats: {inventory: 2, cluster: 2, snapshot: 1, backup: 1, mirror: 1, recovery: 1, manager: 1, volume: 1, mirrored_volume: 1, relocation: 1}
