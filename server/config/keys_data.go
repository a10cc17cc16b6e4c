package config

import "math"

var dataGroup = &keyGroup{
	title: "Data",
	intro: "Where the state lives and how long old files stay.",
	keys: []*keyRow{
		keyText("dataDir", "./troupe-data", func(c *Config) any { return &c.Data.Dir },
			"Folder of snapshots and myid, and of the log unless dataLogDir is set.").
			inFile("").means("must be set").ofFile(),
		keyText("dataLogDir", "", func(c *Config) any { return &c.Data.LogDir },
			"Folder of the transaction log; a disk of its own makes writes faster.").means("dataDir").ofFile(),
		keyCount("snapCount", "100000", 2, func(c *Config) any { return &c.Data.SnapCount },
			"Transactions between snapshots, drawn at random from the upper half so that servers don't do it at once.").raise(2, "2"),
		keyMeasure("snapSizeLimitInKb", "4194304", unitKiB, -1, func(c *Config) any { return &c.Data.SnapSizeLimit },
			"Size of log between snapshots; 0 or less sets no limit by size.").upTo(math.MaxInt64).below(0, "-1"),
		keyWord("snapshot.compression.method", "", []string{"", "zstd", "gz", "snappy"},
			func(c *Config) any { return &c.Data.SnapCompression },
			"Compression of snapshots; gz and snappy are taken as zstd.").orAny(),
		keyBool("snapshot.trust.empty", "false", func(c *Config) any { return &c.Data.SnapTrustEmpty },
			"Start even though there is a log but no snapshot. Only for a migration; it can hide lost files."),
		keyBool("db.autocreate", "true", func(c *Config) any { return &c.Data.Autocreate },
			"With false, a member that has no data, or has lost some, doesn't vote until it has copied a leader's, even if it has not met "+
				"its ensemble yet. "+
				"A file named initialize in dataDir lets an empty one vote once; a new ensemble needs it on all members."),
		keyBool("datadir.autocreate", "true", func(c *Config) any { return &c.Data.DirAutocreate },
			"Make dataDir and dataLogDir where they don't exist. With false that is an error: a disk may not be mounted."),
		keyMeasure("preAllocSize", "65536", unitKiB, 0, func(c *Config) any { return &c.Log.PreAllocSize },
			"What a log file reserves at a time before it is used; at least 64, at most 2097152.").upTo(math.MaxInt64).below(0, "0"),
		keyMeasure("txnLogSizeLimitInKb", "-1", unitKiB, -1, func(c *Config) any { return &c.Log.SizeLimit },
			"Size after which a new log file is begun, at least 64. A snapshot begins one too.").
			means("64 MiB, or preAllocSize if it is more").upTo(math.MaxInt64).below(1, "-1"),
		keyBool("forceSync", "yes", func(c *Config) any { return &c.Log.ForceSync },
			"Bring a write to the disk before it is acknowledged. With no, a power cut loses acknowledged writes.").turnedBy(onlyNo),
		keyMeasure("fsync.warningthresholdms", "1000", unitMillis, 0, func(c *Config) any { return &c.Log.SyncWarning },
			"An fsync that takes longer is logged.").below(0, "0"),
		keyMeasure("flushDelay", "0", unitMillis, 0, func(c *Config) any { return &c.Log.FlushDelay },
			"Longest wait for more writes before an fsync; 0 shares an fsync only among writes that queued already.").below(0, "0"),
		keyMeasure("maxWriteQueuePollTime", "-1", unitMillis, -1, func(c *Config) any { return &c.Log.MaxQueuePoll },
			"With flushDelay: an idle time that ends the wait early.").means("a third of flushDelay").below(-1, "-1"),
		keyCount("maxBatchSize", "1000", 0, func(c *Config) any { return &c.Log.MaxBatchCount },
			"Transactions that end the wait for an fsync; 0 sets no such limit.").below(0, "0"),
		keyMeasure("autopurge.purgeInterval", "1", unitHours, 0, func(c *Config) any { return &c.Purge.Interval },
			"Time between removals of old snapshots and log files; 0 never removes any (ZooKeeper's default).").below(0, "0"),
		keyCount("autopurge.snapRetainCount", "3", 1, func(c *Config) any { return &c.Purge.RetainCount },
			"Snapshots to keep, with the log that recovery from the oldest of them needs; raised to 3 if less.").raise(3, "3"),
	},
}

var nodesGroup = &keyGroup{
	title: "Nodes and quotas",
	keys: []*keyRow{
		keyBool("extendedTypesEnabled", "true", func(c *Config) any { return &c.Nodes.ExtendedTypes },
			"TTL nodes (off in ZooKeeper). Server ids go up to 254 then."),
		keyBool("emulate353TTLNodes", "false", func(c *Config) any { return &c.Nodes.Emulate353TTL },
			"The first start on a ZooKeeper's data finds TTL nodes as ZooKeeper 3.5.3 wrote them."),
		keyMeasure("znode.container.checkIntervalMs", "60000", unitMillis, 1,
			func(c *Config) any { return &c.Nodes.ContainerInterval },
			"Time between looks for containers and TTL nodes to remove."),
		keyCount("znode.container.maxPerMinute", "10000", 1,
			func(c *Config) any { return &c.Nodes.ContainerMaxPerMinute }, "Such removals a minute at most."),
		keyMeasure("znode.container.maxNeverUsedIntervalMs", "0", unitMillis, 0,
			func(c *Config) any { return &c.Nodes.ContainerNeverUsedMax },
			"Remove containers that never had a child after it; 0 keeps them."),
		keyBool("enforceQuota", "false", func(c *Config) any { return &c.Nodes.EnforceQuota },
			"Refuse writes beyond a hard quota limit; soft limits are only logged."),
	},
}
