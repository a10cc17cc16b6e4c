package config

var backupGroup = &keyGroup{
	title: "Backup and restore",
	intro: "The leader saves scheduled backups and archives its transaction log files, so that `troupe backup restore` can restore any " +
		"point in time.",
	keys: []*keyRow{
		keyText("backup.dir", "", func(c *Config) any { return &c.Backup.Dir },
			"Directory for scheduled backups, or s3://BUCKET/PREFIX for object storage, which the standard AWS_* environment variables configure. "+
				"Put a directory on a different disk or machine than dataDir. All members may share it. If empty, scheduled backups are "+
				"disabled.").ours().ofFile(),
		keyText("backup.every", "24h", func(c *Config) any { return &c.Backup.Every },
			"Backup schedule: either an interval with the unit m, h or d (for example 6h), or a time of day for a daily backup (for example "+
				"03:00).").ours(),
		keyText("backup.keep", "14d", func(c *Config) any { return &c.Backup.Keep },
			"Backup retention: either the number of backups to keep, or their maximum age with the unit h or d (for example 30d). With an age, "+
				"the three newest backups are always kept. Fewer are kept if the data needs their disk space.").ours(),
		keyText("backup.keyFile", "", func(c *Config) any { return &c.Backup.KeyFile },
			"File of secret keys from age-keygen. The first key encrypts scheduled backups and the archived log, and all keys decrypt. A changed "+
				"file is reloaded. If empty, the files are not encrypted.").secures().ours().ofFile(),
		keyBool("admin.snapshot.enabled", "true", func(c *Config) any { return &c.Admin.SnapshotEnabled },
			"Enables ZooKeeper's snapshot command, troupe backup save and troupe history on this server. Scheduled backups are not affected."),
		keyBool("admin.restore.enabled", "true", func(c *Config) any { return &c.Admin.RestoreEnabled },
			"Enables ZooKeeper's restore command, troupe backup restore and troupe undelete on this server."),
		keyMeasure("admin.rateLimiterIntervalInMS", "300000", unitMillis, 0, func(c *Config) any { return &c.Admin.RateInterval },
			"Minimum time in milliseconds between two snapshot commands, and between two restore commands."),
	},
}
