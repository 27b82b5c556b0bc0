---
# A gateway must find the same configuration on each node that it may move to.
- name: Report that the services were left alone
  ansible.builtin.debug:
    msg: The clients' pools, the users of S3 and the shares only change in a run that includes {{ cairn_plan.services.servers | join(', ') }}.
  run_once: true
