---
bugfixes:
  - "``upgrade`` no longer restarts or reboots a node that has taken over, or is about to, because its peer failed during the installation.
    It fails with the reason, and the next run does the remaining restarts and reboots."
  - The maintenance window, package scripts and Terraform's replacement of an instance also leave a node running whose peer has just failed.
  - "``site`` no longer restarts a node with an old Corosync key, or terminates one with ``state: absent``, that has taken over during the run."
  - "``upgrade --check`` no longer fails if the active node has pending updates."
