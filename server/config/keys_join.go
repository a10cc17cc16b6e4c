package config

import "github.com/troupekeeper/troupe/messages"

var joinGroup = &keyGroup{
	title: "Joining, bootstrap and automatic member removal",
	intro: "A server that joins an ensemble needs no server.N lines. It stores the membership in dataDir.",
	keys: []*keyRow{
		keyList("join", "", func(c *Config) any { return &c.Join.Hosts },
			"Hosts of a running ensemble for this server to join, as host or host:port separated by commas. The port is the election port or the "+
				"client port. The server joins as an observer and becomes a voter once it is in sync, unless peerType=observer. A new ensemble "+
				"also needs bootstrapExpect. Without it, the server waits for a member.").ours(),
		keyCount("bootstrapExpect", "0", 0, func(c *Config) any { return &c.Join.BootstrapExpect },
			"Number of voters in a new ensemble. It must have the same value on all of these servers. They wait, and bootstrap the ensemble only "+
				"when that many servers are in contact and none has been a member. The key applies whether the ensemble is configured with `join` or "+
				"with server.N lines. Without it, or if it is less than a majority of the voters in those lines, all of them must be in contact. "+
				"Automatic member removal never reduces the number of voters below this value. 0 means not set.").ours().upTo(messages.MaxServerID - 1),
		keyText("join.address", "", func(c *Config) any { return &c.Join.Address },
			"Address that a joining server advertises to the other members: host, host:quorumPort:electionPort or :quorumPort:electionPort. A "+
				"member that starts with a new value moves to that address.").ours().means("<host name>:2888:3888"),
		keyText("join.token", "", func(c *Config) any { return &c.Join.Token },
			"Secret of at least 16 characters that a server must have to join the ensemble, replace a member or bootstrap an ensemble with "+
				"this server. Set the same token on all servers, at every start. The token is never sent over the network. It does not replace "+
				"quorum TLS or SASL.").secures().ours().hidden(),
		keyText("join.tokenFile", "", func(c *Config) any { return &c.Join.TokenFile },
			"File that contains the join token. It is read at startup, and takes precedence over join.token.").secures().ours().ofFile(),
		keyMeasure("members.removeAfter", "0", unitSeconds, 0, func(c *Config) any { return &c.Join.RemoveAfter },
			"Time in seconds after which the leader removes an unreachable member. Members are removed one at a time, and only while a quorum is "+
				"in sync. A voter is removed only if that reduces the quorum size and at least max(3, bootstrapExpect) voters remain. 0 disables "+
				"automatic removal. With less than syncLimit, a removed member may not notice its absence, and then rejoins only at its next "+
				"start. A unit is allowed, as in 7d.").ours().withUnits().means("0, or 600 if `join` is used in Kubernetes"),
		keyBool("members.leaveAtStop", "false", func(c *Config) any { return &c.Join.LeaveAtStop },
			"Makes a server remove itself from the ensemble at shutdown if the other voters would otherwise lose their quorum. It never removes "+
				"another member. The server stays in the ensemble if fewer than max(3, bootstrapExpect) voters would remain.").ours(),
	},
}
