---
minor_changes:
  - >-
    manager - The console's **Tasks**, a VM's page, ``GET /tasks`` and ``cairn tasks`` show what runs, what waits and for what, and what has ended,
    also work that the manager has not started. What waits can be cancelled, also by a tenant.
security_fixes:
  - manager - The open form of a user gave back rights and SSH keys that somebody else had taken away meanwhile.
bugfixes:
  - manager - A prediction is no longer listed as done.
  - manager - A misspelt VM starts no run, and the refusal suggests the right name.
  - manager - The waiting work of a user of the directory or the OpenID provider was refused after their logout.
  - manager - The form for a new VM suggests no disk that is larger than the free space of its pool.
  - manager - ``cairn runs cancel`` exits with 0 when it has cancelled a run.
  - A run that finds the cluster locked by the manager no longer advises ``cluster_lock=false``.
  - manager - After Ctrl-C, ``cairn`` says that the task goes on, and how to cancel it.
  - manager - ``cairn`` no longer folds an ID over two lines, nor any row when its output goes to a pipe or file.
  - manager - A refused screen, console or shell no longer leaves a traceback in the journal.
