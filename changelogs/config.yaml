---
title: cairn.hci
changes_file: changelog.yaml
changes_format: combined
flatmap: true
keep_fragments: false
mention_ancestor: true
new_plugins_after_name: removed_features
notesdir: fragments
# docs/changelog.py writes CHANGELOG.md.
output:
  - file: build/CHANGELOG.rst
    format: rst
prelude_section_name: release_summary
prelude_section_title: Release Summary
sanitize_changelog: true
# What decides whether and how to upgrade comes first.
sections:
  - [security_fixes, Security Fixes]
  - [breaking_changes, Breaking Changes / Porting Guide]
  - [major_changes, Major Changes]
  - [minor_changes, Minor Changes]
  - [deprecated_features, Deprecated Features]
  - [removed_features, Removed Features (previously deprecated)]
  - [bugfixes, Bugfixes]
  - [known_issues, Known Issues]
trivial_section_name: trivial
use_fqcn: true
vcs: none
