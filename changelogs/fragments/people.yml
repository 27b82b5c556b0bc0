---
minor_changes:
  - manager - Console, API and ``cairn user`` add, change and remove users, and users change their own password. Each is a commit, and counts at once.
  - manager - Users can have a second factor (TOTP) with recovery codes, and tokens that expire and have a lower role.
    The code is asked for after a password, and after the OpenID provider.
  - role manager - With ``manager_ldap``, users of an LDAP server or of Active Directory log in, and their groups are roles.
  - role manager - With ``manager_acme``, the console gets its certificate by ACME, and renews it.
bugfixes:
  - manager - OpenID claims may also come from the userinfo endpoint or the access token, and may be paths such as ``realm_access.roles``. A refused
    login names the claim that is missing.
  - manager - Loading the page again no longer creates a second token.
  - preflight - A role in ``manager_oidc.roles`` that doesn't exist is refused. It used to keep everybody from logging in.
security_fixes:
  - manager - A tenant whose name the OpenID provider wrote in another case, such as ``Shop1`` for ``shop1``, got the provider's role for all VMs.
    They now get the declared rights, or are refused if these are higher than the provider's.
