package config

var kerberosGroup = &keyGroup{
	title: "Kerberos",
	intro: "The Kerberos configuration, and the mapping from principals to ACL identities. By default, the principal alice/host@REALM has " +
		"the identity sasl:alice/host@REALM.",
	keys: []*keyRow{
		keyText("java.security.krb5.conf", "", func(c *Config) any { return &c.Kerberos.ConfFile },
			"Path of the Kerberos configuration file (krb5.conf). If empty, the files in the KRB5_CONFIG environment variable are used, or else "+
				"/etc/krb5.conf. "+
				"The syntax is that of MIT Kerberos or Java, with include and includedir. An unreadable included file is an error, "+
				"because it may contain restrictions.").ofFile(),
		keyText("java.security.krb5.realm", "", func(c *Config) any { return &c.Kerberos.Realm },
			"Default Kerberos realm. It overrides default_realm in krb5.conf."),
		keyText("java.security.krb5.kdc", "", func(c *Config) any { return &c.Kerberos.KDC },
			"KDC hosts for the realm in java.security.krb5.realm, separated by colons."),
		keyText("sun.security.krb5.principal", "", func(c *Config) any { return &c.Kerberos.Principal },
			"Kerberos principal of this server. It overrides the principal in every section of the JAAS file."),
		keyBool("requireKerberosConfig", "false", func(c *Config) any { return &c.Kerberos.Required },
			"Prevents startup if SASL is enabled and the Kerberos configuration has no default realm."),
		keyBool("kerberos.removeHostFromPrincipal", "false", func(c *Config) any { return &c.Kerberos.RemoveHost },
			"Removes the host from a principal to form the user name: alice/host@REALM becomes alice@REALM."),
		keyBool("kerberos.removeRealmFromPrincipal", "false", func(c *Config) any { return &c.Kerberos.RemoveRealm },
			"Removes the realm from a principal to form the user name: alice/host@REALM becomes alice/host."),
		keyText("security.auth_to_local", "DEFAULT", func(c *Config) any { return &c.Kerberos.Rules },
			"Hadoop-style auth_to_local rules that map a principal to the first component of the user name, for example "+
				"RULE:[2:$1@$0](nn@.*)s/.*/hdfs/ DEFAULT."),
		keyBool("kerberos.canonicalizeHostNames", "false", func(c *Config) any { return &c.Kerberos.CanonicalDNS },
			"Uses the canonical DNS name of a member's address, instead of its configured host name, in the member's Kerberos principal."),
		keyMeasure("kerberos.minReLoginTimeMs", "60000", unitMillis, 0, nil, "In ZooKeeper, the minimum time between two Kerberos logins of "+
			"the server.").
			without(noRelogin).idleAt("*"),
		keyText("kinit", "/usr/bin/kinit", nil, "In ZooKeeper, the path of the kinit program that renews the server's "+
			"tickets.").without(noRelogin).idleAt("*"),
		keyText("jaasLoginRenew", "", nil, "In ZooKeeper, the interval between Kerberos logins of the server.").without(noRelogin).idleAt("*"),
	},
}

const noRelogin = "Troupe logs in whenever it needs a ticket and never runs kinit"
