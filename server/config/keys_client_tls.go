package config

import "slices"

var clientTLSGroup = &keyGroup{
	title: "Client TLS",
	intro: "Clients can connect over TLS on a separate port or on clientPort. Connection limits count the connections on both ports together.",
	keys: slices.Concat([]*keyRow{
		keyPort("secureClientPort", "", 0, func(c *Config) any { return &c.Client.SecurePort },
			"Port for TLS client connections. 0 picks a free port. If it is set, clientPort may be omitted.").secures(),
		keyText("secureClientPortAddress", "", func(c *Config) any { return &c.Client.SecureAddress },
			"Address or host name that secureClientPort listens on. Empty or 0.0.0.0 means all interfaces.").means("all interfaces"),
		keyBool("client.portUnification", "false", func(c *Config) any { return &c.Client.PortUnification },
			"Accepts TLS as well as plaintext connections on clientPort. The protocol is detected from the first bytes of each connection.").
			secures(),
	}, tlsKeys(clientSSL, func(c *Config) *TLS { return &c.ClientTLS }), storeKeys("ssl.server.trustStore",
		"Truststore for client certificates that replaces ssl.trustStore.", func(c *Config) [4]any {
			k := &c.ClientCerts
			return [4]any{&k.TrustStore, &k.TrustStoreType, &k.TrustStorePassword, &k.TrustStorePasswordPath}
		}), []*keyRow{
		keyFamily("ssl.client.keyStore.", "<name>", "Keystore of ZooKeeper's Java client.").without("this is a client-side setting").idleAt("*"),
		keyMeasure("ssl.handshakeDetectionTimeoutMillis", "5000", unitMillis, 1, func(c *Config) any { return &c.Client.FirstByte },
			"Timeout in milliseconds for the first bytes of a new connection to a TLS-enabled client port. When it expires, the connection is "+
				"closed.").raise(1, "5000"),
		keyCount("netty.server.outstandingHandshake.limit", "1000", 0, func(c *Config) any { return &c.Client.MaxHandshakes },
			"Maximum number of TLS handshakes that are waiting for the client. At the limit, the server aborts the longest-waiting handshake "+
				"whenever a new one starts. 0 means unlimited.").below(0, "0"),
		keyBool("netty.server.earlyDropSecureConnectionHandshakes", "false", nil, "In ZooKeeper, skips TLS handshakes while the server is not "+
			"serving clients.").
			without(alwaysDone).idleAt("*"),
		keyBool("client.certReload", "true", func(c *Config) any { return &c.ClientCerts.Reload },
			"Reloads the client keystore and truststore when the files change. New connections use the new files. If a changed file is invalid, "+
				"its previous contents stay in use. "+
				"A reload or a restart ends all resumable TLS sessions. A resumed session's certificate is checked again."),
		keyBool("client.secure", "false", nil, "Enables TLS in ZooKeeper's Java client.").without("this is a client-side setting").idleAt("*"),
		keyBool("ssl.clientHostnameVerification", "false", func(c *Config) any { return &c.ClientCerts.CheckClient },
			"Requires a client's certificate to match the address that the client connects from.").protects(),
		keyBool("ssl.hostnameVerification", "true", func(c *Config) any { return &c.ClientCerts.CheckHostname },
			"Setting this to false also disables ssl.clientHostnameVerification. In a client's configuration, the same key controls host name "+
				"verification of the server's certificate.").secures(),
		keyBool("ssl.allowReverseDnsLookup", "false", func(c *Config) any { return &c.ClientCerts.ReverseLookup },
			"With ssl.clientHostnameVerification, also accepts a certificate that matches the reverse DNS name of the client's address."),
		keyBool("ssl.crl", "false", func(c *Config) any { return &c.ClientCerts.CRL },
			"Rejects revoked client certificates, using the CRLs at the distribution points that the certificates name. A client is also rejected "+
				"if its CRL cannot be fetched. A fetched CRL is used for at most 30 seconds.").protects(),
		keyBool("ssl.ocsp", "false", func(c *Config) any { return &c.ClientCerts.OCSP },
			"Rejects revoked client certificates, using the OCSP responders that the certificates name. Falls back to CRLs if no responder "+
				"answers.").protects(),
		keyText("ssl.crl.location", "", func(c *Config) any { return &c.ClientCerts.CRLFile },
			"CRL file, or directory of CRL files, for checking client certificates without network access. It must contain a CRL from every CA in "+
				"a client's certificate chain, up to the CA in the truststore, except for CAs that are checked through ssl.crl or "+
				"ssl.ocsp. The newest CRL of each CA counts. "+
				"If the dates and the numbers of two CRLs contradict each other, both apply.").secures().ofFile().ours(),
		keyText("ssl.authProvider", "x509", func(c *Config) any { return &c.ClientCerts.Provider },
			"Authentication scheme that derives a client's identity from its certificate."),
		keyText("X509AuthenticationProvider.superUser", "", func(c *Config) any { return &c.ClientCerts.SuperUser },
			"Subject of the superuser's client certificate, as whoAmI prints it, for example CN=admin,O=example."),
		keyWord("ssl.x509.clientCertIdType", "", []string{"", "SAN"}, func(c *Config) any { return &c.ClientCerts.IDType },
			"Source of a client's x509 identity. With `SAN`, the identity is a subject alternative name of the certificate, provided that exactly "+
				"one such name matches the ssl.x509.clientCertIdSan* settings. Some ZooKeeper builds have the same option. If empty, the "+
				"certificate's subject is used. "+
				"Without a subject, the identity has all alternative names except otherName, and the client also has the empty id, "+
				"which the scheme auth does not store.").
			means("empty (the certificate's subject)"),
		keyMeasure("ssl.x509.clientCertIdSanMatchType", "-1", valueUnit{}, -1, func(c *Config) any { return &c.ClientCerts.SANKind },
			"Type of the subject alternative name to use when ssl.x509.clientCertIdType is SAN: 1 (email address), 2 (DNS name), 4 (directory "+
				"name), 6 (URI), 7 (IP address) or 8 (registered ID).").
			upTo(8).means("none"),
		keyText("ssl.x509.clientCertIdSanMatchRegex", ".*", func(c *Config) any { return &c.ClientCerts.SANMatch },
			"Regular expression that selects the subject alternative name when ssl.x509.clientCertIdType is SAN. It may match any part of the "+
				"name."),
		keyText("ssl.x509.clientCertIdSanExtractRegex", ".*", func(c *Config) any { return &c.ClientCerts.SANExtract },
			"Regular expression that extracts the client's identity from the selected subject alternative name."),
		keyCount("ssl.x509.clientCertIdSanExtractMatcherGroupIndex", "0", 0, func(c *Config) any { return &c.ClientCerts.SANGroup },
			"Capture group of ssl.x509.clientCertIdSanExtractRegex that holds the client's identity. 0 means the entire match."),
		keyText("ssl.sslProvider", "JDK", nil, "In ZooKeeper, selects the TLS "+
			"implementation.").without("Troupe always uses Go's TLS library").idleAt("*"),
		keyText("ssl.context.supplier.class", "", nil, "In ZooKeeper, the Java class that supplies the SSLContext for client connections.").
			without("Troupe cannot load Java classes and reads keys only from files"),
		keyFamily("ssl.", "<name>", "Other TLS settings for client connections.").without("Troupe has no equivalent setting"),
	}),
}
