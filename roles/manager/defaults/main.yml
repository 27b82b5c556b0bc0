---
manager_users: []
manager_port: 443
manager_pxe: false
