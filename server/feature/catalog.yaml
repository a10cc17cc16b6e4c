# The catalog of status findings. Each row becomes a row of the manual's findings.md, and has one or more codes:
#
#   next     The command that the status suggests, unless the check knows a better one. ID stands for the member's id.
#   text     The text without details, for callers without a role. A leading "it" stands for the member.
#   public   Instead of text: the details name only members and their states, so every caller sees them.
#   secret   Instead of text: the finding shows where the ensemble is weak, so callers without a role do not see even its code.
#
# A command that changes data needs a procedure in cmd/tests/procedures/remedies_test.go.
- intro: |
    This page lists the problems that [`troupe status`](monitoring.md#check-the-status) and the console report. `troupe status --json` has
    their codes in `findings[].code`. A finding makes the status degraded, unless its meaning begins with *Down* or *Note*. A note does not
    change the status.

- title: Quorum
  rows:
    - meaning: "*Down.* Too few members can vote, or they have not elected a leader."
      fix: Look up the [cause](troubleshooting.md#the-status-is-down-or-unknown). Run `troupe recover` only if the status suggests it.
      kinds:
        - code: no_quorum
          public: true
          next: troupe status --watch
        - code: no_leader
          public: true
          next: troupe status --watch
    - meaning: "*Down.* A new ensemble waits for its voters."
      fix: Start them, or mount the volumes.
      kinds:
        - code: awaits_bootstrap
          text: waiting for more servers to bootstrap the ensemble
          next: troupe status --watch
    - meaning: "*Down.* No server processes requests."
      fix: Read the log.
      kinds:
        - code: not_serving
          text: it is not serving clients
          next: troupe status --bundle troupe-status.tar.gz
    - meaning: One more failure would stop writes.
      fix: Repair the other members first.
      kinds:
        - code: one_more_loss
          public: true
          next: troupe help troubleshooting
    - meaning: "*Note.* The ensemble is too small to survive a failure."
      fix: Use three or five voters.
      kinds:
        - code: no_spare
          public: true
          next: troupe help deployment
    - meaning: There are fewer voters than `bootstrapExpect`, or than before a recovery or an automatic removal.
      fix: Add servers, or lower that key.
      kinds:
        - code: few_voters
          text: the ensemble has fewer voters than expected
          next: troupe help membership
    - meaning: "*Note.* Some `server.N` lines are not in effect."
      fix: If they are intended, take the step that the message names.
      kinds:
        - code: member_list
          text: a member list is not in effect
          next: troupe help membership
    - meaning: The leader has lost contact with the queried server, or with a quorum.
      fix: Check the network.
      kinds:
        - code: leader_silent
          text: it is the leader and does not respond to the queried server, but other members still follow it
          next: troupe status --watch
        - code: lease_lapsed
          text: its clients are waiting, because the leader has lost contact with a quorum
          next: troupe status --watch
    - meaning: Two voters cannot reach each other.
      fix: Open the election port between them.
      kinds:
        - code: link_down
          public: true
          next: troupe help troubleshooting
    - meaning: A write has waited 10 seconds for a quorum.
      fix: Check the followers' disks and links.
      kinds:
        - code: commits_stalled
          public: true
          next: troupe help troubleshooting
    - meaning: "*Note.* Heartbeats were late within the last hour."
      fix: Look for overload and packet loss, or raise `failover.leaderTimeout`.
      kinds:
        - code: false_alarms
          text: it has recently taken late heartbeats for a failure
          next: troupe help failover
    - meaning: "*Note.* There were three unplanned elections within 10 minutes."
      fix: Look for crashes and stalls in the logs.
      kinds:
        - code: repeated_elections
          public: true
          next: troupe help findings
    - meaning: The ensemble is split.
      fix: Choose one side. Save a backup from the other, and [reset](disaster-recovery.md#lost-disk-reset-a-member) its servers.
      kinds:
        - code: two_leaders
          public: true
          next: troupe status --bundle troupe-status.tar.gz
        - code: servers_disagree
          public: true
          next: troupe help findings
        - code: second_leader
          text: it was removed by a recovery but still serves clients
          next: troupe help findings
    - meaning: "*Note.* The command cannot connect to an address in `--server`."
      fix: Open the client port in the firewall, or correct the list.
      kinds:
        - code: address_unreachable
          public: true
          next: troupe help networks

- title: Members
  rows:
    - meaning: A member is unreachable.
      fix: Start or [replace](membership.md#replace-a-host) it.
      kinds:
        - code: member_away
          text: it is unreachable
          next: troupe status ID
        - code: member_silent
          text: it does not respond
          next: troupe status ID
    - meaning: A member lags by 10 seconds, or is not following the leader.
      fix: Check its disk and its link to the leader.
      kinds:
        - code: member_behind
          public: true
          next: troupe status ID
        - code: member_out
          text: it is not following the leader
          next: troupe status ID
    - meaning: A member fails to lead, to follow or to adopt the leader's data.
      fix: Fix the quoted error.
      kinds:
        - code: role_fails
          text: it keeps failing to lead or to follow the leader
          next: troupe help troubleshooting
        - code: sync_failing
          text: it fails to synchronize with the leader
          next: troupe help findings
    - meaning: A server's data is new, differs, was replaced, or belongs to another ensemble.
      fix: See [Excluded member](disaster-recovery.md#excluded-member).
      kinds:
        - code: member_excluded
          text: it does not vote
          next: troupe status ID
        - code: digest_mismatch
          text: it has different data and serves no clients
          next: troupe status --bundle troupe-status.tar.gz
        - code: ensemble_ids_differ
          text: it belongs to a different ensemble
          next: troupe help findings
        - code: peer_refused
          text: it is refused by another member
          next: troupe help findings
    - meaning: A server is not in the membership, or has another list than the leader.
      fix: Correct its configuration, or stop it.
      kinds:
        - code: no_member
          public: true
          next: troupe status ID
        - code: memberships_differ
          text: it has a different membership than the leader
          next: troupe status ID
    - meaning: "*Note.* A server receives all data without being a member."
      fix: Add it, or require a join token.
      kinds:
        - code: unlisted_learner
          text: a server that is not a member follows the leader
          next: troupe help membership
    - meaning: The file `myid` differs from the running server's id.
      fix: Correct it before the next start.
      kinds:
        - code: id_changed
          text: it has another id than its myid file
          next: troupe help disaster-recovery
    - meaning: A member's name does not resolve. It is a note while the last address is known.
      fix: Repair DNS before any restart.
      kinds:
        - code: names_unresolved
          public: true
          next: troupe help troubleshooting
    - meaning: "*Note.* A member's own name resolves to a loopback address such as `127.0.1.1`, so other machines cannot connect to it."
      fix: Correct its `/etc/hosts` or set `quorumListenOnAllIPs=true`, and restart it.
      kinds:
        - code: name_on_loopback
          public: true
          next: troupe help findings
    - meaning: "*Note.* A server could not open its admin or metrics port."
      fix: Correct the address or free the port, and restart it.
      kinds:
        - code: port_not_open
          text: it could not open its admin or metrics port
          next: troupe help findings
    - meaning: A clock is off by more than ten seconds.
      fix: Synchronize it.
      kinds:
        - code: clocks_differ
          text: it has a different time than the other members
          next: timedatectl
    - meaning: "*Note.* A shared setting differs. It is degraded for the audit log, and for a `backup.dir` that cannot be one share."
      fix: Use the same value everywhere.
      kinds:
        - code: settings_differ
          secret: true
          next: troupe help deployment
    - meaning: "*Note.* A member's settings or binary have changed since it started."
      fix: Run `troupe apply` or `troupe roll`.
      kinds:
        - code: restart_pending
          text: it needs a restart to apply changed files
          next: troupe roll
    - meaning: "*Note.* An entry of `leader.prefer` matches no voter that can lead."
      fix: Correct or remove it.
      kinds:
        - code: prefer_unmatched
          text: an entry of leader.prefer matches no voter
          next: troupe help zones
    - meaning: "*Note.* The members run different versions. It is degraded if one is too old for a rolling upgrade."
      fix: Finish the [upgrade](upgrading.md).
      kinds:
        - code: releases_differ
          text: the members run different releases
          next: troupe roll --dry-run
    - meaning: "*Note.* A member prevents ClickHouse Keeper's extensions."
      fix: See [ClickHouse](clickhouse.md).
      kinds:
        - code: keeper_flags_off
          text: it prevents ClickHouse Keeper's extensions
          next: troupe help clickhouse
    - meaning: "*Note.* The servers follow ZooKeeper's leader."
      fix: Finish the [migration](migration.md).
      kinds:
        - code: follows_zookeeper
          public: true
          next: troupe takeover --dry-run
    - meaning: "*Down.* The servers cannot reach that leader."
      fix: Start ZooKeeper, or take over.
      kinds:
        - code: no_zookeeper
          text: no server can reach a ZooKeeper leader, so writes are waiting
          next: troupe help migration
    - meaning: A member's pipeline hangs, or a status check has panicked.
      fix: Report it with a [support bundle](troubleshooting.md#collect-a-support-bundle).
      kinds:
        - code: member_stuck
          public: true
          next: troupe status --bundle troupe-status.tar.gz
        - code: feature_failed
          text: it has a status check that fails
          next: troupe help troubleshooting

- title: Disks and backups
  rows:
    - meaning: Less than 1 GiB or 1,000 inodes remain, or the disk will be full within a day. Three days give a note.
      fix: Free some space.
      kinds:
        - code: disk_low
          text: it is low on disk space
          next: df -h
        - code: disk_fills_up
          text: it is running out of disk space
          next: df -h
    - meaning: A disk is full. The member serves reads, but does not count toward a quorum.
      fix: Free some space.
      kinds:
        - code: log_full
          text: it has a full disk and accepts no writes
          next: df -h
    - meaning: Fsyncs take half a second. A p99 of 100 ms gives a note.
      fix: Use a faster disk.
      kinds:
        - code: slow_fsync
          text: it has a slow disk
          next: iostat -x 5 3
    - meaning: "*Note.* The server's process did not run for a second or more, or repeatedly, within the last minute."
      fix: Raise its CPU limit, or move other work off its machine.
      kinds:
        - code: paused
          text: it was paused or had no CPU
          next: troupe help slow-requests
    - meaning: A disk operation does not return.
      fix: Check the [device](troubleshooting.md#a-disk-has-stalled).
      kinds:
        - code: disk_stalled
          text: it has a stalled disk
          next: troupe help troubleshooting
    - meaning: Writing a snapshot or removing old files fails. The retry interval grows from 30 seconds to 16 minutes.
      fix: Check space, inodes and permissions.
      kinds:
        - code: snapshot_failing
          text: it cannot write snapshots
          next: troupe help findings
        - code: purge_failing
          text: it cannot remove old snapshots and logs
          next: troupe help findings
    - meaning: The leader cannot read its files for another member.
      fix: Fix the quoted error, or move the leadership.
      kinds:
        - code: sync_learner_failing
          text: it cannot read its own files to synchronize another member
          next: troupe help findings
    - meaning: A [repair](disaster-recovery.md#damaged-files) is pending or failing.
      fix: Fix the quoted error, and keep the server running.
      kinds:
        - code: files_damaged
          text: it has damaged files
          next: troupe help disaster-recovery
    - meaning: Permissions or a mount keep a member from using its files.
      fix: Correct the owner, mode or mount, and keep the server running.
      kinds:
        - code: files_inaccessible
          text: it cannot access its files
          next: troupe help disaster-recovery
    - meaning: A standalone server has started without writes that it had acknowledged.
      fix: "[Confirm the loss](disaster-recovery.md#lost-writes)."
      kinds:
        - code: writes_lost
          text: it has lost acknowledged writes; to confirm that, remove the lostWrites file in its data directory
          next: troupe help disaster-recovery
    - meaning: "*Note.* A server has repaired its files, or started with an incomplete log."
      fix: Check the disk.
      kinds:
        - code: files_repaired
          text: it has repaired damaged files
          next: troupe help disaster-recovery
    - meaning: There were ten repairs within an hour.
      fix: Replace the disk.
      kinds:
        - code: damage_recurs
          text: it repairs damaged files repeatedly
          next: troupe help disaster-recovery
    - meaning: "*Note.* A member has set aside transactions that its new leader lacks."
      fix: This is normal after a crash.
      kinds:
        - code: log_truncated
          text: it has truncated its log to match the leader
          next: troupe help disaster-recovery
    - meaning: Backups fail, the first is five minutes late, or another is an hour late.
      fix: Check `backup.dir` on the leader.
      kinds:
        - code: backup_failing
          text: it cannot save or archive backups
          next: troupe help backup-and-restore
        - code: no_backup
          text: there is no valid backup
          next: troupe backup save
        - code: old_backup
          text: the last backup is overdue
          next: troupe backup save
    - meaning: A member lacks a key for the encrypted backups, or the leader does not encrypt them.
      fix: "Give all members the same [key file](backup-and-restore.md#encrypt-backups)."
      kinds:
        - code: backup_key_missing
          text: it lacks a key for the encrypted backups
          next: troupe help encrypt-backups
        - code: backup_not_encrypted
          text: it saves backups unencrypted, because it lacks backup.keyFile
          next: troupe help encrypt-backups
    - meaning: "*Note.* Backups were removed to make room for data, or a log file was purged too early or is unreadable."
      fix: Move `backup.dir`, or enlarge or check the disk.
      kinds:
        - code: backup_history_shortened
          text: it has shortened the backup history to free disk space
          next: troupe backup list
    - meaning: >-
        The ensemble started empty next to another's backups. It can be only a note, as after a standalone server's first write, so alert
        on the code.
      fix: "[Restore them](disaster-recovery.md#all-disks-are-lost) with `troupe backup restore`, or move them away."
      kinds:
        - code: backup_not_restored
          text: it has backups of an earlier ensemble that were not restored; see troupe backup restore
          next: troupe backup list

- title: Memory and clients
  rows:
    - meaning: The tree uses 80% or 100% of its [limit](limits.md#memory).
      fix: Delete nodes, or add memory.
      kinds:
        - code: memory_low
          text: the tree is near its memory limit
          next: troupe help limits
        - code: memory_full
          text: the tree has reached its memory limit
          next: troupe help limits
    - meaning: "*Note.* A member's memory limit has changed."
      fix: Restart it if the tree [fits](limits.md#memory).
      kinds:
        - code: memory_limit_changed
          text: its memory limit has changed since its start
          next: troupe help limits
    - meaning: "*Note.* A subtree uses 80% or all of its quota. It is degraded for a minute after each rejected write."
      fix: Delete nodes, or [raise the quota](security.md#subtrees).
      kinds:
        - code: quota_near_limit
          text: a subtree is near its quota
          next: troupe help limits
        - code: quota_full
          text: a subtree has reached its quota
          next: troupe help limits
    - meaning: "*Note.* A member ignores hard quotas."
      fix: Remove `enforceQuota=false`.
      kinds:
        - code: quota_not_enforced
          text: it has a quota setting that needs attention
          next: troupe help limits
    - meaning: A client is near, at or above its share of the [memory](limits.md#watches-and-sessions).
      fix: Fix the client, or raise `maxClientMemory`.
      kinds:
        - code: watch_memory_low
          text: it is running out of memory for watches
          next: troupe cli top -group address
        - code: watch_memory_full
          text: it refuses new watches for lack of memory
          next: troupe cli top -group address
        - code: session_memory_low
          text: it is running out of memory for sessions
          next: troupe cli top -group address
        - code: session_memory_full
          text: it refuses new sessions for lack of memory
          next: troupe cli top -group address
        - code: watcher_disconnected
          text: it has disconnected a client with too many watches
          next: troupe cli top -group address
    - meaning: "*Note.* A node approaches a limit of client libraries."
      fix: See [Limits](limits.md).
      kinds:
        - code: large_value
          text: a value is near or above the clients' limit of 1 MiB
          next: troupe help limits
        - code: long_child_list
          text: a list of children is near or above the clients' limit of 1 MiB
          next: troupe help limits
        - code: high_sequence_number
          text: a sequence number is near or above 2^31
          next: troupe help limits
    - meaning: A member has reached `maxCnxns`, or an address `maxClientCnxns`, which is a note.
      fix: Close leaked connections, or raise the key.
      kinds:
        - code: connection_limit
          text: it has reached maxCnxns and rejects new connections
          next: troupe cli top -group address
        - code: address_connection_limit
          text: it rejects new connections from an address that has reached maxClientCnxns
          next: troupe cli top -group address
    - meaning: "*Note.* TLS clients connected faster than a member could admit them, within the last minute."
      fix: Add CPU, or find the clients that keep [reconnecting](limits.md#many-reconnects).
      kinds:
        - code: handshake_overload
          text: it has recently kept new clients waiting
          next: troupe help limits
    - meaning: A server uses 85% of its file descriptors.
      fix: Raise `LimitNOFILE` or `ulimit -n`.
      kinds:
        - code: few_files
          text: it is running out of file descriptors
          next: troupe help findings
    - meaning: "*Note.* Limits on clients are in effect."
      fix: Review `troupe limit list`.
      kinds:
        - code: client_limits
          text: limits on clients are in effect
          next: troupe limit list
    - meaning: A line in `stage.ratelimit.node` is invalid.
      fix: Correct it before any restart.
      kinds:
        - code: rate_limit_invalid
          text: a rate limit is invalid
          next: troupe help configuration-stages
    - meaning: "*Note.* A quota of `10,000` means 10."
      fix: Write `10000`.
      kinds:
        - code: thousands_separator
          text: a quota has a thousands separator
          next: troupe cli find /zookeeper/quota -name zookeeper_limits
    - meaning: A member cannot decode the stored limits or users.
      fix: Upgrade it, or restore a backup.
      kinds:
        - code: limits_unreadable
          text: it cannot read the limits on clients, and enforces none
          next: troupe help client-limits
        - code: users_unreadable
          text: it cannot read the stored users
          next: troupe help users
    - meaning: FIPS mode forbids stored users.
      fix: See [FIPS](security.md#fips).
      kinds:
        - code: users_forbidden
          text: it refuses the logins of stored users
          next: troupe help fips

- title: Security
  rows:
    - meaning: "*Note.* A reachable port lacks TLS or logins."
      fix: See [Network exposure](security.md#network-exposure).
      kinds:
        - code: open_to_network
          secret: true
          next: troupe help security
    - meaning: "*Note.* A client without a valid login was refused within 10 minutes."
      fix: Read the server's log, and correct the [client's settings](applications.md).
      kinds:
        - code: login_missing
          text: it has refused clients without a valid login
          next: troupe help applications
    - meaning: "*Note.* New nodes in subtrees may be open, as while the members follow ZooKeeper."
      fix: Finish the migration, and repeat each `troupe user add --subtree`.
      kinds:
        - code: subtrees_not_enforced
          text: it has a note about the subtrees of users
          next: troupe user list
    - meaning: "*Note.* Every client can change a node near the root of a user's subtree."
      fix: Repeat its `troupe user add --subtree` with `--sealed`, or repeat the node's `setAcl`.
      kinds:
        - code: subtree_open
          text: it has a note about the subtrees of users
          next: troupe user list
    - meaning: "*Note.* Every client can change `/` despite `sasl.rootUsers`, as after an import or a rebuild."
      fix: Set its ACL with `troupe cli setAcl`.
      kinds:
        - code: root_open
          secret: true
          next: troupe help security
    - meaning: "*Note.* Security settings differ. It is degraded for required logins and `skipACL`."
      fix: Use the same settings everywhere.
      kinds:
        - code: security_differs
          secret: true
          next: troupe help security
    - meaning: A certificate, CA or CRL expires soon. It begins as a note.
      fix: "[Renew it](tls.md#renew-certificates)."
      kinds:
        - code: certificate_ends
          text: it has a certificate or CRL that must be renewed
          next: troupe help tls
    - meaning: A member's own truststore or CRL rejects its certificate. It is a note if it was never accepted.
      fix: Install a valid certificate.
      kinds:
        - code: certificate_rejected
          text: it has a certificate that other members may reject
          next: troupe help tls
    - meaning: A new truststore has dropped a revocation. It is a note if the CA has issued a later CRL.
      fix: Install the complete file, or remove `revocations.*` from `dataDir` and restart.
      kinds:
        - code: revocation_dropped
          secret: true
          next: troupe help tls
    - meaning: A changed certificate or JAAS file is invalid, so its old contents stay in use.
      fix: Correct it before any restart.
      kinds:
        - code: reload_failed
          secret: true
          next: troupe help security
    - meaning: "*Note.* A certificate has changed, but `client.certReload` is off."
      fix: Restart the server.
      kinds:
        - code: file_not_in_use
          secret: true
          next: troupe help tls
    - meaning: "*Note.* A member's certificate is from the old CA."
      fix: Finish the [replacement](tls.md#replace-the-cas).
      kinds:
        - code: ca_being_replaced
          text: it has a certificate from a CA that is being replaced
          next: troupe help tls
    - meaning: "*Note.* A CRL is damaged or unsupported, and revokes nothing."
      fix: Replace it.
      kinds:
        - code: crl_unusable
          text: it cannot use one of its files
          next: troupe help tls
    - meaning: There is a problem that you may not see.
      fix: Log in as a viewer.
      kinds:
        - code: details_hidden
          text: there is a problem whose details require the role viewer
          next: troupe help security

- title: Stages
  rows:
    - meaning: A stage is [failed, stuck or unstable](monitoring.md#stages), or has a [rule without effect](custom-actors.md#rules-without-effect).
      fix: Fix the error that `troupe status ID` shows, or undo the last change. A stage that is stuck or off needs a restart of the member.
      kinds:
        - code: stage_failed
          text: it has a failed stage
          next: troupe status ID
    - meaning: A rule is not enforced, or a consumer is paused.
      fix: Finish the rolling restart unless a stage has failed, and check the nodes written meanwhile.
      kinds:
        - code: leader_lacks_stage
          text: it is the leader and lacks a stage that other members have
          next: troupe help custom-builds
    - meaning: The members differ in a stage's presence, version, order or settings.
      fix: Use one build and configuration, or mark the key `PerMember`.
      kinds:
        - code: stages_differ
          text: the members run different stages
          next: troupe help custom-builds
    - meaning: A member lacks a codec, or cannot decode the stored values with it.
      fix: Restore the key, or install or [retire](custom-builds.md#enable-or-remove-a-codec-in-an-ensemble) the codec.
      kinds:
        - code: codec_missing
          text: it lacks a codec
          next: troupe help custom-builds
    - meaning: A durable consumer fails, or lags by a minute.
      fix: Repair its receiver, or run `troupe consumer skip`.
      kinds:
        - code: consumer_failing
          text: it has a stage that fails to process commits
          next: troupe status ID
        - code: consumer_behind
          text: it has a stage that is far behind
          next: troupe status ID
    - meaning: A consumer has missed commits. It becomes a note after an hour.
      fix: Resynchronize the receiver from the tree.
      kinds:
        - code: consumer_gap
          text: it has a stage that has missed commits
          next: troupe help findings
