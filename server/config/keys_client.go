package config

import "math"

var clientGroup = &keyGroup{
	title: "Client connections",
	intro: "The client port and connection limits. A `;[address:]port` suffix on this server's server.N line is equivalent to setting " +
		"clientPortAddress and clientPort.",
	keys: []*keyRow{
		keyPort("clientPort", "2181", 0, func(c *Config) any { return &c.Client.Port },
			"Port for plaintext client connections. 0 picks a free port.").inFile("").env("PORT_NUMBER").
			means("a configuration file must set a client port"),
		keyText("clientPortAddress", "127.0.0.1", func(c *Config) any { return &c.Client.Address },
			"Address or host name that the client port listens on. Empty or 0.0.0.0 means all interfaces.").inFile("").
			means("all interfaces with a configuration file"),
		keyCount("clientPortListenBacklog", "-1", -1, func(c *Config) any { return &c.Client.ListenBacklog },
			"Listen backlog of the client port: the maximum number of connections waiting to be accepted. -1 uses the system "+
				"default.").means("the system default").below(1, "-1"),
		keyCount("maxClientCnxns", "60", 0, func(c *Config) any { return &c.Client.MaxPerIP },
			"Maximum number of concurrent client connections from one IP address. 0 means unlimited.").below(0, "0"),
		keyCount("maxCnxns", "0", 0, func(c *Config) any { return &c.Client.MaxTotal },
			"Maximum total number of client connections to this server. 0 means unlimited.").below(0, "0"),
		keyCount("maxSessionlessCnxns", "10000", 0, func(c *Config) any { return &c.Client.MaxSessionless },
			"Maximum number of connections that have not yet requested a session. At the limit, the server closes the oldest such connection "+
				"whenever a new one arrives. 0 means unlimited.").ours(),
		keyMeasure("nio.sessionlessCnxnTimeout", "10000", unitMillis, 1,
			func(c *Config) any { return &c.Client.SessionlessTimeout },
			"Time in milliseconds after which a connection that has not established a session is closed.").also("sessionlessCnxnTimeout"),
		keyBool("clientTcpKeepAlive", "false", func(c *Config) any { return &c.Client.TCPKeepAlive },
			"Enables TCP keep-alive on client connections. If it is explicitly set to false, dead clients are detected only by session "+
				"expiry.").means("true"),
		keyBool("hideClientAddresses", "false", func(c *Config) any { return &c.Client.HideAddresses },
			"Omits the client addresses when ZooKeeper's clients read /zookeeper/config, as TLS does, so that Curator keeps its connection "+
				"string. Set it on all members if clients connect through a load balancer or translated addresses.").ours().
			means("false, or true if `join` is used"),
		keyBool("keeper.compatible", "false", func(c *Config) any { return &c.Client.KeeperCompatible },
			"Serves ClickHouse Keeper's extensions of the protocol: its operations, feature flags, handshakes and four-letter words. The "+
				"feature flags are advertised once every member has this setting. See `troupe help clickhouse`.").ours(),
		keyText("keeper.availabilityZone", "", func(c *Config) any { return &c.Client.KeeperZone },
			"Availability zone of this server, which ClickHouse reads to prefer a server in its own zone. Needs keeper.compatible.").ours(),
	},
}

var sessionGroup = &keyGroup{
	title: "Sessions",
	intro: "Session expiry is checked once per tick, so a session expires up to one tick after its timeout. On a follower or " +
		"observer, it can last another half tick plus 1/32 of the timeout.",
	keys: []*keyRow{
		keyMeasure("tickTime", "2000", unitMillis, 1, func(c *Config) any { return &c.Session.Tick },
			"Length of a tick in milliseconds. The tick is the basic time unit for session timeouts, initLimit and syncLimit.").inFile("3000"),
		keyMeasure("minSessionTimeout", "-1", unitMillis, -1, func(c *Config) any { return &c.Session.MinTimeout },
			"Minimum session timeout in milliseconds. A client that requests less gets this value. -1 means 2 "+
				"ticks.").means("2 ticks").below(-1, "0"),
		keyMeasure("maxSessionTimeout", "-1", unitMillis, -1, func(c *Config) any { return &c.Session.MaxTimeout },
			"Maximum session timeout in milliseconds. A client that requests more gets this value. -1 means 20 ticks.").means("20 ticks"),
		keyWord("session.passwords", "auto", []string{"auto", "random", "zookeeper"}, func(c *Config) any { return &c.Session.Passwords },
			"How the passwords of new sessions are generated. With `random`, they cannot be predicted. With `zookeeper`, they are derived from "+
				"the session id as in ZooKeeper, so sessions survive a migration to ZooKeeper (`troupe export`), but anyone who knows a session id "+
				"can take over that session. `auto` selects `zookeeper` while the server follows ZooKeeper, and `random` "+
				"otherwise.").ours(),
	},
}

var limitsGroup = &keyGroup{
	title: "Limits and throttling",
	intro: "Resource limits for requests and new connections. At a limit, the server reads more slowly or closes connections instead of " +
		"running out of memory.",
	keys: []*keyRow{
		keyMeasure("jute.maxbuffer", "1048575", unitBytes, 1, func(c *Config) any { return &c.Limits.FrameMax },
			"Maximum size of a request in bytes. For larger requests, see oversizedRequests. Clients have a separate limit with the same name."),
		keyMeasure("keeper.maxRequestSize", "16777216", unitBytes, 1024, func(c *Config) any { return &c.Limits.KeeperFrameMax },
			"Maximum size in bytes of a request from ClickHouse, with keeper.compatible. If only jute.maxbuffer is set, that limit applies to "+
				"ClickHouse too.").upTo(128 << 20).ours(),
		keyWord("oversizedRequests", "close", []string{"close", "error"}, func(c *Config) any { return &c.Limits.Oversized },
			"Response to a request above the size limit. With `close`, the server closes the connection, as ZooKeeper does. With `error`, the "+
				"request fails with BadArguments and the connection stays open.").ours(),
		keyWord("refusedMulti", "error", []string{"error", "results"}, func(c *Config) any { return &c.Limits.RefusedMulti },
			"Reply to a multi that the server refuses, for example on a full disk. With `error`, the call fails. With `results`, only its "+
				"results have the error: aiozk then never reconnects, but Kazoo raises no exception, so its recipes lose writes.").ours(),
		keyMeasure("jute.maxbuffer.extrasize", "0", unitBytes, 0, func(c *Config) any { return &c.Limits.FrameExtra },
			"In ZooKeeper, the bytes allowed on top of jute.maxbuffer for records on disk and between "+
				"servers.").means("jute.maxbuffer").below(0, "1024").
			without("records on disk and between servers may be up to 240 MiB, regardless of jute.maxbuffer"),
		keyCount("globalOutstandingLimit", "1000", 1, func(c *Config) any { return &c.Limits.OutstandingRequests },
			"Number of requests in progress that the busy connections of a server share. A large request counts as several. See troupe help "+
				"limits.").raise(1, "1"),
		keyMeasure("largeRequestMaxBytes", "104857600", unitBytes, 1,
			func(c *Config) any { return &c.Limits.LargeRequestMaxBytes },
			"Maximum total size in bytes of the large requests in progress (see largeRequestThreshold). If a request would exceed this limit, the "+
				"server closes its connection. Requests that wait for their share of globalOutstandingLimit do not count.").raise(1, "104857600"),
		keyMeasure("largeRequestThreshold", "-1", unitBytes, -1, func(c *Config) any { return &c.Limits.LargeRequestMin },
			"Size in bytes above which a request counts toward largeRequestMaxBytes. -1 disables the limit on large requests.").raise(1, "-1"),
		keyCount("maxWatchesPerConnection", "1000000", 0, func(c *Config) any { return &c.Limits.WatchesPerConnection },
			"Maximum number of watches per connection. Every 256 bytes of a watch's path count as one additional watch. 0 means unlimited.").ours(),
		keyText("maxTreeMemory", "40%", func(c *Config) any { return &c.Limits.TreeMemory },
			"Size of the tree in memory above which writes that grow it are rejected: a size such as `8GiB`, a percentage of the available "+
				"memory, or `off`. The available memory is the lowest of the machine's memory, the cgroup's limit and `GOMEMLIMIT`. An "+
				"ensemble uses the lowest limit of its voters.").ours(),
		keyText("maxClientMemory", "15%", func(c *Config) any { return &c.Limits.ClientMemory },
			"Memory for the watches and sessions of this server, in the same form as maxTreeMemory. A client is refused new watches or "+
				"sessions once it holds as much as remains free, so one client can take at most half.").ours(),
		keyMeasure("maxUnreadBytes", "67108864", unitBytes, 1<<20, func(c *Config) any { return &c.Limits.UnreadBytes },
			"Maximum total size in bytes of the output that is buffered for slow clients, across all connections. Above this limit, the "+
				"connections with the most buffered output are closed. Clients that keep reading their replies are slowed down instead. "+
				"Below 2 GiB of available memory, the default is 1/32 of it, but at least 8 MiB.").
			upTo(math.MaxInt64).ours(),
		keyCount("maxEphemeralsPerSession", "1000000", 0, func(c *Config) any { return &c.Limits.EphemeralsPerSession },
			"Maximum number of ephemeral nodes per session. 0 means unlimited.").ours(),
		keyMeasure("maxEphemeralBytesPerSession", "268435456", unitBytes, 0,
			func(c *Config) any { return &c.Limits.EphemeralBytesPerSession },
			"Maximum total size in bytes of the paths of one session's ephemeral nodes. 0 means unlimited.").upTo(math.MaxInt64).ours(),
		keyCount("maxIdentitiesPerConnection", "100", 0, func(c *Config) any { return &c.Limits.IdentitiesPerConnection },
			"Maximum number of authenticated identities per connection, including its IP address. 0 means unlimited.").ours(),
		keyMeasure("maxIdentityBytesPerConnection", "16384", unitBytes, 0,
			func(c *Config) any { return &c.Limits.IdentityBytesPerConnection },
			"Maximum total size in bytes of one connection's identities, which are sent to the leader with every write. 0 means "+
				"unlimited.").upTo(math.MaxInt64).ours(),
		keyCount("maxAclEntries", "1000", 0, func(c *Config) any { return &c.Limits.ACLEntries },
			"Maximum number of entries in a node's ACL. An entry with the `auth` scheme counts once for each identity of the client. 0 means "+
				"unlimited.").ours(),
		keyMeasure("maxAclBytes", "65536", unitBytes, 0, func(c *Config) any { return &c.Limits.ACLBytes },
			"Maximum total size in bytes of the schemes and ids in a node's ACL. 0 means unlimited.").upTo(math.MaxInt64).ours(),
		keyCount("request_throttle_max_requests", "0", 0, func(c *Config) any { return &c.Limits.ThrottleMaxRequests },
			"Maximum number of requests in the pipeline at a time. Further requests wait in the request throttler. 0 disables the limit.").
			also("requestThrottleLimit").below(0, "0"),
		keyMeasure("request_throttle_stall_time", "100", unitMillis, 0,
			func(c *Config) any { return &c.Limits.ThrottleStallTime },
			"Time in milliseconds that a throttled request waits before it checks again whether the pipeline has "+
				"capacity.").also("requestThrottleStallTime"),
		keyBool("request_throttle_drop_stale", "true", func(c *Config) any { return &c.Limits.ThrottleDropStale },
			"Drops stale requests that are waiting in the request throttler. The keys request_stale_connection_check and "+
				"request_stale_latency_check define which requests are stale.").also("requestThrottleDropStale"),
		keyBool("request_stale_connection_check", "true",
			func(c *Config) any { return &c.Limits.ThrottleStaleConnection },
			"Treats a request as stale if its connection is closed (see request_throttle_drop_stale).").also("requestStaleConnectionCheck"),
		keyBool("request_stale_latency_check", "false", func(c *Config) any { return &c.Limits.ThrottleStaleLatency },
			"Treats a request as stale if it has waited longer than its session timeout (see "+
				"request_throttle_drop_stale).").also("requestStaleLatencyCheck"),
		keyMeasure("throttled_op_wait_time", "0", unitMillis, 0, func(c *Config) any { return &c.Limits.ThrottledOpWait },
			"Time in milliseconds that a request may wait in the request throttler before it fails with THROTTLEDOP. 0 disables the "+
				"limit.").also("throttledOpWaitTime").below(0, "0"),
		keyCount("connection_throttle_tokens", "0", 0, func(c *Config) any { return &c.Throttle.Tokens },
			"Size of the token bucket that throttles new connections, which is the largest burst allowed. 0 disables connection "+
				"throttling.").also("connectionMaxTokens"),
		keyMeasure("connection_throttle_fill_time", "1", unitMillis, 1, func(c *Config) any { return &c.Throttle.FillTime },
			"Interval in milliseconds at which the connection throttle's token bucket is refilled.").also("connectionTokenFillTime"),
		keyCount("connection_throttle_fill_count", "1", 1, func(c *Config) any { return &c.Throttle.FillCount },
			"Number of tokens added to the connection throttle's bucket at each refill.").also("connectionTokenFillCount"),
		keyMeasure("connection_throttle_freeze_time", "-1", unitMillis, -1,
			func(c *Config) any { return &c.Throttle.FreezeTime },
			"Interval in milliseconds between adjustments of the probability that the connection throttle drops a new connection. -1 disables "+
				"random dropping.").also("connectionFreezeTime").below(-1, "-1"),
		keyFloat("connection_throttle_drop_increase", "0.02", func(c *Config) any { return &c.Throttle.DropIncrease },
			"Amount by which the connection throttle raises its drop probability when the token bucket is empty.").also("connectionDropIncrease"),
		keyFloat("connection_throttle_drop_decrease", "0.002", func(c *Config) any { return &c.Throttle.DropDecrease },
			"Amount by which the connection throttle lowers its drop probability (see "+
				"connection_throttle_decrease_ratio).").also("connectionDropDecrease"),
		keyFloat("connection_throttle_decrease_ratio", "0", func(c *Config) any { return &c.Throttle.DecreaseRatio },
			"The connection throttle lowers its drop probability only when the token bucket is filled to at least this fraction of its "+
				"size.").also("connectionDecreaseRatio"),
		keyBool("connection_throttle_weight_enabled", "false", func(c *Config) any { return &c.Throttle.Weighted },
			"Charges each connection a number of tokens that depends on the kind of session, instead of one token. The "+
				"connection_throttle_*_session_weight keys set the amounts."),
		keyCount("connection_throttle_global_session_weight", "3", 1,
			func(c *Config) any { return &c.Throttle.WeightGlobal }, "Tokens charged for a new global session when "+
				"connection_throttle_weight_enabled is true."),
		keyCount("connection_throttle_local_session_weight", "1", 1,
			func(c *Config) any { return &c.Throttle.WeightLocal }, "Tokens charged for a new local session when "+
				"connection_throttle_weight_enabled is true."),
		keyCount("connection_throttle_renew_session_weight", "2", 1,
			func(c *Config) any { return &c.Throttle.WeightRenew }, "Tokens charged for reconnecting to an existing session when "+
				"connection_throttle_weight_enabled is true."),
	},
}

var accessGroup = &keyGroup{
	title: "Authentication and ACLs",
	keys: []*keyRow{
		keyBool("startScripts.strict", "true", func(c *Config) any { return &c.strictScripts },
			"Prevents startup if a line of java.env or a similar file cannot be evaluated and might contain a security setting. If false, "+
				"such a line causes only a warning. "+
				"An unset variable, a missing sourced file or a syntax error counts only if its text suggests a security setting, as "+
				"$SASL_OPTS does. With TLS, this key also covers -Djdk.tls.namedGroups, -Djdk.tls.server.SignatureSchemes, and a file "+
				"in -Djava.security.properties that is unreadable or forbids an enabled key size, version or cipher suite. Commands on "+
				"a stopped server's files never fail for these reasons.").ours(),
		keyBool("skipACL", "no", func(c *Config) any { return &c.Access.SkipACL },
			"Disables all ACL checks, which gives every client full access. Only the value `yes` has this effect.").turnedBy(onlyYes),
		keyText("DigestAuthenticationProvider.superDigest", "", func(c *Config) any { return &c.Access.SuperDigest },
			"Digest credentials of the superuser, who bypasses all ACLs, in the form super:<base64 hash>. If empty, there is no digest "+
				"superuser.").hidden(),
		keyBool("DigestAuthenticationProvider.enabled", "true", func(c *Config) any { return &c.Access.DigestEnabled },
			"Enables the digest authentication scheme (user name and password)."),
		keyList("ensembleAuthName", "", func(c *Config) any { return &c.Access.EnsembleNames },
			"Names of this ensemble for the `ensemble` authentication scheme, separated by commas. A client that requests a different name is "+
				"disconnected and tries its next server."),
		keyWord("DigestAuthenticationProvider.digestAlg", "SHA1", []string{"SHA1", "SHA-1", "SHA-256", "SHA256", "SHA-512", "SHA512"},
			func(c *Config) any { return &c.Access.DigestAlgorithm }, "Hash algorithm for digest identities. It must be the same on all members."),
		keyBool("enforce.auth.enabled", "false", func(c *Config) any { return &c.Access.EnforceAuth },
			"Rejects requests from clients that have not authenticated with one of the schemes in enforce.auth.schemes.").protects(),
		keyList("enforce.auth.schemes", "", func(c *Config) any { return &c.Access.EnforceSchemes },
			"Authentication schemes that satisfy enforce.auth.enabled, separated by commas.").secures(),
	},
}
