# Unit tests for promtool: the conditions that fire each alert, and a healthy ensemble of three that fires none.
rule_files: [../../../../cmd/troupe/deploy/monitoring/alerts.yaml]
evaluation_interval: 1m

tests:
  - name: a healthy ensemble
    interval: 1m
    input_series:
      - {series: 'up{job="troupe",instance="a"}', values: '1x100'}
      - {series: 'troupe_serving{job="troupe",instance="a"}', values: '1x100'}
      - {series: 'troupe_ensemble_leading{job="troupe",instance="a"}', values: '1x100'}
      - {series: 'troupe_ensemble_leading{job="troupe",instance="b"}', values: '0x100'}
      - {series: 'troupe_ensemble_voters{job="troupe",instance="a"}', values: '3x100'}
      - {series: 'troupe_ensemble_followers_synced{job="troupe",instance="a"}', values: '2x100'}
      - {series: 'ack_latency{job="troupe",instance="a",key="3",quantile="0.99"}', values: '4x100'}
      - {series: 'troupe_requests_outstanding{job="troupe",instance="a"}', values: '20x100'}
      - {series: 'troupe_fsync_seconds_sum{job="troupe",instance="a"}', values: '0+1x100'}
      - {series: 'troupe_fsync_seconds_count{job="troupe",instance="a"}', values: '0+500x100'}
      - {series: 'troupe_disk_free_bytes{job="troupe",instance="a"}', values: '100000000000-1000x100'}
      - {series: 'troupe_disk_free_bytes{job="troupe",instance="b"}', values: '10000000000-20000000x100'}
      - {series: 'troupe_backup_reclaimable_bytes{job="troupe",instance="b"}', values: '0+20000000x100'}
      - {series: 'troupe_backup_last_success_timestamp_seconds{job="troupe",instance="a"}', values: '0x100'}
      - {series: 'troupe_certificate_expiry_timestamp_seconds{job="troupe",instance="a",file="/cert"}', values: '9000000x100'}
      - {series: 'process_open_fds{job="troupe",instance="a"}', values: '100x100'}
      - {series: 'process_max_fds{job="troupe",instance="a"}', values: '1000x100'}
      - {series: 'troupe_ensemble_lookings_total{job="troupe",instance="a"}', values: '1x100'}
      - {series: 'troupe_actor_panics_total{job="troupe",instance="a"}', values: '0x100'}
      - {series: 'troupe_ensemble_voters_expected{job="troupe",instance="a"}', values: '3x100'}
      - {series: 'troupe_ensemble_info{job="troupe",instance="a",ensemble_id="01"}', values: '1x100'}
      - {series: 'troupe_ensemble_info{job="troupe",instance="b",ensemble_id="01"}', values: '1x100'}
      - {series: 'troupe_ensemble_refused_peers{job="troupe",instance="a"}', values: '0x100'}
      - {series: 'troupe_ensemble_second_leaders{job="troupe",instance="a"}', values: '0x100'}
      - {series: 'troupe_member_excluded{job="troupe",instance="a",server="1",reason="digest_mismatch"}', values: '0x100'}
      - {series: 'troupe_disk_full{job="troupe",instance="a"}', values: '0x100'}
      - {series: 'troupe_disk_stalled{job="troupe",instance="a"}', values: '0x100'}
    promql_expr_test: [{expr: 'count(ALERTS) or vector(0)', eval_time: 90m, exp_samples: [{value: 0, labels: '{}'}]}]

  - name: everything is wrong
    interval: 1m
    input_series:
      - {series: 'up{job="troupe",instance="a"}', values: '0x150'}
      - {series: 'up{job="troupe",instance="b"}', values: '1x150'}
      - {series: 'troupe_ensemble_leading{job="troupe",instance="b"}', values: '0x150'}
      - {series: 'ack_latency{job="troupe",instance="a",key="3",quantile="0.99"}', values: '4000x150'}
      - {series: 'troupe_requests_outstanding{job="troupe",instance="a"}', values: '2000x150'}
      - {series: 'troupe_fsync_seconds_sum{job="troupe",instance="a"}', values: '0+30x150'}
      - {series: 'troupe_fsync_seconds_count{job="troupe",instance="a"}', values: '0+60x150'}
      - {series: 'troupe_disk_free_bytes{job="troupe",instance="a"}', values: '10000000000-20000000x150'}
      - {series: 'troupe_backup_last_success_timestamp_seconds{job="troupe",instance="a"}', values: '-200000x150'}
      - {series: 'troupe_certificate_expiry_timestamp_seconds{job="troupe",instance="a",file="/cert"}', values: '1000000x150'}
      - {series: 'process_open_fds{job="troupe",instance="a"}', values: '900x150'}
      - {series: 'process_max_fds{job="troupe",instance="a"}', values: '1000x150'}
      - {series: 'troupe_ensemble_lookings_total{job="troupe",instance="a"}', values: '0+1x150'}
      - {series: 'troupe_actor_panics_total{job="troupe",instance="a"}', values: '0+1x150'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 140m
        exp_samples:
          - {value: 1, labels: '{alertname="TroupeServerDown"}'}
          - {value: 1, labels: '{alertname="TroupeNoLeader"}'}
          - {value: 1, labels: '{alertname="TroupeFollowerBehind"}'}
          - {value: 1, labels: '{alertname="TroupeRequestsWait"}'}
          - {value: 1, labels: '{alertname="TroupeFsyncSlow"}'}
          - {value: 1, labels: '{alertname="TroupeDiskFullInADay"}'}
          - {value: 1, labels: '{alertname="TroupeBackupTooOld"}'}
          - {value: 1, labels: '{alertname="TroupeCertificateEnds"}'}
          - {value: 1, labels: '{alertname="TroupeFewFilesLeft"}'}
          - {value: 1, labels: '{alertname="TroupeManyElections"}'}
          - {value: 1, labels: '{alertname="TroupeActorsFail"}'}

  - name: a member of three is lost
    interval: 1m
    input_series:
      - {series: 'up{job="troupe",instance="a"}', values: '1x20'}
      - {series: 'troupe_serving{job="troupe",instance="a"}', values: '1x20'}
      - {series: 'troupe_ensemble_leading{job="troupe",instance="a"}', values: '1x20'}
      - {series: 'troupe_ensemble_leading{job="troupe",instance="b"}', values: '0x20'}
      - {series: 'troupe_ensemble_voters{job="troupe",instance="a"}', values: '3x20'}
      - {series: 'troupe_ensemble_followers_synced{job="troupe",instance="a"}', values: '1x20'}
      - {series: 'troupe_ensemble_followers_synced{job="troupe",instance="b"}', values: '0x20'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples: [{value: 1, labels: '{alertname="TroupeOneMoreLossStopsWrites"}'}]

  - name: all servers are down
    interval: 1m
    input_series:
      - {series: 'up{job="troupe",instance="a"}', values: '0x20'}
      - {series: 'up{job="troupe",instance="b"}', values: '0x20'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples: [{value: 1, labels: '{alertname="TroupeAllServersDown"}'}, {value: 2, labels: '{alertname="TroupeServerDown"}'}]

  - name: service discovery finds no server
    interval: 1m
    input_series: []
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples: [{value: 1, labels: '{alertname="TroupeAllServersDown"}'}]

  - name: a deposed leader steps down, and later two lead
    interval: 1m
    input_series:
      - {series: 'up{job="troupe",instance="a"}', values: '1x20'}
      - {series: 'troupe_ensemble_leading{job="troupe",instance="a"}', values: '1x20'}
      - {series: 'troupe_ensemble_leading{job="troupe",instance="b"}', values: '1 0 0 1x17'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples: [{value: 1, labels: '{alertname="TroupeTwoLeaders"}'}]

  - name: a server that a recovery gave up leads
    interval: 1m
    input_series:
      - {series: 'up{job="troupe",instance="a"}', values: '1x20'}
      - {series: 'troupe_ensemble_second_leaders{job="troupe",instance="a"}', values: '0 1x19'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 0m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples: [{value: 1, labels: '{alertname="TroupeSecondLeaderAfterRecovery"}'}]

  - name: two ensemble ids
    interval: 1m
    input_series:
      - {series: 'up{job="troupe",instance="a"}', values: '1x20'}
      - {series: 'troupe_ensemble_info{job="troupe",instance="a",ensemble_id="01"}', values: '1x20'}
      - {series: 'troupe_ensemble_info{job="troupe",instance="b",ensemble_id="02"}', values: '1x20'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples: [{value: 1, labels: '{alertname="TroupeEnsembleConflict"}'}]

  - name: a server that is not scraped is refused
    interval: 1m
    input_series:
      - {series: 'up{job="troupe",instance="a"}', values: '1x20'}
      - {series: 'troupe_ensemble_refused_peers{job="troupe",instance="a"}', values: '1x20'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples: [{value: 1, labels: '{alertname="TroupeEnsembleConflict"}'}]

  - name: a new data directory is not admitted
    interval: 1m
    input_series:
      - {series: 'up{job="troupe",instance="a"}', values: '1x20'}
      - {series: 'troupe_member_excluded{job="troupe",instance="a",server="1",reason="new_directory"}', values: '1x20'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples: [{value: 1, labels: '{alertname="TroupeMemberExcluded"}'}]

  - name: one voter is left of three, and a stale member still counts three
    interval: 1m
    input_series:
      - {series: 'up{job="troupe",instance="a"}', values: '1x20'}
      - {series: 'troupe_ensemble_leading{job="troupe",instance="a"}', values: '1x20'}
      - {series: 'troupe_ensemble_voters{job="troupe",instance="a"}', values: '1x20'}
      - {series: 'troupe_ensemble_voters_expected{job="troupe",instance="a"}', values: '3x20'}
      - {series: 'troupe_ensemble_leading{job="troupe",instance="b"}', values: '0x20'}
      - {series: 'troupe_ensemble_voters{job="troupe",instance="b"}', values: '3x20'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples: [{value: 1, labels: '{alertname="TroupeFewerVotersThanExpected"}'}]

  - name: a disk stalls
    interval: 1m
    input_series:
      - {series: 'up{job="troupe",instance="a"}', values: '1x20'}
      - {series: 'troupe_disk_stalled{job="troupe",instance="a"}', values: '0 1 0x18'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 0m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples: [{value: 1, labels: '{alertname="TroupeDiskStalled"}'}]
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples: []

  - name: one server repairs a file and another cannot
    interval: 1m
    input_series:
      - {series: 'up{job="troupe",instance="a"}', values: '1x20'}
      - {series: 'troupe_repairs_total{job="troupe",instance="a"}', values: '0 1x19'}
      - {series: 'troupe_damaged_files{job="troupe",instance="b"}', values: '0 1x19'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples: [{value: 1, labels: '{alertname="TroupeFilesRepaired"}'}]
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 7m
        exp_samples: [{value: 1, labels: '{alertname="TroupeFilesRepaired"}'}, {value: 1, labels: '{alertname="TroupeFilesDamaged"}'}]

  - name: a server repairs a file at its start
    interval: 1m
    input_series:
      - {series: 'up{job="troupe",instance="a"}', values: '1x70'}
      - {series: 'troupe_repairs_total{job="troupe",instance="a"}', values: '1x70'}
      - {series: 'troupe_uptime_seconds{job="troupe",instance="a"}', values: '5+60x70'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples: [{value: 1, labels: '{alertname="TroupeFilesRepaired"}'}]
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 62m
        exp_samples: []

  - name: snapshots fail
    interval: 1m
    input_series:
      - {series: 'up{job="troupe",instance="a"}', values: '1x20'}
      - {series: 'troupe_background_job_failing{job="troupe",instance="a",name="snapshot"}', values: '1x4 0x15'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples: [{value: 1, labels: '{alertname="TroupeBackgroundJobFailing"}'}]
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples: []

  - name: moving the backups is not growth, and hides none
    interval: 1m
    input_series:
      - {series: 'troupe_disk_free_bytes{job="troupe",instance="moved"}', values: '60e9x800'}
      - {series: 'troupe_backup_reclaimable_bytes{job="troupe",instance="moved"}', values: '20e9x400 0x399'}
      - {series: 'troupe_disk_free_bytes{job="troupe",instance="moved-and-deleted"}', values: '10e9x400 30e9x399'}
      - {series: 'troupe_backup_reclaimable_bytes{job="troupe",instance="moved-and-deleted"}', values: '20e9x400 0x399'}
      - {series: 'troupe_disk_free_bytes{job="troupe",instance="moved-while-growing"}', values: '40e9-5e7x400 20e9x399'}
      - {series: 'troupe_backup_reclaimable_bytes{job="troupe",instance="moved-while-growing"}', values: '0+5e7x400 0x399'}
      - {series: 'troupe_disk_free_bytes{job="troupe",instance="moved-on-the-same-disk"}', values: '50e9-5e7x800'}
      - {series: 'troupe_backup_reclaimable_bytes{job="troupe",instance="moved-on-the-same-disk"}', values: '10e9+5e7x400 0+5e7x399'}
      - {series: 'troupe_disk_free_bytes{job="troupe",instance="moved-with-downtime"}', values: '60e9x400 stale _x20 60e9x378'}
      - {series: 'troupe_backup_reclaimable_bytes{job="troupe",instance="moved-with-downtime"}', values: '20e9x400 stale _x20 0x378'}
      - {series: 'troupe_disk_free_bytes{job="troupe",instance="turned-off"}', values: '60e9x800'}
      - {series: 'troupe_backup_reclaimable_bytes{job="troupe",instance="turned-off"}', values: '20e9x400 stale'}
      - {series: 'troupe_disk_free_bytes{job="troupe",instance="turned-off-while-growing"}', values: '40e9-5e7x400 20e9x399'}
      - {series: 'troupe_backup_reclaimable_bytes{job="troupe",instance="turned-off-while-growing"}', values: '0+5e7x400 stale'}
      - {series: 'troupe_disk_free_bytes{job="troupe",instance="fills"}', values: '70e9-8e7x800'}
      - {series: 'troupe_backup_reclaimable_bytes{job="troupe",instance="fills"}', values: '0x800'}
      - {series: 'troupe_disk_free_bytes{job="troupe",instance="fills-and-moved"}', values: '70e9-8e7x800'}
      - {series: 'troupe_backup_reclaimable_bytes{job="troupe",instance="fills-and-moved"}', values: '20e9x400 0x399'}
      - {series: 'troupe_disk_free_bytes{job="troupe",instance="fills-as-backups-yield"}', values: '5e9x800'}
      - {series: 'troupe_backup_reclaimable_bytes{job="troupe",instance="fills-as-backups-yield"}', values: '40e9-5e7x800'}
    promql_expr_test:
      - expr: sum by (instance) (count_over_time(ALERTS{alertname="TroupeDiskFullInADay",alertstate="firing"}[699m30s]))
        eval_time: 800m
        exp_samples:
          - {value: 700, labels: '{instance="fills"}'}
          - {value: 700, labels: '{instance="fills-and-moved"}'}
          - {value: 700, labels: '{instance="fills-as-backups-yield"}'}

  - name: a burst to which a small archive yields is growth
    interval: 1m
    input_series:
      - {series: 'troupe_disk_free_bytes{job="troupe",instance="a"}', values: '60e9x400 60e9-11e9x5 5e9x100'}
      - {series: 'troupe_backup_reclaimable_bytes{job="troupe",instance="a"}', values: '1e8x402 0x104'}
    promql_expr_test:
      - expr: count(ALERTS{alertname="TroupeDiskFullInADay",alertstate="firing"})
        eval_time: 500m
        exp_samples: [{value: 1, labels: '{}'}]

  - name: a disk is full
    interval: 1m
    input_series:
      - {series: 'up{job="troupe",instance="a"}', values: '1x20'}
      - {series: 'troupe_disk_full{job="troupe",instance="a"}', values: '0 1x19'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 0m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples: [{value: 1, labels: '{alertname="TroupeDiskFull"}'}]

  - name: the tree reaches its memory limit
    interval: 1m
    input_series:
      - {series: 'up{job="troupe",instance="a"}', values: '1x20'}
      - {series: 'troupe_tree_memory_bytes{job="troupe",instance="a"}', values: '85x9 100x10'}
      - {series: 'troupe_tree_memory_limit_bytes{job="troupe",instance="a"}', values: '100x20'}
      - {series: 'troupe_tree_memory_bytes{job="troupe",instance="b"}', values: '85x20'}
      - {series: 'troupe_tree_memory_limit_bytes{job="troupe",instance="b"}', values: '0x20'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples: [{value: 1, labels: '{alertname="TroupeMemoryLow"}'}]
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 11m
        exp_samples:
          - {value: 1, labels: '{alertname="TroupeMemoryLow"}'}
          - {value: 1, labels: '{alertname="TroupeMemoryFull"}'}

  - name: a subtree nears its quota
    interval: 1m
    input_series:
      - {series: 'troupe_quota_used_ratio{job="troupe",instance="a",user="billing",unit="nodes"}', values: '0.9x20'}
      - {series: 'troupe_quota_used_ratio{job="troupe",instance="a",user="shop",unit="nodes"}', values: '0.5x20'}
    alert_rule_test:
      - alertname: TroupeQuotaNearLimit
        eval_time: 6m
        exp_alerts:
          - exp_labels: {job: troupe, user: billing, unit: nodes, severity: warning}
            exp_annotations:
              summary: "A subtree of the user billing uses 90% of its quota of nodes."
              action: "Run troupe status as an admin to see its path. Delete data, or raise the quota with troupe cli setquota; at 100%, writes that grow it are rejected"

  - name: a digest differs
    interval: 1m
    input_series:
      - {series: 'up{job="troupe",instance="a"}', values: '1x20'}
      - {series: 'troupe_member_excluded{job="troupe",instance="c",server="3",reason="digest_mismatch"}', values: '1x20'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 0m
        exp_samples: [{value: 1, labels: '{alertname="TroupeDigestMismatch"}'}]
    alert_rule_test:
      - alertname: TroupeDigestMismatch
        eval_time: 0m
        exp_alerts:
          - exp_labels: {job: troupe, instance: c, server: "3", reason: digest_mismatch, severity: critical}
            exp_annotations:
              summary: "Server 3 (c) has a different tree than the other members and is not serving clients."
              action: "Keep its data directory and the output of troupe status --bundle for a bug report, then follow the advice of troupe status"

  - name: a stage keeps failing but is up at each scrape, and another has failed once
    interval: 1m
    input_series:
      - {series: 'up{job="troupe",instance="a"}', values: '1x20'}
      - {series: 'troupe_stage_up{job="troupe",instance="a",stage="rule"}', values: '1x20'}
      - {series: 'troupe_stage_failures_total{job="troupe",instance="a",stage="rule"}', values: '0+2x20'}
      - {series: 'troupe_stage_failures_total{job="troupe",instance="a",stage="once"}', values: '0 1x19'}
    promql_expr_test:
      - expr: count by (alertname, stage) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples: [{value: 1, labels: '{alertname="TroupeStageFailing",stage="rule"}'}]

  - name: stages differ for longer than a rolling restart takes
    interval: 1m
    input_series:
      - {series: 'up{job="troupe",instance="a"}', values: '1x40'}
      - {series: 'troupe_ensemble_stage_differences{job="troupe",instance="a"}', values: '1x40'}
      - {series: 'troupe_ensemble_leader_missing_stages{job="troupe",instance="a"}', values: '1x40'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 31m
        exp_samples:
          - {value: 1, labels: '{alertname="TroupeLeaderLacksStage"}'}
          - {value: 1, labels: '{alertname="TroupeStagesDiffer"}'}

  - name: a consumer fails, falls behind and has a gap
    interval: 1m
    input_series:
      - {series: 'up{job="troupe",instance="a"}', values: '1x20'}
      - {series: 'troupe_consumer_errors_total{job="troupe",instance="a",stage="webhook"}', values: '0+2x20'}
      - {series: 'troupe_consumer_lag_seconds{job="troupe",instance="a",stage="webhook"}', values: '0+60x20'}
      - {series: 'troupe_consumer_gaps_total{job="troupe",instance="a",stage="webhook"}', values: '0x7 1x12'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {value: 1, labels: '{alertname="TroupeConsumerBehind"}'}
          - {value: 1, labels: '{alertname="TroupeConsumerFailing"}'}
          - {value: 1, labels: '{alertname="TroupeConsumerGap"}'}

  - name: a client gives up after one refused login
    interval: 1m
    input_series:
      - {series: 'up{job="troupe",instance="a"}', values: '1x30'}
      - {series: 'troupe_auth_missing_total{job="troupe",instance="a"}', values: '0x4 1x25'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - {value: 1, labels: '{alertname="TroupeLoginsRefused"}'}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples: []

  - name: nodes approach the limits of clients
    interval: 1m
    input_series:
      - {series: 'up{job="troupe",instance="a"}', values: '1x30'}
      - {series: 'troupe_large_value_max_bytes{job="troupe",instance="a"}', values: '900000x20 0x9'}
      - {series: 'troupe_long_child_list_max_bytes{job="troupe",instance="a"}', values: '900000x20 0x9'}
      - {series: 'troupe_high_sequence_numbers{job="troupe",instance="a"}', values: '1x20 0x9'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 16m
        exp_samples:
          - {value: 1, labels: '{alertname="TroupeHighSequenceNumber"}'}
          - {value: 1, labels: '{alertname="TroupeLargeValue"}'}
          - {value: 1, labels: '{alertname="TroupeLongChildList"}'}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples: []

  - name: ensembles with the same job in different namespaces
    interval: 1m
    input_series:
      - {series: 'up{job="troupe",namespace="a",instance="a"}', values: '1x10'}
      - {series: 'up{job="troupe",namespace="down",instance="d"}', values: '0x10'}
      - {series: 'troupe_ensemble_leading{job="troupe",namespace="a",instance="a"}', values: '1x10'}
      - {series: 'troupe_ensemble_leading{job="troupe",instance="b"}', values: '1x10'}
      - {series: 'troupe_ensemble_leading{job="troupe",namespace="c",instance="c"}', values: '0x10'}
      - {series: 'troupe_ensemble_info{job="troupe",namespace="a",instance="a",ensemble_id="01"}', values: '1x10'}
      - {series: 'troupe_ensemble_info{job="troupe",instance="b",ensemble_id="02"}', values: '1x10'}
    promql_expr_test:
      - expr: count by (alertname, namespace) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {value: 1, labels: '{alertname="TroupeAllServersDown",namespace="down"}'}
          - {value: 1, labels: '{alertname="TroupeNoLeader",namespace="c"}'}
          - {value: 1, labels: '{alertname="TroupeServerDown",namespace="down"}'}
