---
argument_specs:
  main:
    short_description: Set up the manager, with its console and API
    description:
      - Sets up a host of the group C(manager), which needs Debian 13. Normally, it is a VM of the same inventory.
      - The first run gives it the inventory, as a git repository. Later ones never overwrite what people change there.
    options:
      manager_users:
        type: list
        elements: dict
        default: []
        description: Who may log in. Without any, the first run creates the user C(admin) and shows its password.
        options:
          name:
            type: str
            required: true
            description: The name to log in with.
          password:
            type: str
            no_log: true
            description:
              - The hash of the password. C(openssl passwd -6) prints it.
              - Without one, the user needs a token, an SSH key, or an account in O(manager_ldap) or at the provider in O(manager_oidc).
          oidc_subject:
            type: str
            description:
              - The claim C(sub) of the user's account at the provider in O(manager_oidc). No other account can then be this user.
              - A user with a password, tokens or SSH keys needs it in order to log in there; with O(manager_ldap), each user does. A refused login shows it.
          role:
            type: str
            choices: [look, operate, change]
            default: look
            description: V(operate) also runs playbooks, such as starting and moving VMs. V(change) also changes the inventory.
          vms:
            type: list
            elements: str
            description: The VMs and groups of VMs that the user sees. The default is everything.
          ssh_keys:
            type: list
            elements: str
            default: []
            description: Public SSH keys, with which the user can clone the inventory's repository and, with the role V(change), push to it.
          tokens:
            type: list
            elements: dict
            default: []
            description: Tokens for programs.
            options:
              name:
                type: str
                required: true
                description: What the token is for.
              hash:
                type: str
                required: true
                no_log: true
                description: The SHA-256 of the token, as C(sha256sum) prints it.
      manager_oidc:
        type: dict
        description: An OpenID Connect provider whose users may log in.
        options:
          issuer:
            type: str
            required: true
            description: The provider's address, below which it has C(/.well-known/openid-configuration).
          client_id:
            type: str
            required: true
            description: The manager's ID at the provider.
          client_secret:
            type: str
            required: true
            no_log: true
            description: The manager's secret at the provider.
          title:
            type: str
            default: OpenID
            description: The provider's name on the login page.
          scope:
            type: str
            default: openid profile email
            description: What the manager asks for.
          name_claim:
            type: str
            default: preferred_username
            description: The claim with the user's name. Users must not be able to change it at the provider, or they can be anybody.
          role_claim:
            type: str
            default: ""
            description:
              - The claim that O(manager_oidc.roles) translates to a role. Without it, only the users in O(manager_users) may log in.
              - It can be a path, such as V(realm_access.roles).
          roles:
            type: dict
            default: {}
            description: The role for each value of the claim.
      manager_ldap:
        type: dict
        version_added: 1.1.0
        description: An LDAP server or Active Directory whose users may log in. Users with a password in O(manager_users) don't depend on it.
        options:
          urls:
            type: list
            elements: str
            required: true
            description: The servers, which are tried in turn, such as V(ldaps://dc1.example.com). With C(ldap://), the server must offer StartTLS.
          authority:
            type: str
            description: The certificate of the servers' authority, as PEM text. By default, those that Debian knows.
          base:
            type: str
            required: true
            description: The DN below which the users are.
          bind_dn:
            type: str
            description: The account with which the manager looks for users and reads their groups. By default, it does so anonymously.
          bind_password:
            type: str
            no_log: true
            description: The password of that account. Encrypt it with C(ansible-vault).
          name_attribute:
            type: str
            default: uid
            description: The attribute with the name to log in with. In Active Directory, it is V(sAMAccountName) or V(userPrincipalName).
          roles:
            type: dict
            default: {}
            description: The role for the DN of each group; a user gets the highest. Without one, only the users in O(manager_users) may log in.
      manager_clusters:
        type: list
        elements: dict
        default: []
        version_added: 1.2.0
        description:
          - Other clusters that this manager shows and operates. C(cairn cluster add) writes an entry, and creates the secret for it.
          - A change counts as soon as the manager's inventory has it.
        options:
          name:
            type: str
            required: true
            description: Its name in the console, and for C(cairn --cluster).
          url:
            type: str
            required: true
            description: The address of its manager, such as V(https://192.0.2.10).
          fingerprint:
            type: str
            required: true
            description: The SHA-256 of the certificate of its authority. No other one is accepted.
          known_as:
            type: str
            description: What it calls this cluster. The console then uses that name, too.
      manager_trusts:
        type: list
        elements: dict
        default: []
        version_added: 1.2.0
        description:
          - Other clusters through whose managers the users in O(manager_users) may use this one. C(cairn cluster add) writes an entry.
          - A change counts as soon as the manager's inventory has it.
        options:
          name:
            type: str
            required: true
            description: Its name in the history, as in V(bob via east).
          hash:
            type: str
            required: true
            description: The SHA-256 of the secret with which its manager asks.
          role:
            type: str
            choices: [look, operate, change]
            default: look
            description: The most that anybody may do who comes from there.
          users:
            type: list
            elements: str
            description: The only users who may come from there. The default is all.
      manager_port:
        type: int
        default: 443
        description: The TCP port of console and API. They only speak HTTPS.
      manager_certificate:
        type: str
        description:
          - Your own certificate for the console, as PEM text, followed by those of intermediate authorities.
          - By default, the cluster's authority issues one, which browsers don't know.
      manager_key:
        type: str
        no_log: true
        description: The private key of O(manager_certificate), as PEM text. Encrypt it with C(ansible-vault).
      manager_acme:
        type: dict
        version_added: 1.1.0
        description:
          - Lets the manager get a certificate for the console by ACME, and renew it. With this, you accept the terms of the authority.
          - At its address and at other names, the console keeps its usual certificate.
        options:
          server:
            type: str
            required: true
            description: The address of the authority's ACME directory.
          names:
            type: list
            elements: str
            required: true
            description: The console's names in DNS.
          email:
            type: str
            description: Where the authority can reach you.
          authority:
            type: str
            description: The certificate with which to check O(manager_acme.server), as PEM text. By default, those that Debian knows.
          eab_id:
            type: str
            description: The ID of your account, if the authority requires external account binding.
          eab_key:
            type: str
            no_log: true
            description: The HMAC key of that account. Encrypt it with C(ansible-vault).
          dns:
            type: str
            choices: [cloudflare, rfc2136]
            description: The plugin of certbot that proves the names by a record in DNS. Without one, the authority must reach port 80 of the manager.
          dns_credentials:
            type: dict
            no_log: true
            description: The names and values in that plugin's file of credentials, such as C(dns_cloudflare_api_token). Encrypt them with C(ansible-vault).
          dns_wait:
            type: int
            default: 60
            description: The seconds until all name servers have a new record; at most 600.
      manager_vault_password:
        type: str
        no_log: true
        description:
          - The password with which parts of the inventory are encrypted. The manager needs it to run playbooks.
          - Pass it with C(-e), or encrypt it with itself. It never leaves the manager.
      manager_require_factor:
        type: bool
        default: false
        version_added: 2.0.0
        description:
          - Whether everybody who logs in needs a second factor, also users of O(manager_ldap) and O(manager_oidc).
          - A user without one is led to set it up at the next login. Until then, their tokens and SSH keys don't work.
          - Programs are exempt. These are users with C(tokens), and with neither C(password) nor C(oidc_subject).
      manager_shell:
        type: bool
        default: true
        version_added: 1.1.0
        description:
          - Whether users with the role V(change) for the whole cluster may open a root shell on a node, in the console and by the API.
          - That role can become root on the nodes in other ways, too, so V(false) is a rule for your team and no barrier.
      manager_pxe:
        type: bool
        default: false
        description:
          - Whether the manager serves the image of C(make installer) by PXE, with its own SSH key added. It hands out no addresses.
          - Every machine in its network that boots by PXE gets the installer, except the cluster's nodes.
      manager_pxe_interface:
        type: str
        description: The manager's interface in the network of new servers. By default, the one with the default route.
