package config

var saslGroup = &keyGroup{
	title: "Client SASL",
	intro: "Clients can authenticate with Kerberos (GSSAPI) or with a user name and password (DIGEST-MD5, which never sends the password). " +
		"The `sasl` scheme is enabled if the JAAS file has a section for verifying clients, or if authProvider.sasl is set to " +
		"SASLAuthenticationProvider.",
	keys: []*keyRow{
		keyText("java.security.auth.login.config", "", func(c *Config) any { return &c.SASL.LoginFile },
			"Path of the JAAS configuration file. It lists users as user_<name>=\"<password>\", or names the server's Kerberos keytab. "+
				"${name} in the path or in an option is replaced by the property from -Dname=value. A section without users refuses all "+
				"SASL logins. Modules after a sufficient password module are not used for Kerberos, and an optional or sufficient "+
				"Kerberos module is skipped if it has no keytab or credentials.").secures().ofFile(),
		keyText("sasl.serverconfig", "Server", func(c *Config) any { return &c.SASL.Section }, "JAAS section used to verify clients."),
		keyText("sasl.users", "", func(c *Config) any { return &c.SASL.Users },
			"User names of SASL clients, separated by commas. Replaces the JAAS section in sasl.serverconfig.").secures().ours(),
		keyText("sasl.passwords", "", func(c *Config) any { return &c.SASL.Passwords }, "Passwords of the users in sasl.users, in the same "+
			"order.").secures().ours().hidden(),
		keyText("sasl.rootUsers", "", func(c *Config) any { return &c.SASL.RootUsers },
			"SASL users, separated by commas, to whom a new database restricts the ACLs of /, /zookeeper and /zookeeper/quota before it serves "+
				"clients. Existing, imported and restored data is not changed. Use the same value on all members.").secures().ours(),
		keyText("users.initialFile", "", func(c *Config) any { return &c.SASL.InitialUsers },
			"File with the first stored users, as `troupe init` writes it. It is used only by an ensemble that has never had stored "+
				"users.").secures().ours().ofFile(),
		keyBool("users.stored", "false", func(c *Config) any { return &c.SASL.StoredUsers },
			"Declares that the ensemble has stored users, so that SASL can be required without a JAAS file or users.initialFile. Stored "+
				"users can log in regardless of this key.").secures().ours(),
		keyBool("sessionRequireClientSASLAuth", "false", func(c *Config) any { return &c.Access.RequireClientSASL },
			"Rejects clients that have not authenticated with SASL. It overrides the enforce.auth.* settings.").protects(),
		keyBool("allowSaslFailedClients", "false", func(c *Config) any { return &c.SASL.KeepFailed },
			"Lets a client whose SASL authentication failed continue unauthenticated, unless authentication is required."),
		keyText("superUser", "", func(c *Config) any { return &c.SASL.SuperUser }, "SASL user name of a superuser, who bypasses all ACLs."),
		keyFamily("superUser.", "<name>", "SASL user names of additional superusers, one per key. The value `role:admin` stands for "+
			"every stored user with the admin role, from its next login on."),
		keyText("SASLAuthenticationProvider.superPassword", "", func(c *Config) any { return &c.SASL.SuperPassword },
			"Overrides the password of the user `super` in the JAAS file. Applies only if the file defines that user.").hidden(),
		keyText("letAnySaslUserDoX", "", func(c *Config) any { return &c.SASL.AnyUser },
			"Defines a wildcard id for ACLs. An ACL entry sasl:<id> with this id matches every client that has authenticated with SASL."),
		keyText("requireClientAuthScheme", "", nil, "In older ZooKeeper versions, rejects clients that use a different authentication scheme.").
			without("current ZooKeeper versions ignore it too; use sessionRequireClientSASLAuth=true to reject clients without SASL"),
		keyFamily("authProvider.", "<name>", "Enables an authentication scheme by its ZooKeeper class name: SASLAuthenticationProvider, "+
			"X509AuthenticationProvider or EnsembleAuthenticationProvider. The digest and ip schemes need no entry, and client TLS enables x509 "+
			"automatically."),
	},
}
