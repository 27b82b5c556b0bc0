---
preflight_all_roles: false
preflight_allow_few_nodes: false
preflight_max_clock_skew: 0.5
preflight_new_defaults: false
preflight_quotas: {}
