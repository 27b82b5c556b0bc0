---
bugfixes:
  - upgrade.yml - It no longer fails with "conflicting action statements" after it has drained the first node.
