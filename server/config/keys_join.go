package config

import "github.com/troupekeeper/troupe/messages"

var joinGroup = &keyGroup{
	title: "Joining, bootstrap and automatic member removal",
	intro: "A server that joins an ensemble needs no server.N lines. It stores the membership in dataDir.",
	keys: []*keyRow{
		keyList("join", "", func(c *Config) any { return &c.Join.Hosts },
			"Hosts of a running ensemble for this server to join, as host or host:port separated by commas. The port is the election port or the "+
				"client port. The server joins as an observer and becomes a voter once it is in sync, unless peerType=observer. For a new ensemble, "+
				"set bootstrapExpect. Without it, the first host (or pod 0 of a StatefulSet) bootstraps the ensemble alone if no member contacts it "+
				"within ten seconds.").ours(),
		keyCount("bootstrapExpect", "0", 0, func(c *Config) any { return &c.Join.BootstrapExpect },
			"Number of voters in a new ensemble. It must be the same on all of them. The ensemble is bootstrapped only when that many servers are "+
				"in contact and all of them are empty; until then they wait. It applies both to join and to server.N lines. Automatic removal never "+
				"leaves fewer voters than this. 0 means not set.").ours().upTo(messages.MaxServerID - 1),
		keyText("join.address", "", func(c *Config) any { return &c.Join.Address },
			"Address that a joining server advertises to the other members: host, host:quorumPort:electionPort or :quorumPort:electionPort.").ours().
			means("<host name>:2888:3888"),
		keyMeasure("members.removeAfter", "0", unitSeconds, 0, func(c *Config) any { return &c.Join.RemoveAfter },
			"Time in seconds after which the leader removes an unreachable member. Members are removed one at a time, and only while a quorum is "+
				"in sync. A voter is removed only if that makes the quorum smaller, and never if fewer voters than bootstrapExpect, or than three, "+
				"would remain. 0 disables automatic removal. The default is 600 for a server that runs in a Kubernetes pod and uses "+
				"join.").ours().means("0 (600 in a pod)"),
		keyBool("members.leaveAtStop", "false", func(c *Config) any { return &c.Join.LeaveAtStop },
			"Makes a server remove itself from the ensemble at shutdown if the other voters would otherwise lose their quorum. It never removes "+
				"another member, and never leaves fewer voters than bootstrapExpect, or than three.").ours(),
	},
}
