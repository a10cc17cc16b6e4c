# Alerts for Prometheus. The job that scrapes the members of an ensemble is called troupe here; each ensemble needs a job of its own.
# What to do stands in the annotation "action" of each alert.
groups:
  - name: troupe
    rules:
      - alert: TroupeServerDown
        expr: up{job="troupe"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} doesn't answer."
          action: "Look at its log (journalctl -u troupe) and start it. The others go on as long as a majority is up: troupe status --server OTHER:2181"

      # Without any server there are no metrics, so no other critical alert can fire.
      - alert: TroupeAllServersDown
        expr: max by (job) (up{job="troupe"}) == 0 or absent(up{job="troupe"})
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "No server of the ensemble can be scraped."
          action: "Start the servers with their data directories, and check that Prometheus reaches them: troupe status --server HOST:2181"

      # A deposed leader steps down within syncLimit ticks.
      - alert: TroupeTwoLeaders
        expr: sum by (job) (troupe_ensemble_leading{job="troupe"}) > 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} servers lead: clients may see different data."
          action: "Name all servers in troupe status --server, and stop the side that clients should not use. Save a backup from it first"

      - alert: TroupeSecondLeaderAfterRecovery
        expr: max by (job) (troupe_ensemble_second_leaders{job="troupe"}) > 0
        labels: {severity: critical}
        annotations:
          summary: "A server that troupe recover gave up serves clients under another leader."
          action: "troupe status names it. Stop it, and save a backup from it first if its writes are needed"

      - alert: TroupeEnsembleConflict
        expr: >
          count by (job) (count by (job, ensemble_id) (troupe_ensemble_info{job="troupe"})) > 1
          or max by (job) (troupe_ensemble_refused_peers{job="troupe"}) > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "Servers have different ensemble ids, or a replaced data directory has returned."
          action: "troupe status names the server. Stop it, and start it with its own data directory or an empty one"

      - alert: TroupeDigestMismatch
        expr: troupe_member_excluded{job="troupe",reason="digest_mismatch"} == 1
        labels: {severity: critical}
        annotations:
          summary: "The tree of server {{ $labels.server }} ({{ $labels.instance }}) differs from that of the other members, and it serves no clients."
          action: "Keep its data directory and the output of troupe status --bundle for a bug report, then follow the remedy in troupe status"

      # A new data directory is excluded while it synchronises.
      - alert: TroupeMemberExcluded
        expr: troupe_member_excluded{job="troupe",reason!="digest_mismatch"} == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Server {{ $labels.server }} ({{ $labels.instance }}) does not vote: {{ $labels.reason }}."
          action: "troupe status gives the reason and the remedy"

      - alert: TroupeFewerVotersThanExpected
        expr: >
          min by (job) (troupe_ensemble_voters{job="troupe"} and troupe_ensemble_leading == 1)
          < max by (job) (troupe_ensemble_voters_expected{job="troupe"})
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The ensemble has only {{ $value }} voters, fewer than expected."
          action: "Add servers with --join. If the smaller size is intended, set bootstrapExpect to it on all members"

      - alert: TroupeNoLeader
        expr: sum by (job) (troupe_ensemble_leading{job="troupe"}) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "No server leads: there are no writes."
          action: "Start members until a majority is up, and see that they reach each other: troupe status. If a majority is lost for good: troupe help operating, lost majority"

      - alert: TroupeOneMoreLossStopsWrites
        expr: >
          max by (job) (troupe_ensemble_leading{job="troupe"} * troupe_ensemble_followers_synced)
          <= floor(max by (job) (troupe_ensemble_voters{job="troupe"}) / 2)
          and max by (job) (troupe_ensemble_voters{job="troupe"}) > 2
          and max by (job) (troupe_ensemble_leading{job="troupe"}) == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} followers are in step: if one more server goes, nothing can be written."
          action: "Bring the missing member back before anything else, and restart nothing: troupe status names it"

      - alert: TroupeFollowerBehind
        expr: ack_latency{job="troupe",quantile="0.99"} > 1000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Server {{ $labels.key }} needs more than a second to acknowledge a transaction."
          action: "Look at the disk and the network of that server; a leader drops it after syncLimit: troupe status"

      - alert: TroupeRequestsWait
        expr: troupe_requests_outstanding{job="troupe"} > 1000
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} requests wait at {{ $labels.instance }}."
          action: "If fsync is slow, help the disk. Else see who asks so much: write_per_namespace, read_per_namespace, /commands/connections"

      - alert: TroupeFsyncSlow
        expr: rate(troupe_fsync_seconds_sum{job="troupe"}[5m]) / rate(troupe_fsync_seconds_count{job="troupe"}[5m]) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "An fsync takes {{ $value | humanizeDuration }} at {{ $labels.instance }}, and each write waits for it."
          action: "Give the transaction log a disk of its own (dataLogDir), and see who else writes to this one: iostat -x 1"

      - alert: TroupeDiskFull
        expr: troupe_disk_full{job="troupe"} == 1
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} is full, and that server acknowledges no writes."
          action: "Free space or enlarge the disk; the server resumes by itself. Never delete log files by hand"

      - alert: TroupeDiskFullInADay
        expr: predict_linear(troupe_disk_free_bytes{job="troupe"}[6h], 24 * 3600) < 0
        for: 30m
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} is full within 24 hours, and writes are rejected then."
          action: "See what takes the room (troupe_disk_used_bytes, du). Lower autopurge.snapRetainCount, or enlarge the disk; never delete log files by hand"

      - alert: TroupeBackupTooOld
        expr: time() - max by (job) (troupe_backup_last_success_timestamp_seconds{job="troupe"}) > 36 * 3600
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The last good backup is older than 36 hours."
          action: "Make one now: troupe backup save FILE. Then see in the leader's log why the scheduled one fails (backup.dir)"

      - alert: TroupeCertificateEnds
        expr: troupe_certificate_expiry_timestamp_seconds{job="troupe"} - time() < 14 * 24 * 3600
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.file }} of {{ $labels.instance }} ends in {{ $value | humanizeDuration }}."
          action: "Put the renewed file in its place; it is read without a restart"

      - alert: TroupeFewFilesLeft
        expr: process_open_fds{job="troupe"} / process_max_fds{job="troupe"} > 0.85
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanizePercentage }} of its files open, and then turns clients away."
          action: "Raise LimitNOFILE in the unit and restart the server (troupe roll); see whose connections these are: /commands/connections"

      - alert: TroupeManyElections
        expr: increase(troupe_ensemble_lookings_total{job="troupe"}[1h]) > 3
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has looked for a leader {{ $value | humanize }} times within an hour."
          action: "Search the log for why the last leader ended. Usual causes: a slow disk, a network that loses packets, a machine that stands still"

      - alert: TroupeActorsFail
        expr: increase(troupe_actor_panics_total{job="troupe"}[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "A part of {{ $labels.instance }} has failed and was started anew."
          action: "It goes on by itself, but it is a bug: report it with what troupe status --bundle packs"
