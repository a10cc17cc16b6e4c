package config

import "math"

var dataGroup = &keyGroup{
	title: "Storage and snapshots",
	intro: "Data directories, snapshots, the transaction log, and purging of old files.",
	keys: []*keyRow{
		keyText("dataDir", "./troupe-data", func(c *Config) any { return &c.Data.Dir },
			"Data directory. It holds the snapshots, the myid file and, unless dataLogDir is set, the transaction log.").
			inFile("").means("a configuration file must set it").ofFile(),
		keyText("dataLogDir", "", func(c *Config) any { return &c.Data.LogDir },
			"Directory for the transaction log. A dedicated disk makes writes faster. A voter exits if this names the wrong directory, unless "+
				"it has `join` or `db.autocreate=false`.").means("dataDir").ofFile(),
		keyWord(pathBaseKey, "cwd", []string{"cwd", "config"}, func(c *Config) any { return &c.pathBase },
			"Base of the relative paths in the configuration file: `cwd` is the working directory, as in ZooKeeper, and `config` is the "+
				"directory of the file. With `config` and a file in /etc/troupe, data and backup directories are relative to /var/lib/troupe "+
				"and log files to /var/log/troupe, where the systemd service may write.").ours(),
		keyCount("snapCount", "100000", 2, func(c *Config) any { return &c.Data.SnapCount },
			"Maximum number of transactions between snapshots. The actual number is chosen at random between half of this value and the full "+
				"value, so that servers do not all take snapshots at the same time. If neither this key nor snapSizeLimitInKb is set, "+
				"a large tree gets fewer snapshots; see troupe help limits.").raise(2, "2"),
		keyMeasure("snapSizeLimitInKb", "4194304", unitKiB, -1, func(c *Config) any { return &c.Data.SnapSizeLimit },
			"Amount of transaction log, in KiB, that triggers a snapshot. A value of 0 or less disables size-based "+
				"snapshots. Setting this key also makes snapCount apply to a tree of any size.").upTo(math.MaxInt64).below(0, "-1"),
		keyWord("snapshot.compression.method", "", []string{"", "zstd", "gz", "snappy"},
			func(c *Config) any { return &c.Data.SnapCompression },
			"Compression algorithm for snapshots. If empty, snapshots are not compressed. The values gz and snappy are treated as zstd.").orAny(),
		keyBool("snapshot.trust.empty", "false", func(c *Config) any { return &c.Data.SnapTrustEmpty },
			"Allows startup when there is a transaction log but no snapshot. Use it only for a migration, because the server then cannot detect "+
				"that snapshot files were lost."),
		keyMeasure("verifyBytesPerSecond", "2097152", unitBytes, 0, func(c *Config) any { return &c.Data.VerifyRate },
			"Rate at which the server verifies and repairs its snapshots and log in the background, and the leader the newest backup and the "+
				"archive after it. 0 turns the verification off.").ours(),
		keyText("import.allowPartialAt", "", func(c *Config) any { return &c.Data.AllowPartialAt },
			"Imports ZooKeeper's data although transactions may be missing, provided that the data ends at this zxid. The error that refuses "+
				"the import shows the value, such as 0x2a. The setting has no effect once the data is imported.").ours(),
		keyBool("db.autocreate", "true", func(c *Config) any { return &c.Data.Autocreate },
			"If false, a member with missing or incomplete data does not vote until it has synchronized with a leader. This applies even to a new "+
				"member that has never contacted its ensemble. To bootstrap a new ensemble, create a file named `initialize` in dataDir on all "+
				"members. That file lets an empty member vote, and a majority of such members found an ensemble. It is removed once the member "+
				"has data."),
		keyBool("datadir.autocreate", "true", func(c *Config) any { return &c.Data.DirAutocreate },
			"Creates dataDir and dataLogDir if they do not exist. If false, a missing directory is an error, which protects against starting "+
				"without a mounted disk."),
		keyMeasure("preAllocSize", "65536", unitKiB, 0, func(c *Config) any { return &c.Log.PreAllocSize },
			"Amount of disk space, in KiB, that is preallocated at a time for a transaction log file. The value is clamped to the range from 64 "+
				"KiB to 2 GiB.").upTo(math.MaxInt64).below(0, "0"),
		keyMeasure("txnLogSizeLimitInKb", "-1", unitKiB, -1, func(c *Config) any { return &c.Log.SizeLimit },
			"Size in KiB (at least 64) at which a new transaction log file is started. Each snapshot also starts a new file.").
			means("64 MiB, or preAllocSize if larger").upTo(math.MaxInt64).below(1, "-1"),
		keyBool("forceSync", "yes", func(c *Config) any { return &c.Log.ForceSync },
			"Syncs each write to disk (fsync) before acknowledging it. If set to `no`, a power failure can lose acknowledged "+
				"writes.").turnedBy(onlyNo),
		keyMeasure("fsync.warningthresholdms", "1000", unitMillis, 0, func(c *Config) any { return &c.Log.SyncWarning },
			"Logs a warning when an fsync of the transaction log takes longer than this many milliseconds.").below(0, "0"),
		keyMeasure("flushDelay", "0", unitMillis, 0, func(c *Config) any { return &c.Log.FlushDelay },
			"Maximum time in milliseconds to wait for more writes before an fsync of the transaction log. With 0, only writes that are already "+
				"queued share an fsync.").below(0, "0"),
		keyMeasure("maxWriteQueuePollTime", "-1", unitMillis, -1, func(c *Config) any { return &c.Log.MaxQueuePoll },
			"When flushDelay is set, the log is synced early if no write arrives for this many milliseconds. -1 means a third of "+
				"flushDelay.").means("a third of flushDelay").below(-1, "-1"),
		keyCount("maxBatchSize", "1000", 0, func(c *Config) any { return &c.Log.MaxBatchCount },
			"Number of pending transactions that triggers an fsync without waiting for flushDelay. 0 means unlimited.").below(0, "0"),
		keyMeasure("autopurge.purgeInterval", "1", unitHours, 0, func(c *Config) any { return &c.Purge.Interval },
			"Interval between purges of old snapshots and transaction log files, in hours or with one of the units ms, s, m, h and d, as in "+
				"30m. 0 disables purging (ZooKeeper's default).").below(0, "0").withUnits(),
		keyCount("autopurge.snapRetainCount", "3", 1, func(c *Config) any { return &c.Purge.RetainCount },
			"Number of snapshots that a purge keeps, together with the transaction log needed to recover from the oldest of them. Values below 3 "+
				"are raised to 3.").raise(3, "3"),
	},
}

var nodesGroup = &keyGroup{
	title: "TTL nodes, containers and quotas",
	keys: []*keyRow{
		keyBool("extendedTypesEnabled", "true", func(c *Config) any { return &c.Nodes.ExtendedTypes },
			"Enables TTL nodes (disabled by default in ZooKeeper). When enabled, the highest allowed server id is 254."),
		keyBool("emulate353TTLNodes", "false", func(c *Config) any { return &c.Nodes.Emulate353TTL },
			"Recognizes TTL nodes in the format of ZooKeeper 3.5.3 when ZooKeeper's data is imported on the first start."),
		keyMeasure("znode.container.checkIntervalMs", "60000", unitMillis, 1,
			func(c *Config) any { return &c.Nodes.ContainerInterval },
			"Interval in milliseconds between checks for empty container nodes and expired TTL nodes to delete."),
		keyCount("znode.container.maxPerMinute", "10000", 1,
			func(c *Config) any { return &c.Nodes.ContainerMaxPerMinute }, "Maximum number of container and TTL nodes that are deleted per minute."),
		keyMeasure("znode.container.maxNeverUsedIntervalMs", "0", unitMillis, 0,
			func(c *Config) any { return &c.Nodes.ContainerNeverUsedMax },
			"Time in milliseconds after which a container node that has never had a child is deleted. 0 keeps such containers."),
		keyBool("enforceQuota", "true", func(c *Config) any { return &c.Nodes.EnforceQuota },
			"Rejects writes that would exceed a hard quota. If unset, imports and takeovers refuse data above one."),
	},
}
