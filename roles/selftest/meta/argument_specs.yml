---
argument_specs:
  main:
    short_description: Let a cluster prove itself with tiny guests of its own
    description:
      - Starts, migrates, snapshots, clones, backs up and restores guests, probes BMCs and networks, and removes the guests afterwards.
      - Use C(playbooks/selftest.yml), which gets the state of the nodes first, and shows the results.
