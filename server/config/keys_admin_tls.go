package config

import (
	"slices"
	"strings"
)

var adminTLSGroup = &keyGroup{
	title: "Administration: TLS",
	intro: "HTTP ports, encrypted. The admin port has the certificate and the authorities of ssl.quorum.*; changed files are taken up by " +
		"themselves.",
	keys: slices.Concat([]*keyRow{
		keyBool("admin.portUnification", "false", func(c *Config) any { return &c.AdminTLS.Accept },
			"The admin port speaks HTTPS, too. What is sent first tells."),
		keyBool("admin.forceHttps", "false", func(c *Config) any { return &c.AdminTLS.Force },
			"The admin port speaks HTTPS and nothing else.").protects(),
		keyBool("admin.needClientAuth", "false", func(c *Config) any { return &c.AdminTLS.NeedClient },
			"Who asks there needs a certificate from an authority in ssl.quorum.trustStore.location.").protects(),
		keyPort("metricsProvider.httpsPort", "", 0, func(c *Config) any { return &c.AdminTLS.MetricsPort },
			"Port for metrics over HTTPS. metricsProvider.httpPort counts then only if it is set; both may be the same port."),
		keyBool("metricsProvider.ssl.need.client.auth", "true", func(c *Config) any { return &c.AdminTLS.MetricsNeedClient },
			"Who reads metrics there needs a certificate from an authority in metricsProvider.ssl.trustStore.location.").protects(),
		keyBool("metricsProvider.ssl.want.client.auth", "true", func(c *Config) any { return &c.AdminTLS.MetricsWantClient },
			"Without that: a certificate that is shown must be a good one."),
	}, slices.DeleteFunc(tlsKeys(metricsSSL, func(c *Config) *TLS { return &c.MetricsTLS }), func(k *keyRow) bool {
		return strings.HasSuffix(k.name, ".clientAuth") // replaced by the two boolean keys above
	}), []*keyRow{keyFamily(metricsSSL, "<name>", "Other rules of TLS there.").without("there is nothing like it here")}),
}
