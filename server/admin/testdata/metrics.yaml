# The text of the manual's metrics.md. Names, types, labels and help texts come from running servers.
#
#   match  selects metrics by a regular expression. A metric belongs to the last section that matches it or has a note on it.
#   notes  adds to a metric's help text. A metric under ZooKeeper's name has no help text, so it needs a note.
#   types  gives the type of a metric that the test's servers declare but do not export.
- intro: |
    This page lists the metrics at `/metrics`. [Monitoring](monitoring.md#metrics) shows how to scrape them and which ones to watch.

    A summary also has the series `_sum` and `_count`. Its label `quantile` covers the last five to ten minutes, and the value is NaN
    if there was no observation in that time. A histogram has `_bucket`, `_sum` and `_count`. The four-letter word `srst` resets some
    counters.

- title: Server
  match: ^troupe_
  notes:
    troupe_hidden_series: Absent if there are none.
    troupe_certificate_expiry_timestamp_seconds: Only with TLS.
    troupe_certificate_lifetime_seconds: Only with TLS.
  types: {troupe_certificate_expiry_timestamp_seconds: gauge, troupe_certificate_lifetime_seconds: gauge}

- title: Connections and sessions
  match: ^troupe_(auth|client|connection|session|tls)

- title: Requests
  match: ^troupe_(commits|prep|proposals|quota|read|received|replies|request|sent|write)

- title: Nodes and watches
  intro: The gauges that describe the tree are absent while the server is not serving.
  match: ^troupe_(containers|ephemerals|high|large|long|tree|watch|znodes|zxid)
  notes:
    troupe_watches_fired: The events are `created`, `deleted`, `data_changed` and `children_changed`.

- title: Disk and backups
  intro: The metrics of backups exist only with `backup.dir`.
  match: ^troupe_(background|backup|disk|fsync|recovery|snapshot)
  notes:
    troupe_background_job_failing: The names are `snapshot`, `purge`, `backup`, `sync_learner` and `sync`.
    troupe_disk_used_bytes: The kinds are `snapshots` and `log`.

- title: Ensemble
  intro: Except for `troupe_ensemble_info`, only the members of an ensemble export these metrics.
  match: ^troupe_(ensemble|member)
  notes:
    troupe_member_excluded: The reasons are `digest_mismatch`, `replaced`, `older_ensemble`, `standalone_data`, `damaged` and `new_directory`.

- title: Following ZooKeeper
  intro: These metrics exist during a [migration](migration.md), until the takeover.
  match: ^troupe_following
  types: {troupe_following_leader_found: gauge, troupe_following_behind: gauge, troupe_following_writes_waiting: gauge}

- title: Stages and durable consumers
  intro: |
    These metrics exist for each configured stage. A stage's [own gauges and histograms](custom-actors.md#metrics) are named
    `troupe_custom_<id>_<name>`, and are absent while the stage is off.

    For every stage, `troupe_stage_counter` can have the names `items_timed_out`, `items_replaced`, `child_panics`, `slow_reads` and
    `replies_dropped` (for closed connections). The stage `admission` adds `requests`,
    `denied`, `errors` and `unchecked` (writes that passed although a request failed), and its response time is the histogram
    `troupe_custom_admission_request_seconds`.
  match: ^troupe_(consumer|custom|stage)
  notes:
    troupe_consumer_lag_transactions: On a follower, or beyond 4,096 commits, this is an estimate.
    troupe_consumer_lag_seconds: Use the maximum over all members.

- title: ZooKeeper's metrics
  intro: |
    The following metrics have ZooKeeper's names and units, so times are in milliseconds. They are absent while the server is not
    serving. Those without an equivalent in Troupe are [omitted](differences.md#omitted-metrics). Each counter also appears with the
    suffix `_total`, as in ZooKeeper 3.10.

    `/commands/mntr` has the same values, and the four-letter word `mntr` prefixes them with `zk_`. There, a summary has the prefixes
    `avg_`, `min_`, `max_`, `cnt_` and `sum_`, and some also `p50_`, `p95_`, `p99_` and `p999_`. The label `key` becomes part of the name.
    Only `mntr` has `version`, `server_state`, `peer_state`, the keys `stage_<id>_*` and, with `keeper.compatible`,
    `latest_snapshot_size` and the leader's `followers`.
  notes:
    approximate_data_size: Total size of all paths and data, in bytes.
    ephemerals_count: Ephemeral nodes.
    znode_count: Nodes. The root counts twice.
    watch_count: Active watches.
    watch_bytes: Total size of the paths in watch events.
    node_changed_watch_count: Watches fired per change of a node's data.
    node_children_watch_count: Watches fired per change of a node's children.
    node_created_watch_count: Watches fired per created node.
    node_deleted_watch_count: Watches fired per deleted node.
    ttl_node_created_count: TTL nodes created by all transactions that this server applies while it serves.
    ttl_node_deleted_count: TTL nodes deleted by all transactions that this server applies while it serves.
    uptime: Time since the server was started.
    max_file_descriptor_count: Limit of open files.
    open_file_descriptor_count: Open files.
    unrecoverable_error_count: Pipelines rebuilt from disk after a stage failed.
    dbinittime: Time to load the snapshot and replay the log.
    startup_snap_load_time: Time to load the snapshot.
    startup_txns_load_time: Time to replay the log.
    startup_txns_loaded: Transactions replayed from the log.
    fsynctime: Duration of an fsync of the transaction log.
    snapshottime: Time to write a snapshot.
    snapshot_error_count: Snapshots that could not be written.
    snapshot_rate_limited_count: Calls of `/commands/snapshot` that the rate limit rejected.
    restore_error_count: Failed calls of `/commands/restore`.
    restore_rate_limited_count: Calls of `/commands/restore` that the rate limit rejected.
    restore_time: Duration of `/commands/restore`.

- title: "ZooKeeper's metrics: connections and sessions"
  notes:
    num_alive_connections: Open client connections.
    global_sessions: Sessions that the whole ensemble knows.
    local_sessions: Sessions that only this server knows.
    connection_request_count: Client handshakes, for both new and resumed sessions.
    connection_rejected: Rejected connections.
    connection_drop_count: Connections that the client closed, or that broke.
    connection_drop_probability: Probability with which the connection throttle rejects a new connection.
    connection_token_deficit: Tokens missing from the connection throttle's bucket after each new connection.
    connection_revalidate_count: Requests from clients to resume a session.
    revalidate_count: Requests from learners to resume the session of one of their clients.
    sessionless_connections_expired: Connections closed because they did not open a session in time.
    stale_sessions_expired: Sessions that expired.
    auth_failed_count: Failed authentications.
    ensemble_auth_success: Clients that named this ensemble with the scheme `ensemble`.
    ensemble_auth_fail: Clients that named another ensemble with the scheme `ensemble`.
    ensemble_auth_skip: Clients that used the scheme `ensemble` without a name to check.
    insecure_admin_count: Plaintext connections to an admin port that also accepts TLS.
    outstanding_tls_handshake: Client TLS handshakes in progress.
    tls_handshake_exceeded: TLS handshakes aborted because too many were waiting.
    unsuccessful_handshake: Failed client TLS handshakes.

- title: "ZooKeeper's metrics: requests"
  intro: |
    The `op_count_*` counters of ZooKeeper 3.10 count the requests of this server's clients: reads and multis with any result, and other
    writes only if they succeed. ClickHouse Keeper's operations count as `create`, `delete`, `check` or `get_children`.
  notes:
    packets_received: Requests received, including pings and four-letter words.
    packets_sent: Replies sent, including those to four-letter words.
    bytes_received_count: Bytes read from clients.
    response_bytes: Bytes written to clients.
    last_client_response_size: Size of the last reply, in bytes.
    min_client_response_size: Size of the smallest reply, in bytes.
    max_client_response_size: Size of the largest reply, in bytes.
    avg_latency: Average latency of requests.
    min_latency: Lowest latency of a request.
    max_latency: Highest latency of a request.
    readlatency: Latency of reads.
    updatelatency: Latency of writes.
    outstanding_requests: Requests that have been read but not yet replied to.
    large_requests_rejected: Large requests that exceeded the memory for such requests. Their connections are closed.
    request_throttle_wait_count: Batches of requests that waited because the pipeline was full.
    request_throttle_queue_time_ms: Time for which a request waited to enter the pipeline.
    throttled_ops: Requests rejected with the error THROTTLEDOP.
    stale_requests: Requests that entered the pipeline although they were stale, which means late or from a closed connection.
    stale_requests_dropped: Stale requests that were dropped before the pipeline.
    stale_replies: Requests whose client had disconnected before the reply.
    op_count_total: Sum of the other `op_count_*` counters.
    op_count_add_watch: Requests of the type addWatch.
    op_count_check: Requests of the type check.
    op_count_check_watches: Requests of the type checkWatches.
    op_count_close_session: Requests of the type closeSession.
    op_count_create: Requests of the type create.
    op_count_create_session: Requests of the type createSession.
    op_count_delete: Requests of the type delete.
    op_count_exists: Requests of the type exists.
    op_count_get_acl: Requests of the type getACL.
    op_count_get_all_children_number: Requests of the type getAllChildrenNumber.
    op_count_get_children: Requests of the type getChildren.
    op_count_get_data: Requests of the type getData.
    op_count_get_ephemerals: Requests of the type getEphemerals.
    op_count_multi: Requests of the type multi.
    op_count_multi_read: Requests of the type multiRead.
    op_count_ping: Requests of the type ping.
    op_count_reconfig: Requests of the type reconfig.
    op_count_remove_watches: Requests of the type removeWatches.
    op_count_set_acl: Requests of the type setACL.
    op_count_set_data: Requests of the type setData.
    op_count_set_watches: Requests of the type setWatches.
    op_count_sync: Requests of the type sync.
    op_count_who_am_i: Requests of the type whoAmI.

- title: "ZooKeeper's metrics: request processors"
  notes:
    prep_processor_request_queued: Writes that reached the prep stage.
    prep_processor_queue_size: Requests per batch at the prep stage.
    prep_processor_queue_time_ms: Time for which a request waited for the prep stage.
    prep_process_time: Time to validate a request in the prep stage.
    close_session_prep_time: Time to list the ephemeral nodes of a session that closes.
    outstanding_changes_queued: Changes that the prep stage recorded as pending.
    outstanding_changes_removed: Pending changes that the prep stage no longer records.
    proposal_process_time: Time to pass proposals on.
    sync_processor_request_queued: Transactions written to the log.
    sync_processor_queue_size: Transactions that waited for the log together.
    sync_processor_queue_time_ms: Time for which a transaction waited to be written to the log.
    sync_process_time: Time to write a transaction to the log, without the fsync.
    sync_processor_batch_size: Transactions per fsync.
    sync_processor_queue_flush_time_ms: Duration of an fsync of the transaction log.
    sync_processor_queue_and_flush_time_ms: Time from a transaction's arrival at the log until it is durable.
    request_commit_queued: Transactions applied to the tree.
    commit_process_time: Time to process a batch in the commit stage.
    write_batch_time_in_commit_processor: Time to process the transactions of a batch in the commit stage.
    commit_commit_proc_req_queued: Committed transactions per batch of the commit stage.
    write_commit_proc_issued: Transactions that the commit stage passed on, per batch.
    read_commit_proc_issued: Reads that passed the commit stage without waiting, per batch.
    read_commit_proc_req_queued: Reads in the commit stage, per batch.
    write_commit_proc_req_queued: Requests of this server's clients that waited for their outcome, per batch.
    pending_session_queue_size: Sessions with a request in flight, observed at each outcome.
    requests_in_session_queue: Length of a session's queue, observed whenever it changes.
    session_queues_drained: Sessions whose requests received their outcome, per batch.
    reads_issued_from_session_queue: Waiting reads that were released, per batch.
    reads_after_write_in_session_queue: Reads that waited for a write, per write.
    read_commitproc_time_ms: Time of a read in the commit stage.
    write_commitproc_time_ms: Time of a write of this server's clients in the commit stage, including the wait for a quorum.
    local_write_committed_time_ms: Time for which a committed write of this server's clients waited in the commit stage.
    server_write_committed_time_ms: Time for which a committed write of another server's clients waited in the commit stage.
    read_final_proc_time_ms: Time to answer a read in the final stage.
    write_final_proc_time_ms: Time to apply and answer a write in the final stage.
    learner_request_processor_queue_size: Requests per batch at a learner's request stage.

- title: "ZooKeeper's metrics: replication"
  notes:
    quorum_size: Voting members. Absent on a standalone server.
    looking_count: Number of times that this server has entered leader election.
    election_time: Duration of a leader election.
    unavailable_time: Duration of a period in which this server had no role that serves clients.
    leader_unavailable_time: Like `unavailable_time`, for the periods after which this server led.
    quit_leading_due_to_disloyal_voter: Terms of this server as leader that ended before a quorum had connected.
    follower_sync_time: Time to synchronize with the leader as a follower.
    observer_sync_time: Time to synchronize with the leader as an observer.
    diff_count: Synchronizations in which this server sent transactions to a learner.
    snap_count: Synchronizations in which this server sent a snapshot to a learner.
    inflight_diff_count: Concurrent synchronizations by transactions, observed at each change.
    inflight_snap_count: Concurrent synchronizations by snapshot, observed at each change.
    digest_mismatches_count: Number of times that this server's data differed from the leader's at the same zxid.
    proposal_count: Transactions created from writes.
    commit_count: Transactions that this server committed as the leader or standalone.
    learner_proposal_received_count: Proposals that this server received as a follower.
    learner_commit_received_count: Commits that this server received as a learner.
    proposal_latency: Time from the creation of a transaction until this follower receives it.
    proposal_ack_creation_latency: Time from the creation of a transaction until this server acknowledges it.
    quorum_ack_latency: Time from the creation of a transaction until a quorum has acknowledged it, on the leader.
    commit_propagation_latency: Time from the creation of a transaction until this learner receives its commit.
    propagation_latency: Time from the creation of a transaction until it is in this server's tree.

- title: "ZooKeeper's metrics: leader"
  intro: Only the leader exports these gauges and updates these summaries. The label `key` is a server id.
  notes:
    leader_uptime: Time since this server became the leader.
    learners: Connected followers and observers.
    synced_followers: Followers that are in sync.
    synced_non_voting_followers: Followers that are in sync but have no vote.
    synced_observers: Observers that are in sync.
    pending_syncs: Sync requests that are waiting.
    last_proposal_size: Size of the last proposal in bytes, or -1 before the first.
    min_proposal_size: Size of the smallest proposal in bytes, or -1 before the first.
    max_proposal_size: Size of the largest proposal in bytes, or -1 before the first.
    ack_latency: Time from the creation of a transaction until the leader receives a server's acknowledgment.
    learner_handler_qp_size: Messages that waited together to be sent to a learner.
    learner_handler_qp_time_ms: Time for which a message waited to be sent to a learner.

- title: "ZooKeeper's metrics: namespaces"
  intro: |
    The label `key` is the first name of a path. Names that are invalid, longer than 256 bytes or too numerous are reported as `(others)`.

    These metrics reveal the names of the children of `/`, so they are omitted if the caller may not list `/`. `troupe_hidden_series`
    then counts the omitted series. To collect them, let Prometheus log in as a user with the read permission on `/`.
  notes:
    read_per_namespace: Bytes of path and data per read.
    write_per_namespace: Bytes of path and data per write.
    quota_count_limit_per_namespace: Sum of the quotas on the number of nodes, or -1 without one. A hard limit takes precedence.
    quota_bytes_limit_per_namespace: Sum of the quotas on bytes, or -1 without one. A hard limit takes precedence.
    quota_count_usage_per_namespace: Nodes in the subtrees that have a quota.
    quota_bytes_usage_per_namespace: Bytes in the subtrees that have a quota.
    quota_exceeded_error_per_namespace: Writes that a hard quota rejected.

- title: JVM names
  intro: |
    These metrics describe the Go runtime under the names that ZooKeeper's dashboards use. `metricsProvider.exportJvmInfo=false` removes
    all but `jvm_pause_time_ms`.
  match: ^jvm_
  notes:
    jvm_memory_bytes_max: By default, the server [sets it](deployment.md#sizing).
    jvm_pause_time_ms: Time for which the process did not run, measured four times per second.
  types: {jvm_memory_bytes_max: gauge, jvm_memory_max_bytes: gauge}

- title: Process and Go runtime
  intro: |
    These are the standard metrics of Prometheus's Go library on Linux, which also exports `go_memstats_*`. Other systems lack some of
    the `process_*` metrics.
  match: ^(go|process|promhttp)_
  types: {process_network_receive_bytes_total: counter, process_network_transmit_bytes_total: counter}
