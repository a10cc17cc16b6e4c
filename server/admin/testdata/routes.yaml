# The text of the manual's http-api.md. The routes, their methods and their roles come from a running server, and TestReference fails
# until each of them is described here.
- intro: |
    | Port | Serves |
    |---|---|
    | Admin port (`admin.serverPort`, 8080) | All routes on this page, except the profiles |
    | Client port (`admin.onClientPort`) | The same routes, but only to [operator commands](command-line.md#how-operator-commands-connect), not to HTTP clients |
    | Metrics port (`metricsProvider.httpPort`, `metricsProvider.httpsPort`) | `GET /metrics` |
    | The address in `troupe serve --pprof` | [Profiles](#profiles) |

    The column *Role* has the lowest [role](security.md#admin-server-roles) that may use a route. That page also shows how to log in, and
    which callers need no role. Responses are JSON unless stated otherwise. Parameters go into the query string; write a boolean as
    `dry_run=true` and a zxid as `0x100000005`. Outside `/commands`, a POST with an unknown parameter fails with 400. A request that
    changes something is rejected if it comes from a web page of another origin.

    The body of an error is plain text, or JSON with the field `error`. A route that streams its progress can fail after it has sent the
    status 200, so check its last line for that field.

    Do not match an error's text. If the HTTP status is not specific enough, the header `Troupe-Error-Code` has one of the codes `no_leader`,
    `not_joined`, `not_member`, `no_such_backup`, `awaits_sessions`, `unknown_parameter`, `https_only`, `port_closed` and
    `not_safe_to_stop`. An admin command has the field `error_code` instead, such as `not_leader`.

- title: Health probes
  intro: A probe responds in plain text, with 200 or 503, or with 400 if a parameter is invalid.
  routes:
    GET /livez:
      help: >-
        200 while the process is working, even if it is still loading its data or looking for a leader. The result never depends on other
        members.
      parameters: &verbose {verbose: "with any value, list the individual checks"}
    GET /readyz:
      help: >-
        200 while the server serves clients. The probe fails on a read-only server, on a leader with `leaderServes=no`, when the disk is
        full or stalled, on a leader with too few followers whose disks work, when a request processor hangs, and in some cases when
        [a stage is down or a codec is missing](monitoring.md#stages).
      parameters: *verbose
    GET /safe-to-stop:
      help: >-
        200 while writes would continue without this server: a quorum stays in sync, has working disks and, if the leader stops, can elect
        a new one. A member counts only if it responds to two consecutive heartbeats. One that has lagged by `syncLimit`, or has
        repeatedly lost the same leader, counts again after twice that time.
      parameters:
        member: check the member with this id instead
        wait: wait up to this long (seconds, or with a unit), at most 50s, until stopping is safe
        verbose: no effect, because a failure always has its reason
    GET /healthz: {help: "200 while the server serves clients, even if only for reads."}

- title: Status and metrics
  routes:
    GET /status:
      help: The [report](monitoring.md#check-the-status) of `troupe status --json`.
      parameters: {member: "return only the facts of the member with this id, or of `self`"}
    GET /status/bundle: {help: "A [support bundle](troubleshooting.md#collect-a-support-bundle), as a gzipped tar archive."}
    GET /members: {help: "This server's id and client addresses, and the id, role and client address of each member."}
    GET /actors:
      help: The [actors](console.md#actors-and-bottlenecks) of a server, with their load.
      parameters:
        member: the id of the member, by default this server
        last_ms: ignore measurements that are older than this; it cannot be combined with `member`
    GET /metrics: {help: "The [metrics](metrics.md), in Prometheus's format. `admin.enableMetrics=false` removes it from the admin port."}

- title: Members and leadership
  routes:
    GET /restart: {help: "The plan of a [rolling restart](upgrading.md#rolling-upgrades-and-restarts): the leader, and the state and release of each member. Suspends `leader.prefer` for a minute."}
    POST /restart:
      help: Restarts a member if it is safe to stop.
      parameters: {member: "its id, by default this server", force: restart even if that interrupts writes}
    POST /move-leader:
      help: Transfers leadership, and suspends `leader.prefer` for ten minutes unless `to` is 0. A failure has the status 409.
      parameters: {to: "the successor's id, by default the most up-to-date voter"}
    POST /leave:
      help: Removes a [member](membership.md). A request without parameters and body removes the server that receives it.
      parameters: {member: its id or host name}
    GET /recovery:
      help: What remains of the ensemble, for a [recovery](disaster-recovery.md). 409 on a standalone server.
      parameters: {accept_loss: as for `POST`}
    POST /recovery:
      help: Recovers an ensemble that has lost its majority, as `troupe recover` does.
      parameters: {agreed: the fingerprint in the report of `GET /recovery` (required), accept_loss: its `loss`}
    GET /takeover: {help: "The progress of the members that [follow ZooKeeper](migration.md). 409 on a standalone server."}
    POST /takeover:
      help: Performs one step of `troupe takeover`. Use that command, which also ensures that ZooKeeper has stopped.
      parameters:
        step: "`ended` records ZooKeeper's last zxid, `undo` discards it, and `finish` takes over"
        zxid: ZooKeeper's last zxid (required except for `undo`)

- title: Clients and users
  routes:
    GET /trace:
      help: >-
        The [live requests](tracing.md) of all members, as JSON lines. Each has a `type`, a `time` in Unix milliseconds and a `member`.
        The type `request` has `operation`, `path`, `other_paths`, `path_hidden`, `result`, `duration_us`, `session`, `users`, `address`,
        `zxid` and `steps`; empty fields are omitted. `waiting` is a request that is unanswered after a second, with `where` instead
        of `result`. The types `missing`, `resumed` and `dropped` have a `text`. `idle` is sent every second,
        and `end` after `for`. The status is 503 if too many traces are running.
      parameters:
        path: only this subtree
        session: only this session
        user: only this user
        address: only this IP address or CIDR block
        errors: only failed requests
        slower: only requests that take at least this duration, such as `50ms`
        actors: add `steps`, each with `member`, `actor`, `peer`, `message`, `start_us`, `wait_us` and `work_us`
        for: end after this duration
    GET /sessions:
      help: The clients of all members, with their load.
      parameters:
        by: >-
          sort by `requests`, `bytes`, `latency`, `waiting`, `watches`, `ephemerals`, `timeout`, `connected` or `clients`
        filter: a substring of the session id, the address or a user
        address: the exact address, without a port
        user: a user such as `digest:ann`, or `none`
        state: "`connected`, `gone` or `unknown`; with `group=events`, `ended` or `denied`"
        group: >-
          sum by `address` or `user`, list the [busiest subtrees](monitoring.md#find-the-busiest-paths) with `path`, or list
          [what happened to sessions](troubleshooting.md) with `events`, for which `filter` is a whole session id, user, address or path;
          `incidents` also lists refused clients, merges repetitions, and needs no `state`
        path: with `group=path`, the root of the subtrees
        depth: with `group=path`, the number of levels
        limit: the number of rows, for clients by default 200 and at most 1,000
        closed: add a row with the state `closed` for each host and user whose connections have closed since the previous request
    GET /sessions/{id}:
      help: A session's client, with up to 1,000 ephemeral nodes and 1,000 watches. The id has the form `0x10000a3f2c40001`.
      parameters: {paths: the number of ephemeral nodes to skip, watches: the number of watches to skip}
    GET /sessions/{id}/legacy: {help: The effects that closing the session would have.}
    POST /sessions/{id}/end: {help: "Closes the session, which deletes its ephemeral nodes."}
    GET /locks:
      help: The queues of locks and elections.
      parameters: {path: return the queue or the owners at this node, filter: list only the queues whose paths contain this text}
    GET /watchers:
      help: The watchers of a [visible](security.md#hidden-node-names) node.
      parameters: {path: the node (required), below: count the watches on the node and its descendants instead}
    POST /log-level:
      help: Makes the members' logs more verbose for a time. It returns `members`, each with `member` and its `level` or a `problem`.
      parameters: {level: "`trace`, `debug`, `info`, `warn` or `error`", for: "a duration such as `10m`, at most `24h`", member: only this server id}
    GET /rebalance:
      help: The plan of `troupe rebalance`.
      parameters: {ephemerals: include their owners, observers: include observers, only_user: repeatable, skip_user: repeatable}
    POST /rebalance:
      help: Makes the plan's first `count` moves, and waits for their clients. It returns `moved`, `returned` and the `missing` sessions.
      parameters:
        {count: required, ephemerals: include their owners, observers: include observers, only_user: repeatable, skip_user: repeatable}
    GET /limits: {help: "The [limits on clients](monitoring.md#slow-down-or-block-a-client) that are in effect."}
    POST /limits:
      help: >-
        Changes the limits, and returns them. The JSON body has the `action` `add` or `remove`, and any of `address`, `user` and `path`.
        `add` takes `rate` or `"block": true`, and optionally `for_ms`, `force` and `keep_alive`. `remove` also accepts `"all": true`.
    GET /users: {help: "The [stored users](security.md#users) and their roles."}
    POST /users: {help: "Adds, changes or removes a stored user. Use `troupe user`, which builds the body."}
    POST /users/subtrees:
      help: Gives subtrees to a user or releases them, and reports its progress as JSON lines. Use `troupe user`, which builds the body.
      parameters: {dry_run: only check the change}

- title: Backups and history
  intro: See [Backup and restore](backup-and-restore.md) and [Node history and undelete](backup-and-restore.md#node-history-and-undelete).
  routes:
    GET /backup:
      help: A backup file of the ensemble.
      parameters:
        allow_incomplete: if that backup cannot be taken, send this server's own data
        verify: complete the response only if the backup is valid
    GET /backups:
      help: The backups in `backup.dir` of all members. A file that the leader lacks has the field `server`.
      parameters: {ranges: add the ranges that a point-in-time restore covers}
    GET /restore:
      help: Reports whether a restore has been applied, for a caller that lost its connection.
      parameters: {zxid: the `restore_zxid` that the leader reported, ensemble: return the ensemble's id and whether it is `new`}
    POST /restore:
      help: Replaces all data with the backup in the request body.
      parameters:
        <<: &restore
          name: use this backup in `backup.dir` instead
          at_zxid: without a body, restore the state at this zxid
          at_ms: without a body, restore the state at this time (Unix milliseconds, or with a zone)
          dry_run: only report what would change
        keep_users: keep the current users and protections; true, except in a rebuild
        progress: stream the leader's reports as JSON lines
    POST /restore/subtree:
      help: Restores one subtree from the backup in the request body, and streams its progress as JSON lines. Sessions are kept.
      parameters: {<<: *restore, path: the subtree (required)}
    GET /history:
      help: The newest changes to a node. `more` is true if older ones exist or, with `more_uncertain`, may exist.
      parameters:
        path: the node (required)
        all: include its descendants
        deleted: only deleted children
        limit: the number of changes, by default 50 and at most 10,000
        since: start at this zxid
        since_ms: start at this time (Unix milliseconds, or with a zone)
    GET /history/value:
      help: The value that a node had immediately after a transaction.
      parameters: {path: the node (required), zxid: the transaction (required)}
    GET /history/deleted:
      help: Up to 1,000 nodes of a deleted subtree.
      parameters: {path: the subtree (required), skip: the offset, zxid: the expected deletion}
    POST /undelete:
      help: Restores a deleted subtree, and streams its progress as JSON lines.
      parameters:
        path: the subtree (required)
        as: restore it at this path
        at: use its state immediately after this zxid
        zxid: the expected deletion
        dry_run: only report what would change

- title: Stages
  routes:
    GET /feed:
      help: The [change feed](built-in-stages.md#change-feed), as server-sent events. The route exists only with the stage `feed`.
      parameters:
        path: the subtree, by default `/`
        after: resume after this zxid, unless the header `Last-Event-ID` has one
        timeline: the timeline of that zxid, or `any`
    POST /consumers/{id}/skip:
      help: >-
        Skips the failing batch of the [durable consumer](built-in-stages.md#operate-a-consumer) with this stage id. Returns `id`, `from`,
        `to` and `stored`, which is true once the position has moved, or the status 409 if nothing was skipped.
      parameters: {to: the last zxid to skip (required except in a dry run), dry_run: only report what would be skipped}
    POST /codecs/{id}/retire:
      help: Retires the [codec](custom-builds.md#enable-or-remove-a-codec-in-an-ensemble) with this stage id.

# A command's description is its Help field. An entry here adds to it.
- title: Admin commands
  commands: true
  intro: |
    These include the commands of ZooKeeper's AdminServer. `admin.commandURL` changes the prefix `/commands`. As in ZooKeeper, a command
    that fails usually responds with 200 and the reason in the field `error`.

    The client port accepts a command's four-letter word, without a login, if `4lw.commands.whitelist` lists it. `srvr` is always
    allowed. `keeper.compatible` adds [ClickHouse Keeper's words](clickhouse.md#four-letter-words).
  routes:
    GET /commands: {help: A list of the commands in HTML.}
    GET /commands/snapshot:
      help: >-
        The response has the headers `last_zxid` and `snapshot_size`. One request per `admin.rateLimiterIntervalInMS` is allowed;
        others get 429.
    POST /commands/restore:
      help: >-
        It requires `Content-Type: application/octet-stream`, and is rate-limited like `snapshot`. The first call restores the whole
        ensemble, and repeating it on other servers within ten minutes changes nothing.
    GET /commands/slow_writes:
      parameters: {zxid: "report these transactions instead, at most 100, separated by commas"}

- title: Web console
  intro: |
    These routes serve the [console](console.md), and exist unless `console.enabled=false`. Routes for nodes use the caller's own
    session, so ACLs apply, and those with the method POST take a JSON body. Operations on subtrees stream JSON lines. Changes
    require `console.write=true`. A browser may load the pages before it logs in.
  routes:
    GET /: {help: The console's first page.}
    GET /console/{page}: {help: Another page of the console.}
    GET /console/web/{file...}: {help: "A script, style sheet or other static file."}
    GET /console/manual/{picture}: {help: A screenshot of the manual.}
    GET /console/api/manual: {help: All pages of the manual.}
    GET /console/api/settings: {help: "Each configuration key with its description and value, without secrets."}
    POST /console/api/login: {help: Exchanges credentials for a cookie.}
    POST /console/api/logout: {help: Ends the login and deletes its cookie.}
    GET /console/api/me: {help: "The caller's identities, the server's id and version, and the console's settings."}
    GET /console/api/overview: {help: "The status report for the first page, cached for one second."}
    GET /console/api/charts: {help: The charts' data.}
    GET /console/api/actors: {help: "Like `GET /actors`.", parameters: {member: "the id of the member, by default this server"}}
    GET /console/api/member/access: {help: The caller's permitted operations on members.}
    GET /console/api/member/writes: {help: A member's slowest writes., parameters: {id: the member}}
    GET /console/api/member/warnings: {help: A member's recent warnings., parameters: {id: the member}}
    POST /console/api/member/transfer:
      help: Transfers leadership.
      parameters: {from: the current leader, to: "the successor, by default the most up-to-date voter"}
    GET /console/api/clients: {help: "Like `GET /sessions`, with the same parameters."}
    GET /console/api/watchers: {help: "Like `GET /watchers`, with the same parameters."}
    GET /console/api/locks: {help: "Like `GET /locks`, with the same parameters. It adds the names of the participants."}
    GET /console/api/session: {help: "Like `GET /sessions/{id}`, with the same parameters.", parameters: &session {id: the session}}
    GET /console/api/session/legacy: {help: "Like `GET /sessions/{id}/legacy`.", parameters: *session}
    POST /console/api/session/end: {help: Closes a session., parameters: *session}
    GET /console/api/changes: {help: Streams the changes to a subtree as JSON lines., parameters: {path: the subtree}}
    GET /console/api/children:
      help: One page of a node's children.
      parameters:
        path: the node
        prefix: only names with this prefix
        after: start after this name
        before: end before this name
        at: return the page that contains this name
        limit: the size of the page
    GET /console/api/nearest: {help: "The node, or its nearest existing ancestor.", parameters: {path: the node}}
    GET /console/api/find:
      help: Searches a subtree, and streams the matches as JSON lines.
      parameters:
        path: the subtree
        name: a substring of the name, or a pattern of up to 128 bytes
        value: a substring of the value
        owner: the session that owns the node
        least: the minimum size
        most: the maximum size
        newer: the maximum age of the last change
        older: the minimum age of the last change
        limit: the number of matches
    GET /console/api/node: {help: "A node's value, Stat and ACL.", parameters: {path: the node, whole: do not truncate a long value}}
    GET /console/api/node/wait:
      help: Responds when a node changes, or after a timeout.
      parameters:
        path: the node
        mzxid: its known mzxid, omitted to await its creation
        pzxid: its known pzxid
        aversion: its known aversion
    GET /console/api/node/below: {help: "Measures a subtree.", parameters: {path: the subtree}}
    POST /console/api/node/create: {help: Creates a node.}
    POST /console/api/node/set: {help: Sets a node's value.}
    POST /console/api/node/delete: {help: "Deletes a node or a subtree."}
    POST /console/api/node/acl: {help: "Sets the ACL of a node or a subtree."}
    POST /console/api/node/acl/preview: {help: Previews an ACL change.}
    POST /console/api/check: {help: "Compares two texts, and reports where the new one is invalid in the format of the old one."}

# The profiling port is no part of the admin server. The test finds its patterns in the source.
- title: Profiles
  intro: |
    `troupe serve --pprof ADDRESS` serves Go's profiles for `go tool pprof`. That port has no authentication, so use a loopback address.

    | Route | Role | Meaning |
    |---|---|---|
    | `GET /debug/pprof/` | none | A list of the profiles. |
    | `GET /debug/pprof/{name}` | none | A profile such as `heap` or `goroutine`. **Parameters:** `debug`: 1 or 2 selects text. |
    | `GET /debug/pprof/profile` | none | A CPU profile. **Parameters:** `seconds`: its duration, by default 30. |
    | `GET /debug/pprof/trace` | none | An execution trace. **Parameters:** `seconds`: its duration, by default 1. |
    | `GET /debug/pprof/symbol` | none | The names of the functions at the program counters in the query. |
