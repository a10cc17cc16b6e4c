package config

var adminGroup = &keyGroup{
	title: "Admin server and metrics",
	intro: "The HTTP admin server, four-letter words and Prometheus metrics.",
	keys: []*keyRow{
		keyBool("admin.enableServer", "true", func(c *Config) any { return &c.Admin.Enabled },
			"Enables the HTTP admin server.").env("ADMINSERVER_ENABLED").turnedBy(onlyFalse),
		keyBool("admin.onClientPort", "true", func(c *Config) any { return &c.Admin.OnClientPort },
			"Accepts operator commands on the client ports, with their TLS and users, even if the HTTP admin server is disabled. A caller "+
				"without a role sees only the health summary and the members."),
		keyPort("admin.serverPort", "8080", 0, func(c *Config) any { return &c.Admin.Port },
			"Port of the admin server. 0 picks a free port."),
		keyText("admin.serverAddress", "127.0.0.1", func(c *Config) any { return &c.Admin.Address },
			"Address that the admin server listens on. 0.0.0.0 (ZooKeeper's default) makes it reachable from the network."),
		keyList("admin.allowedHosts", "", func(c *Config) any { return &c.Admin.AllowedHosts },
			"Additional host names to accept in the HTTP Host header, separated by commas, for example the name of a proxy. By default, HTTP "+
				"ports that listen on loopback accept only localhost, and a console without authentication accepts only IP addresses, localhost and "+
				"the machine's own name. The same names are required for local access without a login. The value * accepts any name, which allows "+
				"malicious web pages to read the responses through DNS rebinding.").ours(),
		keyBool("IPAuthenticationProvider.usexforwardedfor", "false", func(c *Config) any { return &c.AdminAccess.ForwardedFor },
			"Uses the last address in the X-Forwarded-For header as the client address of HTTP requests. Enable it only if all requests pass "+
				"through a proxy that sets this header."),
		keyBool("admin.auth", "false", func(c *Config) any { return &c.AdminAccess.Required },
			"Requires a user name and password, or a client certificate, for all HTTP requests except health probes. The superuser has full "+
				"access, and other users get their roles from admin.viewers, admin.operators and admin.admins.").ours().protects().
			means("true if any role is assigned"),
		keyList("admin.viewers", "", func(c *Config) any { return &c.AdminAccess.Viewers },
			"Identities with the viewer role, which can read metrics and run read-only admin commands. Entries are written as in an ACL and "+
				"separated by commas, for example sasl:ann, digest:ann:<base64 hash>, ip:10.0.0.0/8, x509:CN=ann or world:anyone. The entry "+
				"world:anyone does not cover remote callers on the client port.").secures().ours().hidden(),
		keyList("admin.operators", "", func(c *Config) any { return &c.AdminAccess.Operators },
			"Identities with the operator role, in the format of admin.viewers. Operators have the viewer's rights and can also reset statistics, "+
				"transfer leadership, restart and remove members, and close sessions.").secures().ours().hidden(),
		keyList("admin.admins", "", func(c *Config) any { return &c.AdminAccess.Admins },
			"Identities with the admin role, in the format of admin.viewers. Admins have the operator's rights and can also read all data "+
				"(through the change feed and snapshots), restore backups and recover from the loss of a quorum.").secures().ours().hidden(),
		keyText("admin.commandURL", "/commands", func(c *Config) any { return &c.Admin.CommandURL },
			"URL path under which the admin commands are served."),
		keyMeasure("admin.idleTimeout", "30000", unitMillis, 1, func(c *Config) any { return &c.Admin.IdleTimeout },
			"Time in milliseconds after which an idle HTTP connection is closed.").below(1, "2147483647"),
		keyBool("admin.enableMetrics", "true", func(c *Config) any { return &c.Admin.Metrics },
			"Serves Prometheus metrics at /metrics on the admin port.").ours(),
		keyList("4lw.commands.whitelist", "srvr", func(c *Config) any { return &c.Admin.FourLetterWhitelist },
			"Four-letter words that the server answers in addition to srvr, separated by commas. The value * enables all of them. Setting "+
				"readonlymode.enabled also enables isro."),
		keyText("metricsProvider.className", "", func(c *Config) any { return &c.Metrics.ClassName },
			"Set to prometheus, or to the class name of ZooKeeper's PrometheusMetricsProvider, to serve /metrics on a separate metrics port. If "+
				"empty, no metrics port is opened."),
		keyText("metricsProvider.httpHost", "0.0.0.0", func(c *Config) any { return &c.Metrics.Host },
			"Address that the metrics port listens on (see metricsProvider.className)."),
		keyPort("metricsProvider.httpPort", "7000", 0, func(c *Config) any { return &c.Metrics.Port },
			"Metrics port for plain HTTP (see metricsProvider.className). 0 picks a free port."),
		keyBool("metricsProvider.exportJvmInfo", "true", func(c *Config) any { return &c.Metrics.JVM },
			"Also exports memory, thread and garbage collection metrics under jvm_* names, so that existing ZooKeeper dashboards work."),
	},
}

var actorsGroup = &keyGroup{
	title: "Actors",
	keys: []*keyRow{
		keyWord("actors.encoding", "none", []string{"none", "msgpack"}, func(c *Config) any { return &c.Actors.Encoding },
			"Form of the messages in the mailboxes of built-in actors. `none` passes Go values, which is faster. `msgpack` encodes each message, "+
				"and passes sockets, functions, shared reply buffers and other live objects as handles. Members may differ.").ours(),
	},
}

var loggingGroup = &keyGroup{
	title: "Logging",
	keys: []*keyRow{
		keyWord("log.level", "info", []string{"trace", "debug", "info", "warn", "error"},
			func(c *Config) any { return &c.Logging.Level }, "Minimum severity of the messages that are logged.").ours(),
		keyWord("log.format", "auto", []string{"auto", "console", "json"},
			func(c *Config) any { return &c.Logging.Format },
			"Log format: `console` is human-readable text, `json` is one JSON object per line, and `auto` selects `console` on a terminal and "+
				"`json` otherwise.").ours(),
		keyText("log.file", "", func(c *Config) any { return &c.Logging.File },
			"File to append log messages to. If empty, the server logs to standard error.").ours().ofFile(),
	},
}
