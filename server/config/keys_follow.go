package config

var followGroup = &keyGroup{
	title: "Migration from a running ZooKeeper",
	intro: "Configure all members to follow the same ZooKeeper ensemble. `troupe takeover` completes the migration, and these keys have no " +
		"effect afterward.",
	keys: []*keyRow{
		keyList("followZookeeper", "", func(c *Config) any { return &c.Follow.Servers },
			"Servers of the ZooKeeper ensemble to follow, as host:port separated by commas. Use the quorum port, which is the first port in "+
				"ZooKeeper's server.N lines. This server replicates ZooKeeper's data and serves clients: it answers reads itself and forwards "+
				"writes to ZooKeeper. A member without this key stops serving once it contacts one that follows ZooKeeper, and a restart does not "+
				"clear that. Add the key where it was forgotten, or remove it where it was set by mistake, and restart that member with an empty "+
				"data directory. After the takeover, remove the key before you start a member with an empty data directory.").ours(),
		keyMeasure("followZookeeperId", "0", valueUnit{}, 0, func(c *Config) any { return &c.Follow.ID },
			"Server id that this server uses as an observer of the ZooKeeper ensemble. It must differ from the ids of all ZooKeeper servers and "+
				"from the followZookeeperId of every other member.").upTo(maxObserverID).
			ours().means("100 + myid"),
		keyBool("followZookeeperPlaintext", "false", func(c *Config) any { return &c.Follow.Plaintext },
			"Connects to ZooKeeper without TLS, although sslQuorum is enabled between the members. Otherwise sslQuorum must be the same as in "+
				"ZooKeeper.").ours(),
	},
}
