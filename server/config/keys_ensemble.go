package config

import (
	"fmt"
	"slices"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

var ensembleGroup = &keyGroup{
	title: "Ensemble membership",
	intro: "The servers that form the ensemble. A server runs standalone if there is no server.N line, or if there is exactly one and " +
		"standaloneEnabled is true.",
	keys: []*keyRow{
		keyFamily("server.", "<id>", "Defines a member of the ensemble as "+
			"`host:quorumPort:electionPort[:participant|observer][;[clientAddress:]clientPort]`. Separate multiple addresses with |, and put IPv6 "+
			"addresses in brackets."),
		keyFamily("group.", "<group>", "Defines a group for hierarchical quorums as a list of server ids, for example 1:2:3. A quorum consists "+
			"of a majority of the votes in each of a majority of the groups."),
		keyFamily("weight.", "<id>", "Voting weight of a server within its group. The default is 1."),
		keyMeasure("myid", "0", valueUnit{}, 0, func(c *Config) any { return &c.Ensemble.MyID },
			"This server's id, as an alternative to the myid file in dataDir.").upTo(messages.MaxServerID).ours().
			env("MY_ID", "SERVER_ID").means("from the myid file"),
		keyText("dynamicConfigFile", "", func(c *Config) any { return &c.Ensemble.DynamicFile },
			"Dynamic configuration file, which holds the server, group and weight lines instead of the main configuration file.").ofFile(),
		keyBool("standaloneEnabled", "true", func(c *Config) any { return &c.Ensemble.StandaloneEnabled },
			"If true, a configuration with a single server runs standalone, and a reconfiguration must leave at least two voters. If false, a "+
				"single server forms an ensemble to which more members can be added."),
		keyBool("reconfigEnabled", "false", func(c *Config) any { return &c.Ensemble.ReconfigEnabled },
			"Enables dynamic reconfiguration by clients that have WRITE permission on /zookeeper/config. The configuration file is then "+
				"updated to match, and edits of its voters are ignored. This key must have the same value on all members."),
		keyWord("peerType", "participant", []string{"participant", "observer"}, nil,
			"Role of this server: a voting participant or a non-voting observer. It must match this server's server.N line."),
	},
}

var ensembleTimingGroup = &keyGroup{
	title: "Ensemble timeouts, elections and replication",
	keys: []*keyRow{
		keyMeasure("initLimit", "5", unitTicks, 0, func(c *Config) any { return &c.Ensemble.InitLimit },
			"Timeout in ticks for a follower to connect to the leader and synchronize with it. It restarts whenever the synchronization "+
				"advances, and is extended by 40 seconds per GB of the leader's snapshot.").inFile("0").
			means("an ensemble's configuration file must set it"),
		keyMeasure("syncLimit", "2", unitTicks, 0, func(c *Config) any { return &c.Ensemble.SyncLimit },
			"Maximum time in ticks for which a follower may be unresponsive or lag behind the leader.").inFile("0").
			means("an ensemble's configuration file must set it"),
		keyMeasure("connectToLearnerMasterLimit", "0", unitTicks, 0, func(c *Config) any { return &c.Ensemble.ConnectLimit },
			"Timeout in ticks for connecting to a newly elected leader. If it is explicitly set to 0, initLimit is "+
				"used.").means("1.5 seconds").below(0, "0"),
		keyMeasure("electionAlg", "3", valueUnit{}, 3, func(c *Config) any { return &c.Ensemble.ElectionAlg },
			"Leader election algorithm. Only 3 (fast leader election) exists.").upTo(3),
		keyBool("leaderServes", "yes", func(c *Config) any { return &c.Ensemble.LeaderServes },
			"Whether the leader accepts client connections. If set to `no`, its client port answers only four-letter words. "+
				"Its console, admin commands and stages still get sessions.").turnedBy(onlyNo),
		keyMeasure("failover.holdClients", fmt.Sprint(stage.DefaultHoldClients.Milliseconds()), unitMillis, 0,
			func(c *Config) any { return &c.Ensemble.HoldClients },
			"Maximum time in milliseconds for which clients stay connected while this server has no leader. A client with a short session "+
				"timeout is disconnected earlier. 0 disconnects all clients at once, as ZooKeeper does, and also when the leader has had no "+
				"quorum for `failover.leaderTimeout`. A unit is allowed, as in 5s.").ours().withUnits(),
		keyMeasure("failover.leaderTimeout", fmt.Sprint(stage.DefaultLeaderTimeout.Milliseconds()), unitMillis, 100,
			func(c *Config) any { return &c.Ensemble.LeaderTimeout },
			"Time in milliseconds after which a silent leader is replaced, if a quorum has lost it. False alarms raise it for a while. 0 waits "+
				"for `syncLimit`, as ZooKeeper does. `syncLimit` also applies if it is shorter. A unit is allowed, as in 2s.").
			orOff().ours().withUnits(),
		keyList("leader.prefer", "", func(c *Config) any { return &c.Ensemble.LeaderPrefer },
			"The members that should lead, in any order: server ids, or the hosts in their own server lines. A host name's first labels "+
				"suffice, such as the name of a pod. A leader that is not preferred transfers the leadership to a preferred voter that has "+
				"been in sync for a minute. Repeated transfers to the same member are 2 to 64 minutes apart. None starts during `troupe "+
				"roll`, a restore or a reconfiguration, within ten minutes after `move-leader` or `roll --restore-leader` (unless the current "+
				"leader has restarted since), or while that voter has no election link to another one or less than 256 MiB free for its log; "+
				"the leader logs the reason. Each member decides from its own configuration whether it is preferred.").ours(),
		keyBool("followerCommit", "true", func(c *Config) any { return &c.Ensemble.FollowerCommit },
			"Lets a follower answer writes and syncs after one round trip to the leader instead of two, if both have this setting and are a "+
				"quorum together, as with three voters. It has no effect on observers. A read without `sync` on the leader can then miss "+
				"another session's completed write, as on any follower.").ours(),
		keyBool("localSessionsEnabled", "false", func(c *Config) any { return &c.Session.LocalEnabled },
			"Creates new sessions as local sessions, which are known only to the server that the client is connected to. A local session is not "+
				"replicated, cannot own ephemeral nodes, and ends when its client moves to another server or its server restarts."),
		keyBool("localSessionsUpgradingEnabled", "false", func(c *Config) any { return &c.Session.LocalUpgrading },
			"Upgrades a local session to a global session when it creates its first ephemeral node. If false, that request fails with "+
				"EphemeralOnLocalSession (-120)."),
		keyBool("readonlymode.enabled", "false", func(c *Config) any { return &c.Session.ReadOnlyMode },
			"Enables read-only mode. A member that has had no leader for 2 seconds (or one tick, if that is longer) serves reads to clients that "+
				"allow read-only connections. These reads may be stale and may include writes that are later rolled back."),
		keyBool("reads.linearizable", "false", func(c *Config) any { return &c.Session.FreshReads },
			"Makes reads linearizable: a read sees every write that any server acknowledged before the read arrived. Each read waits until the "+
				"leader has confirmed its leadership with a quorum. A client can opt in with `addAuth troupe reads=fresh`, or opt out with `addAuth "+
				"troupe reads=local`. In read-only mode, linearizable reads fail with NotReadOnly (-119).").ours(),
		keyBool("quorumListenOnAllIPs", "false", func(c *Config) any { return &c.Ensemble.ListenOnAllIPs },
			"Listens on all interfaces for the quorum and election ports, instead of only the address in this server's server.N line."),
		keyBool("syncEnabled", "true", func(c *Config) any { return &c.Ensemble.SyncEnabled },
			"Whether an observer writes the transactions that it receives to its transaction log and snapshots. If false, the observer stores "+
				"only the state that it receives when it synchronizes with the leader. After a restart or a leader change, it fetches the later "+
				"transactions from the leader again. Such an observer verifies its files only at startup.").also("observer.syncEnabled"),
		keyCount("commitLogCount", fmt.Sprint(stage.DefaultCommitLogCount), 0, func(c *Config) any { return &c.Data.CommitLogCount },
			"Number of committed transactions kept in memory for synchronizing followers that reconnect.").raise(0, "500"),
		keyFloat("snapshotSizeFactor", fmt.Sprint(stage.DefaultSnapshotFactor), func(c *Config) any { return &c.Data.SnapshotSizeFactor },
			"Maximum amount of on-disk transaction log that the leader sends to synchronize a follower, as a fraction of the snapshot size. If "+
				"the follower needs more, the leader sends a snapshot instead. With a negative value, the leader always sends a "+
				"snapshot if it has one that is newer than the follower's data.").noMoreThan(1),
		keyCount("leader.maxConcurrentSnapSyncs", "10", 1, func(c *Config) any { return &c.Ensemble.MaxSnapSyncs },
			"Maximum number of followers and observers to which the leader sends a snapshot concurrently. Any others wait for their "+
				"turn.").also("leader.maxConcurrentSnapshots"),
		keyCount("leader.maxConcurrentDiffSyncs", "100", 1, func(c *Config) any { return &c.Ensemble.MaxDiffSyncs },
			"Maximum number of followers and observers that the leader synchronizes from the transaction log (DIFF sync) concurrently. The limit "+
				"does not apply to followers until the leader has a quorum."),
		keyMeasure("fastleader.minNotificationInterval", "200", unitMillis, 1,
			func(c *Config) any { return &c.Ensemble.NotificationMin }, "Initial time in milliseconds that a server waits for votes during a "+
				"leader election.").raise(1, "200"),
		keyMeasure("fastleader.maxNotificationInterval", "60000", unitMillis, 1,
			func(c *Config) any { return &c.Ensemble.NotificationMax }, "Maximum time in milliseconds that a server waits for votes during a "+
				"leader election.").raise(1, "60000"),
		keyMeasure("cnxTimeout", "5000", unitMillis, 1, func(c *Config) any { return &c.Ensemble.ConnectTimeout },
			"Timeout in milliseconds for opening a connection to another member's election port, or to the leader. TLS and SASL get at "+
				"least 2 s more. The default for the leader grows with the measured round trip.").means("500"),
		keyMeasure("quorumCnxnTimeoutMs", "-1", unitMillis, -1,
			func(c *Config) any { return &c.Ensemble.QuorumConnTimeout },
			"Read timeout in milliseconds for election connections. Values below 1500 are raised to 1500. If it is explicitly set to -1, the "+
				"timeout is syncLimit ticks.").means("2000").below(-1, "-1"),
		keyCount("electionPortBindRetry", "3", 0, func(c *Config) any { return &c.Ensemble.ElectionBindRetry },
			"Number of attempts, one per second, to bind the election port while another process is using it. With 0, the server retries "+
				"forever.").means("1").raise(0, "3"),
		keyBool("tcpKeepAlive", "false", func(c *Config) any { return &c.Ensemble.TCPKeepAlive },
			"Enables TCP keep-alive on connections between servers. It is on unless explicitly set to false.").means("true"),
		keyMeasure("observer.reconnectDelayMs", "0", unitMillis, 0,
			func(c *Config) any { return &c.Ensemble.ObserverReconnectDelay },
			"Maximum random delay in milliseconds before an observer that has lost its leader reconnects.").below(0, "0"),
		keyMeasure("observer.election.DelayMs", "200", unitMillis, 0,
			func(c *Config) any { return &c.Ensemble.ObserverElectionDelay },
			"Maximum random delay in milliseconds before an observer that has lost its leader searches for the new one. It is added to the delay "+
				"from observer.reconnectDelayMs.").below(0, "0"),
		keyMeasure("leader.maxTimeToWaitForEpoch", "-1", unitMillis, -1,
			func(c *Config) any { return &c.Ensemble.EpochWaitMax },
			"Maximum time in milliseconds that a new leader waits for its followers to report their epochs. -1 means 2000, or initLimit "+
				"ticks if that is shorter.").also("leader.maxTimeToWaitForEpochMs").means("at most 2000").below(0, "-1"),
		keyBool("multiAddress.enabled", "false", func(c *Config) any { return &c.Ensemble.MultiAddress },
			"Allows multiple addresses per server in the server.N lines. Each server listens on all of its addresses."),
		keyBool("multiAddress.reachabilityCheckEnabled", "true",
			func(c *Config) any { return &c.Ensemble.ReachabilityCheck },
			"Connects to all addresses of a server in parallel and uses the first one that responds. If false, the addresses are tried one at a "+
				"time, in rotation."),
		keyMeasure("multiAddress.reachabilityCheckTimeoutMs", "1000", unitMillis, 1,
			func(c *Config) any { return &c.Ensemble.ReachabilityTimeout }, "Timeout in milliseconds for the parallel connection attempts of "+
				"multiAddress.reachabilityCheckEnabled."),
	},
}

// quorumTLSGroup holds the keys for encryption and mutual authentication between the servers of an ensemble.
var quorumTLSGroup = &keyGroup{
	title: "Quorum TLS (between servers)",
	intro: "Keystores and truststores are reloaded when the files change, so renewing a certificate needs no restart. If a changed file is " +
		"invalid, its previous contents stay in use.",
	keys: slices.Concat([]*keyRow{
		keyBool("sslQuorum", "false", func(c *Config) any { return &c.QuorumTLS.Enabled },
			"Encrypts connections between servers with TLS, and authenticates both sides with certificates.").protects(),
		keyBool("portUnification", "false", func(c *Config) any { return &c.QuorumTLS.AcceptPlain },
			"Accepts both plaintext and TLS connections from other servers. Use it while migrating a running ensemble to TLS."),
		keyText("ssl.quorum.keyStore.location", "", func(c *Config) any { return &c.QuorumTLS.KeyStore },
			"Keystore for connections between servers: a file with this server's certificate, any intermediate CA certificates, and its private "+
				"key. "+
				"A running member refuses a new file while its truststore rejects it or it does not name the host. A restart always "+
				"uses the file, so restart for a certificate that matches only through DNS.").secures().ofFile(),
		keyStoreType("ssl.quorum.keyStore.type", "the quorum keystore", func(c *Config) any { return &c.QuorumTLS.KeyStoreType }),
		keyText("ssl.quorum.keyStore.password", "", func(c *Config) any { return &c.QuorumTLS.KeyStorePassword },
			"Password of the quorum keystore and of its private key.").hidden(),
		keyText("ssl.quorum.keyStore.passwordPath", "", func(c *Config) any { return &c.QuorumTLS.KeyStorePasswordPath },
			"File that contains the quorum keystore password. It takes precedence over ssl.quorum.keyStore.password.").ofFile(),
		keyText("ssl.quorum.trustStore.location", "", func(c *Config) any { return &c.QuorumTLS.TrustStore },
			"Truststore for connections between servers: a file with the certificates of the CAs that issue server certificates, or with the "+
				"server certificates themselves.").secures().ofFile(),
		keyStoreType("ssl.quorum.trustStore.type", "the quorum truststore", func(c *Config) any { return &c.QuorumTLS.TrustStoreType }),
		keyText("ssl.quorum.trustStore.password", "", func(c *Config) any { return &c.QuorumTLS.TrustStorePassword },
			"Password of the quorum truststore.").hidden(),
		keyText("ssl.quorum.trustStore.passwordPath", "", func(c *Config) any { return &c.QuorumTLS.TrustStorePasswordPath },
			"File that contains the quorum truststore password. It takes precedence over ssl.quorum.trustStore.password.").ofFile(),
	}, storeKeys("ssl.quorum.client.keyStore", "Keystore that replaces ssl.quorum.keyStore when this server connects to another.",
		func(c *Config) [4]any {
			t := &c.QuorumTLS
			return [4]any{&t.ClientKeyStore, &t.ClientKeyStoreType, &t.ClientKeyStorePassword, &t.ClientKeyStorePasswordPath}
		}), storeKeys("ssl.quorum.server.trustStore", "Truststore that replaces ssl.quorum.trustStore when another server connects to this one. "+
		"As in ZooKeeper, the admin port does not use it.",
		func(c *Config) [4]any {
			t := &c.QuorumTLS
			return [4]any{&t.ServerTrustStore, &t.ServerTrustStoreType, &t.ServerTrustStorePassword, &t.ServerTrustStorePasswordPath}
		}), []*keyRow{
		keyBool("ssl.quorum.hostnameVerification", "true", func(c *Config) any { return &c.QuorumTLS.CheckHostname },
			"When this server connects to another server, the other server's certificate must match the host in that server's server.N "+
				"line, or the address of that host. "+
				"One asterisk in a name stands for a label or a part of one. The common name counts only without DNS alternative names.").protects(),
		keyBool("ssl.quorum.clientHostnameVerification", "true", func(c *Config) any { return &c.QuorumTLS.CheckClient },
			"When another server connects to this one, its certificate must match the address that it connects from, or a host in a server.N "+
				"line. Applies only if ssl.quorum.hostnameVerification is true.").protects(),
		keyBool("ssl.quorum.allowReverseDnsLookup", "true", func(c *Config) any { return &c.QuorumTLS.NoReverseLookup },
			"During host name verification between servers, also accepts a certificate that matches the reverse DNS name of the peer's "+
				"address. "+
				"That name must resolve back to the address.").negated(),
		keyWord("ssl.quorum.clientAuth", "NEED", []string{"NEED", "WANT", "NONE"},
			func(c *Config) any { return &c.QuorumTLS.ClientAuth },
			"Whether a connecting server must present a certificate: NEED requires a valid certificate, WANT verifies a certificate if one is "+
				"presented, and NONE does not request a certificate.").secures(),
		keyWord("ssl.quorum.protocol", "TLSv1.3", []string{"TLSv1.3", "TLSv1.2", "TLS"},
			func(c *Config) any { return &c.QuorumTLS.Protocol },
			"Highest TLS version between servers. Ignored if ssl.quorum.enabledProtocols is set."),
		keyList("ssl.quorum.enabledProtocols", "", func(c *Config) any { return &c.QuorumTLS.Protocols },
			"TLS versions to enable between servers, separated by commas: TLSv1.2, TLSv1.3.").means("TLSv1.2 up to ssl.quorum.protocol"),
		keyList("ssl.quorum.ciphersuites", "", func(c *Config) any { return &c.QuorumTLS.CipherSuites },
			"Cipher suites to enable between servers, by their Java names, separated by commas. The TLS 1.3 suites cannot be enabled "+
				"individually.").means("Go's secure cipher suites"),
		keyBool("ssl.quorum.crl", "false", func(c *Config) any { return &c.QuorumTLS.CRL },
			"Rejects revoked server certificates, using the CRLs at the distribution points that the certificates name. A server is also rejected "+
				"if its CRL cannot be fetched.").protects(),
		keyBool("ssl.quorum.ocsp", "false", func(c *Config) any { return &c.QuorumTLS.OCSP },
			"Rejects revoked server certificates, using the OCSP responders that the certificates name. Falls back to CRLs if no responder "+
				"answers.").protects(),
		keyText("ssl.quorum.crl.location", "", func(c *Config) any { return &c.QuorumTLS.CRLFile },
			"CRL file, or directory of CRL files, for checking server certificates without network access. It must contain a CRL from every CA in "+
				"a server's certificate chain, up to the CA in the truststore, except for CAs that are checked through ssl.quorum.crl or "+
				"ssl.quorum.ocsp.").secures().ofFile().ours(),
		keyMeasure("ssl.quorum.handshakeDetectionTimeoutMillis", "5000", unitMillis, 1,
			func(c *Config) any { return &c.QuorumTLS.FirstByte },
			"Timeout in milliseconds for the first bytes from a connecting server when portUnification is enabled. Values above 2000 are reduced "+
				"to 2000.").raise(1, "5000"),
		keyBool("sslQuorumReloadCertFiles", "false", nil, "In ZooKeeper, reloads the quorum certificates when the files change.").
			without(alwaysDone).idleAt("*"),
		keyText("ssl.quorum.context.supplier.class", "", nil, "In ZooKeeper, the Java class that supplies the SSLContext for connections "+
			"between servers.").
			without("Troupe cannot load Java classes and reads keys only from files"),
		keyFamily("ssl.quorum.", "<name>", "Other TLS settings for connections between servers.").without("Troupe has no equivalent setting"),
	}),
}
