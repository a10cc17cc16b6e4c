package config

var followGroup = &keyGroup{
	title: "Migration from a running ZooKeeper",
	intro: "Configure all members to follow the same ZooKeeper ensemble. `troupe takeover` completes the migration, and these keys have no " +
		"effect afterward.",
	keys: []*keyRow{
		keyList("followZookeeper", "", func(c *Config) any { return &c.Follow.Servers },
			"Servers of the ZooKeeper ensemble to follow, as host:port separated by commas. Use the quorum port, which is the first port in "+
				"ZooKeeper's server.N lines. This server replicates ZooKeeper's data and serves clients: it answers reads itself and forwards "+
				"writes to ZooKeeper.").ours(),
		keyMeasure("followZookeeperId", "0", valueUnit{}, 0, func(c *Config) any { return &c.Follow.ID },
			"Server id that this server uses as an observer of the ZooKeeper ensemble. It must differ from the ids of all ZooKeeper servers and "+
				"from the followZookeeperId of every other member.").upTo(maxObserverID).
			ours().means("100 + myid"),
	},
}
