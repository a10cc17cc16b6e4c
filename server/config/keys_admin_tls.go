package config

import (
	"slices"
	"strings"
)

var adminTLSGroup = &keyGroup{
	title: "Admin server and metrics: TLS",
	intro: "HTTPS for the admin port and the metrics port. The admin port uses the keystore and truststore of ssl.quorum.*. Changed files " +
		"are reloaded automatically.",
	keys: slices.Concat([]*keyRow{
		keyBool("admin.portUnification", "false", func(c *Config) any { return &c.AdminTLS.Accept },
			"Accepts HTTPS as well as plain HTTP on the admin port. The protocol is detected from the first bytes of each connection.").secures(),
		keyBool("admin.forceHttps", "false", func(c *Config) any { return &c.AdminTLS.Force },
			"Accepts only HTTPS on the admin port.").protects(),
		keyBool("admin.needClientAuth", "false", func(c *Config) any { return &c.AdminTLS.NeedClient },
			"Requires clients of the admin port to present a certificate issued by a CA in ssl.quorum.trustStore.location.").protects(),
		keyPort("metricsProvider.httpsPort", "", 0, func(c *Config) any { return &c.AdminTLS.MetricsPort },
			"Metrics port for HTTPS. When it is set, the plain HTTP port is opened only if metricsProvider.httpPort is set explicitly. HTTP and "+
				"HTTPS may use the same port.").secures(),
		keyBool("metricsProvider.ssl.need.client.auth", "true", func(c *Config) any { return &c.AdminTLS.MetricsNeedClient },
			"Requires clients of the HTTPS metrics port to present a certificate issued by a CA in "+
				"metricsProvider.ssl.trustStore.location.").protects(),
		keyBool("metricsProvider.ssl.want.client.auth", "true", func(c *Config) any { return &c.AdminTLS.MetricsWantClient },
			"Makes client certificates optional on the HTTPS metrics port, but verifies any that is presented. Applies only if "+
				"metricsProvider.ssl.need.client.auth is false."),
	}, slices.DeleteFunc(tlsKeys(metricsSSL, func(c *Config) *TLS { return &c.MetricsTLS }), func(k *keyRow) bool {
		return strings.HasSuffix(k.name, ".clientAuth") // replaced by the two boolean keys above
	}), []*keyRow{keyFamily(metricsSSL, "<name>", "Other TLS settings for the metrics port.").without("Troupe has no equivalent setting")}),
}
