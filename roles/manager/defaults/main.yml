---
manager_users: []
manager_clusters: []
manager_trusts: []
manager_port: 443
manager_require_factor: false
manager_shell: true
manager_pxe: false
