package config

import "github.com/troupekeeper/troupe/messages"

var joinGroup = &keyGroup{
	title: "Ensemble: members that come and go",
	intro: "A server that joins needs no server.N lines, and remembers its ensemble in dataDir.",
	keys: []*keyRow{
		keyList("join", "", func(c *Config) any { return &c.Join.Hosts },
			"Hosts of a running ensemble that this server becomes a member of: host or host:port, separated by commas, with the election port "+
				"or the one for clients. It follows as an observer until it is in sync, then it votes, unless peerType=observer. "+
				"For a new ensemble set bootstrapExpect; without it the first host, or pod 0 of a stateful set, bootstraps alone if no member "+
				"contacts it within ten seconds.").ours(),
		keyCount("bootstrapExpect", "0", 0, func(c *Config) any { return &c.Join.BootstrapExpect },
			"The number of voters of a new ensemble, the same on all of them. The ensemble is created only when that many servers have met "+
				"and all are empty; until then they wait. It applies to join and to server.N lines. Automatic removal never leaves fewer "+
				"voters. 0: not set.").ours().upTo(messages.MaxServerID - 1),
		keyText("join.address", "", func(c *Config) any { return &c.Join.Address },
			"Where the other members find a server that joins: host, host:quorumPort:electionPort or :quorumPort:electionPort.").ours().
			means("its host name, 2888 and 3888"),
		keyMeasure("members.removeAfter", "0", unitSeconds, 0, func(c *Config) any { return &c.Join.RemoveAfter },
			"The leader removes members that have been unreachable for this long, one at a time, while a quorum is in sync. It removes a "+
				"voter only if that makes the quorum smaller, and never leaves fewer voters than bootstrapExpect, or than three. 0 disables "+
				"it. A pod is a server in Kubernetes that uses join.").ours().means("0, in a pod 600"),
		keyBool("members.leaveAtStop", "false", func(c *Config) any { return &c.Join.LeaveAtStop },
			"A server that is stopped removes itself from the ensemble if the other voters would lose their quorum otherwise. It never "+
				"removes another member, and never leaves fewer voters than bootstrapExpect, or than three.").ours(),
	},
}
