---
major_changes:
  - manager - An audit log has one line for each login, refusal, change, push, task, console and shell. Administrators search and export it
    under Setup, with ``cairn audit``, or at ``/api/v1/audit``. It takes over the record of shells, and replaces the access log in the journal.
minor_changes:
  - base - With ``base_syslog``, the nodes and the manager send their journals, with the audit log, to a syslog server over TLS.
  - manager - ``manager_require_factor`` requires a second factor of all people, also of those from LDAP and OpenID. They set it up at their next login.
breaking_changes:
  - manager - The directory no longer logs in a declared user who has ``tokens`` or ``oidc_subject``. If a person of the directory has ``tokens``
    in ``manager_users``, move these to a user with another name before you upgrade.
  - manager - A declared user with ``ssh_keys`` needs ``oidc_subject`` to log in at the OpenID provider, and with ``manager_ldap`` each declared
    user does. A refused login shows the value to set.
security_fixes:
  - manager - A namesake in the directory could log in as the user of a program.
  - manager - A tenant can set ``vm_from`` to another VM only for a new VM, which gets the networks and security groups of its original. A copy
    that was proposed before these changed is refused.
