---
argument_specs:
  main:
    short_description: Back up the VMs and the cluster's configuration with restic
    description:
      - Installs the program C(cairn-backup) and its timers on all nodes. They share the work, and need neither the manager nor Ansible.
      - Does nothing unless the inventory sets O(backup_repository) or something else that needs the program.
    options:
      backup_repository:
        type: str
        description:
          - >-
            Where the backups are: C(sftp:user@host:/path), C(rest:https://host:8000/path/), C(s3:https://host/bucket/path), C(nfs:host:/path),
            or a folder that all nodes share. It is a restic repository, and is created if it doesn't exist.
          - It must be outside this cluster.
      backup_password:
        type: str
        no_log: true
        description: The password with which the backups are encrypted. Without it, they are lost; keep a copy outside this cluster.
      backup_environment:
        type: dict
        default: {}
        no_log: true
        description: The credentials for the repository, as environment variables of restic, such as C(AWS_ACCESS_KEY_ID) or C(RESTIC_REST_PASSWORD).
      backup_ssh_key:
        type: str
        no_log: true
        description: The private SSH key for a repository that begins with C(sftp:). The default is root's own key on each node.
      backup_certificate:
        type: str
        description: The certificate of the authority that has issued the repository server's certificate, as PEM text, if Debian doesn't know it.
      backup_append_only:
        type: bool
        default: false
        description: >-
          Whether the nodes can only add to the repository, so that nobody who gets into the cluster can delete backups. Old ones must then be
          removed on the repository's side.
      backup_replaces:
        type: str
        description: >-
          The ID of a lost cluster whose backups this one continues. Otherwise, a cluster adds nothing to the backups of another one, so that
          a drill can't push them out.
      backup_window:
        type: str
        default: 22:00-06:00
        description: When daily and weekly backups start, in the nodes' local time.
      backup_rate:
        type: str
        default: 100MiB
        description: How much a node may read per second for backups, and from the repository for its check, with a unit. V(0) means no limit.
      backup_check_days:
        type: int
        default: 30
        version_added: 1.1.0
        description: >-
          In how many nights the check reads all data of the repository back, up to 256. With V(0), it only checks that nothing is missing, and
          doesn't notice data that has gone bad.
      backup_memory:
        type: str
        version_added: 1.1.0
        description: >-
          The memory that each node keeps for restic instead of giving it to VMs, with a unit. The default is 256 MiB for each whole TiB of the disks
          that are backed up.
      backup_cache:
        type: str
        version_added: 1.1.0
        description: >-
          The folder for restic's cache on a node, which takes up to 1 GiB for each TiB of backups. The default is C(/var/cache/cairn-backup).
