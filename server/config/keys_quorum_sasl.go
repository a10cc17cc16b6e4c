package config

var quorumSASLGroup = &keyGroup{
	title: "Quorum SASL (between servers)",
	intro: "Servers can authenticate each other with Kerberos or a shared secret, with or without TLS. To enable SASL on a running " +
		"ensemble, use three rolling restarts: first set quorum.auth.enableSasl, then add quorum.auth.learnerRequireSasl, then add " +
		"quorum.auth.serverRequireSasl.",
	keys: []*keyRow{
		keyBool("quorum.auth.enableSasl", "false", func(c *Config) any { return &c.QuorumSASL.Enabled },
			"Enables SASL authentication between servers. The credentials of connecting servers are verified against the JAAS file in "+
				"java.security.auth.login.config.").secures(),
		keyBool("quorum.auth.learnerRequireSasl", "false", func(c *Config) any { return &c.QuorumSASL.LearnerRequired },
			"Makes this server authenticate when it connects to other servers, and reject servers that do not support authentication.").protects(),
		keyBool("quorum.auth.serverRequireSasl", "false", func(c *Config) any { return &c.QuorumSASL.ServerRequired },
			"Rejects connections from servers that do not authenticate.").protects(),
		keyText("quorum.auth.server.saslLoginContext", "QuorumServer", func(c *Config) any { return &c.QuorumSASL.ServerSection },
			"JAAS section used to verify other servers that connect to this one.").also("quorum.auth.server.loginContext"),
		keyText("quorum.auth.learner.saslLoginContext", "QuorumLearner", func(c *Config) any { return &c.QuorumSASL.LearnerSection },
			"JAAS section with the credentials that this server presents to other servers.").also("quorum.auth.learner.loginContext"),
		keyText("quorum.auth.server.users", "", func(c *Config) any { return &c.QuorumSASL.Users },
			"User names that other servers may authenticate as, separated by commas. Replaces the JAAS section in "+
				"quorum.auth.server.saslLoginContext.").ours(),
		keyText("quorum.auth.server.passwords", "", func(c *Config) any { return &c.QuorumSASL.Passwords },
			"Passwords of the users in quorum.auth.server.users, in the same order.").ours().hidden(),
		keyText("quorum.auth.learner.user", "", func(c *Config) any { return &c.QuorumSASL.User },
			"User name that this server presents to other servers. Replaces the JAAS section in quorum.auth.learner.saslLoginContext.").ours(),
		keyText("quorum.auth.learner.password", "", func(c *Config) any { return &c.QuorumSASL.Password }, "Password of the user in "+
			"quorum.auth.learner.user.").ours().hidden(),
		keyText("quorum.auth.kerberos.servicePrincipal", "zkquorum/localhost", func(c *Config) any { return &c.QuorumSASL.Principal },
			"Kerberos service principal of the servers. _HOST is replaced by each server's host name, as in zkquorum/_HOST."),
	},
}
