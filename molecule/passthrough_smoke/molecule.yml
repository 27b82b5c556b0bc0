---
# Like the scenario passthrough, but with one node.
platforms: []
scenario:
  test_sequence: [create, converge]
