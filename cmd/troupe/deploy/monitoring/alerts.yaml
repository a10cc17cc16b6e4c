# Prometheus alerting rules. They assume that the scrape job of the ensemble is named troupe. Each ensemble needs its own job or its own
# value of the label namespace, which is optional.
# The annotation "action" of each alert describes what to do.
groups:
  - name: troupe
    rules:
      - alert: TroupeServerDown
        expr: up{job="troupe"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is down or cannot be scraped."
          action: "Check its log (journalctl -u troupe) and start it. The ensemble keeps serving while a majority is up; verify with troupe status --server OTHER:2181"

      # If all servers are down there are no metrics, so no other critical alert can fire.
      - alert: TroupeAllServersDown
        expr: max by (namespace, job) (up{job="troupe"}) == 0 or absent(up{job="troupe"})
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "No server of the ensemble can be scraped."
          action: "Start the servers with their data directories, and check that Prometheus can reach them. Run troupe status --server HOST:2181"

      # A deposed leader steps down within syncLimit ticks.
      - alert: TroupeTwoLeaders
        expr: sum by (namespace, job) (troupe_ensemble_leading{job="troupe"}) > 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} servers act as leader, so clients may see different data."
          action: "Run troupe status --server with all servers. Save a backup from the side that clients should not use, then stop that side"

      - alert: TroupeSecondLeaderAfterRecovery
        expr: max by (namespace, job) (troupe_ensemble_second_leaders{job="troupe"}) > 0
        labels: {severity: critical}
        annotations:
          summary: "A server that troupe recover removed is serving clients under another leader."
          action: "Run troupe status to identify the server. Save a backup from it if you need its writes, then stop it"

      - alert: TroupeEnsembleConflict
        expr: >
          count by (namespace, job) (count by (namespace, job, ensemble_id) (troupe_ensemble_info{job="troupe"})) > 1
          or max by (namespace, job) (troupe_ensemble_refused_peers{job="troupe"}) > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "Servers have different ensemble ids, or a replaced data directory is in use again."
          action: "Run troupe status to identify the server. Stop it, and start it with its own data directory or an empty one"

      - alert: TroupeDigestMismatch
        expr: troupe_member_excluded{job="troupe",reason="digest_mismatch"} == 1
        labels: {severity: critical}
        annotations:
          summary: "Server {{ $labels.server }} ({{ $labels.instance }}) has a different tree than the other members and is not serving clients."
          action: "Keep its data directory and the output of troupe status --bundle for a bug report, then follow the advice of troupe status"

      # A new data directory is excluded while it synchronizes.
      - alert: TroupeMemberExcluded
        expr: troupe_member_excluded{job="troupe",reason!="digest_mismatch"} == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Server {{ $labels.server }} ({{ $labels.instance }}) is excluded and does not vote: {{ $labels.reason }}."
          action: "Run troupe status for the cause and the fix"

      - alert: TroupeFewerVotersThanExpected
        expr: >
          min by (namespace, job) (troupe_ensemble_voters{job="troupe"} and troupe_ensemble_leading == 1)
          < max by (namespace, job) (troupe_ensemble_voters_expected{job="troupe"})
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The ensemble has only {{ $value }} voters, fewer than expected."
          action: "Add servers with --join. If the smaller size is intended, set bootstrapExpect to it on all members"

      - alert: TroupeNoLeader
        expr: sum by (namespace, job) (troupe_ensemble_leading{job="troupe"}) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "The ensemble has no leader and cannot accept writes."
          action: "Start members until a majority is up, and check with troupe status that they can reach each other. If a majority is permanently lost, see troupe help disaster-recovery"

      - alert: TroupeOneMoreLossStopsWrites
        expr: >
          max by (namespace, job) (troupe_ensemble_leading{job="troupe"} * troupe_ensemble_followers_synced)
          <= floor(max by (namespace, job) (troupe_ensemble_voters{job="troupe"}) / 2)
          and max by (namespace, job) (troupe_ensemble_voters{job="troupe"}) > 2
          and max by (namespace, job) (troupe_ensemble_leading{job="troupe"}) == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Followers in sync: {{ $value }}. One more server failure will stop writes."
          action: "Run troupe status to identify the missing member, and bring it back first. Do not restart any other member"

      - alert: TroupeFollowerBehind
        expr: ack_latency{job="troupe",quantile="0.99"} > 1000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Server {{ $labels.key }} takes more than a second to acknowledge a transaction."
          action: "Check that server's disk and network, and run troupe status. The leader drops a follower that lags by more than syncLimit"

      - alert: TroupeRequestsWait
        expr: troupe_requests_outstanding{job="troupe"} > 1000
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value }} outstanding requests."
          action: "If fsync is slow, reduce the load on the disk. Otherwise find the source of the requests with write_per_namespace, read_per_namespace and /commands/connections"

      - alert: TroupeFsyncSlow
        expr: rate(troupe_fsync_seconds_sum{job="troupe"}[5m]) / rate(troupe_fsync_seconds_count{job="troupe"}[5m]) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Fsync takes {{ $value | humanizeDuration }} on {{ $labels.instance }}, which delays every write."
          action: "Put the transaction log on its own disk (dataLogDir), and check for other disk activity with iostat -x 1"

      - alert: TroupeDiskStalled
        expr: max_over_time(troupe_disk_stalled{job="troupe"}[2m]) == 1
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} has stopped responding within the last two minutes."
          action: "Run troupe status, and check the device with dmesg and iostat -x 1. The server resumes automatically when the disk responds. Do not stop any other member"

      - alert: TroupeFilesDamaged
        expr: troupe_damaged_files{job="troupe"} > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has damaged files that it has not been able to repair."
          action: "Run troupe status, which names the file and the error. Do not stop the server, because it repairs the files from its memory"

      - alert: TroupeFilesRepaired
        # A repair at the start ends before the first scrape, so the counter shows no increase.
        expr: >-
          increase(troupe_repairs_total{job="troupe"}[1h]) > 0
          or (troupe_repairs_total{job="troupe"} > 0 and troupe_uptime_seconds{job="troupe"} < 3600)
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has repaired damaged or missing files within the last hour."
          action: "Run troupe status, which names the files. Check the device with dmesg and smartctl, and make sure that no other program changes the data directory"

      - alert: TroupeDiskFull
        expr: troupe_disk_full{job="troupe"} == 1
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} is full, so that server acknowledges no writes."
          action: "Free space or enlarge the disk. The server resumes automatically. Never delete transaction log files manually"

      - alert: TroupeBackgroundJobFailing
        expr: troupe_background_job_failing{job="troupe"} == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The background job {{ $labels.name }} is failing on {{ $labels.instance }}."
          action: "Run troupe status to see the error. Check that server's free space, inodes (df -i), permissions and disk. The job is retried automatically"

      - alert: TroupeDiskFullInADay
        # Space that backup.dir would give back counts as free. It drops suddenly when the backups are moved, which is not growth. After such
        # a step, the alert therefore stays silent if the disk lasts for a day at the average rate before and after the step.
        expr: >-
          predict_linear(troupe_disk_free_bytes{job="troupe"}[6h], 24 * 3600)
          + (predict_linear(troupe_backup_reclaimable_bytes{job="troupe"}[6h], 24 * 3600) or 0 * troupe_disk_free_bytes{job="troupe"}) < 0
          unless (
            min_over_time(troupe_backup_reclaimable_bytes{job="troupe"}[6h]) < max_over_time(troupe_backup_reclaimable_bytes{job="troupe"}[6h]) / 2
            and troupe_disk_free_bytes{job="troupe"} + troupe_backup_reclaimable_bytes{job="troupe"} + 24 * 3600 * avg_over_time((
              deriv(troupe_disk_free_bytes{job="troupe"}[15m]) + deriv(troupe_backup_reclaimable_bytes{job="troupe"}[15m])
              unless (
                min_over_time(troupe_backup_reclaimable_bytes{job="troupe"}[15m]) < max_over_time(troupe_backup_reclaimable_bytes{job="troupe"}[15m]) / 2
                and delta(troupe_disk_free_bytes{job="troupe"}[15m]) > delta(troupe_backup_reclaimable_bytes{job="troupe"}[15m]) / 2
              )
            )[6h:5m]) >= 0
          )
        for: 30m
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} will be full within 24 hours, and writes will then be rejected."
          action: "Find out what uses the space (troupe_disk_used_bytes, du). Lower autopurge.snapRetainCount, or enlarge the disk. Never delete transaction log files manually"

      - alert: TroupeMemoryLow
        expr: max by (namespace, job) (troupe_tree_memory_bytes{job="troupe"} / (troupe_tree_memory_limit_bytes{job="troupe"} > 0)) >= 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The tree uses {{ $value | humanizePercentage }} of its memory limit. At 100%, writes that grow it are rejected."
          action: "Run troupe status to see which server has the lowest limit. Delete nodes, add memory or raise maxTreeMemory; see troupe help limits"

      - alert: TroupeMemoryFull
        expr: >-
          max by (namespace, job) (troupe_tree_memory_bytes{job="troupe"} / (troupe_tree_memory_limit_bytes{job="troupe"} > 0)) >= 1
          or sum by (namespace, job) (increase(troupe_writes_refused_memory_total{job="troupe"}[5m])) > 0
        labels: {severity: critical}
        annotations:
          summary: "The tree has reached its memory limit, so writes that grow it are rejected."
          action: "Delete nodes, which takes effect immediately. Otherwise add memory or raise maxTreeMemory on every voter; see troupe help limits"

      - alert: TroupeQuotaNearLimit
        expr: max by (namespace, job, path, user, unit) (troupe_quota_used_ratio{job="troupe"}) >= 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A subtree{{ with $labels.path }} at {{ . }}{{ end }}{{ with $labels.user }} of the user {{ . }}{{ end }} uses {{ $value | humanizePercentage }} of its quota of {{ $labels.unit }}."
          action: "Run troupe status as an admin to see its path. Delete data, or raise the quota with troupe cli setquota; at 100%, writes that grow it are rejected"

      - alert: TroupeBackupTooOld
        expr: time() - max by (namespace, job) (troupe_backup_last_success_timestamp_seconds{job="troupe"}) > 36 * 3600
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The last successful backup is older than 36 hours."
          action: "Run troupe backup save FILE now. Then check the leader's log to find out why scheduled backups to backup.dir fail"

      - alert: TroupeCertificateEnds
        expr: >-
          troupe_certificate_expiry_timestamp_seconds{job="troupe"} - time() < 14 * 24 * 3600
          unless troupe_certificate_expiry_timestamp_seconds{job="troupe"} - time() > troupe_certificate_lifetime_seconds{job="troupe"} / 8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The certificate {{ $labels.file }} on {{ $labels.instance }} expires in {{ $value | humanizeDuration }}."
          action: "Replace the file with a renewed certificate. It is reloaded without a restart"

      - alert: TroupeFewFilesLeft
        expr: process_open_fds{job="troupe"} / process_max_fds{job="troupe"} > 0.85
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is using {{ $value | humanizePercentage }} of its file descriptors, and will reject clients at the limit."
          action: "Raise LimitNOFILE in the systemd unit and restart the server (troupe roll). Find the source of the connections with /commands/connections"

      - alert: TroupeManyElections
        expr: increase(troupe_ensemble_lookings_total{job="troupe"}[1h]) > 3
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has entered leader election {{ $value | humanize }} times within an hour."
          action: "Search the log for the reason why the last leader stepped down. Common causes are a slow disk, packet loss and a paused machine"

      - alert: TroupeActorsFail
        expr: increase(troupe_actor_panics_total{job="troupe"}[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "An actor on {{ $labels.instance }} panicked and was restarted."
          action: "The server recovers automatically, but this is a bug. Report it, and attach the output of troupe status --bundle"

      - alert: TroupeStageFailing
        expr: troupe_stage_up{job="troupe"} == 0 or increase(troupe_stage_failures_total{job="troupe"}[10m]) >= 3
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The stage {{ $labels.stage }} on {{ $labels.instance }} has failed, is stuck, or keeps failing."
          action: "Run troupe status with the member's id to see the last error. Depending on the stage's policy, requests are refused or pass unchecked"

      - alert: TroupeLeaderLacksStage
        expr: max by (namespace, job) (troupe_ensemble_leader_missing_stages{job="troupe"}) > 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "The leader lacks a stage that other members have, so a rule is not enforced or a consumer is paused."
          action: "Run troupe status to identify the stage. Finish the rolling restart, or give all members the same build and stages"

      - alert: TroupeStagesDiffer
        expr: max by (namespace, job) (troupe_ensemble_stage_differences{job="troupe"}) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The members have been running different stages or stage settings for 30 minutes."
          action: "Run troupe status to see the difference. Finish the rolling restart, or give all members the same build and stages"

      - alert: TroupeConsumerBehind
        expr: max by (namespace, job, stage) (troupe_consumer_lag_seconds{job="troupe"}) > 60
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The consumer {{ $labels.stage }} is {{ $value | humanizeDuration }} behind."
          action: "Run troupe status. Repair or speed up the receiver; the consumer catches up automatically"

      - alert: TroupeConsumerFailing
        expr: increase(troupe_consumer_errors_total{job="troupe"}[3m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The consumer {{ $labels.stage }} on {{ $labels.instance }} keeps failing."
          action: "Run troupe status with the leader's id to see the error, and repair the receiver. The consumer retries automatically"

      - alert: TroupeConsumerGap
        expr: increase(troupe_consumer_gaps_total{job="troupe"}[1h]) > 0
        labels: {severity: critical}
        annotations:
          summary: "The consumer {{ $labels.stage }} has missed commits that were not in the log of {{ $labels.instance }}."
          action: "Resynchronize the receiver from the current tree. See troupe help consumers"

      - alert: TroupeLoginsRefused
        expr: sum by (namespace, job) (increase(troupe_auth_missing_total{job="troupe"}[10m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "Clients were refused for a wrong or missing login."
          action: "Run troupe status to see the address, and read the server's log for the cause. See troupe help applications"

      - alert: TroupeLargeValue
        expr: max by (namespace, job) (troupe_large_value_max_bytes{job="troupe"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "A value has {{ $value | humanize1024 }}B, and ZooKeeper's Java clients read at most 1 MiB by default."
          action: "Run troupe status to see the node. Split the value or store it elsewhere. See troupe help limits"

      - alert: TroupeLongChildList
        expr: max by (namespace, job) (troupe_long_child_list_max_bytes{job="troupe"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "A list of children has {{ $value | humanize1024 }}B, and ZooKeeper's Java clients read at most 1 MiB by default."
          action: "Run troupe status to see the node. Delete children or spread them over several parents. See troupe help limits"

      - alert: TroupeHighSequenceNumber
        expr: max by (namespace, job) (troupe_high_sequence_numbers{job="troupe"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The sequence numbers of a node are close to 2^31 or have reached it."
          action: "Run troupe status to see the node. Delete and recreate it while it has no children. See troupe help limits"
