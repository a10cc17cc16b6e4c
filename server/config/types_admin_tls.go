package config

import (
	"fmt"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig"
)

// AdminTLS configures TLS on the HTTP ports. The admin port uses the keystore and truststore of QuorumTLS, and the metrics port uses
// those of MetricsTLS.
type AdminTLS struct {
	Accept     bool // the admin port accepts TLS as well as plaintext
	Force      bool // the admin port accepts only TLS
	NeedClient bool // the admin port requires a valid client certificate

	MetricsPort       int  // HTTPS port of the metrics provider; -1 means none
	MetricsNeedClient bool // the metrics port requires a client certificate
	MetricsWantClient bool // the metrics port requests an optional client certificate
}

// Used reports whether the admin port accepts TLS.
func (t AdminTLS) Used() bool { return t.Accept || t.Force }

// Scheme returns the URL scheme of the admin port.
func (t AdminTLS) Scheme() string {
	if t.Force {
		return "https"
	}
	return "http"
}

// MetricsPlain reports whether the metrics provider has a plain HTTP port. As in ZooKeeper, setting only the HTTPS port disables the
// HTTP port.
func (c *Config) MetricsPlain() bool {
	return c.AdminTLS.MetricsPort == noPort || c.IsSet("metricsProvider.httpPort")
}

// MetricsShare reports whether the metrics provider serves HTTP and HTTPS on the same port.
func (c *Config) MetricsShare() bool {
	return c.MetricsPlain() && c.Metrics.Port == c.AdminTLS.MetricsPort && c.Metrics.Port != 0
}

const metricsSSL = "metricsProvider.ssl."

// AdminTLSSource loads the keystore and truststore for the admin port, which are the quorum TLS files. The reloaded callback is called
// when the files are reloaded. An error names the key, the file and the remedy.
func (c *Config) AdminTLSSource(reloaded func(error)) (*tlsconfig.Source, error) {
	q, a := c.QuorumTLS, c.AdminAccess
	t := q.shared()
	named := slices.ContainsFunc(slices.Concat(a.Viewers, a.Operators, a.Admins), func(id string) bool {
		return strings.HasPrefix(id, "x509:")
	})
	switch {
	case c.AdminTLS.NeedClient || named && t.TrustStore == "": // serverSource reports the missing truststore
		t.ClientAuth = "NEED"
	case named || c.ClientCerts.SuperUser != "" || c.hasProvider(x509Provider):
		t.ClientAuth = "WANT"
	default:
		t.ClientAuth = "NONE"
	}
	return c.serverSource(&t, quorumSSL, tlsconfig.Options{CRL: q.CRL, OCSP: q.OCSP, CRLFile: q.CRLFile, Reloaded: reloaded})
}

// MetricsTLSSource is like AdminTLSSource for the metrics port.
func (c *Config) MetricsTLSSource(reloaded func(error)) (*tlsconfig.Source, error) {
	return c.serverSource(&c.MetricsTLS, metricsSSL, tlsconfig.Options{Reloaded: reloaded})
}

// serverSource loads the files of t. The argument more supplies the options that t lacks.
func (c *Config) serverSource(t *TLS, prefix string, more tlsconfig.Options) (*tlsconfig.Source, error) {
	o, key, err := t.Options()
	if err != nil {
		return nil, c.Unusable(prefix+key, err)
	}
	o.CRL, o.OCSP, o.CRLFile, o.Reload, o.Reloaded = more.CRL, more.OCSP, more.CRLFile, true, more.Reloaded
	s, err := tlsconfig.New(o)
	if err != nil {
		key, remedy := storeKey(err)
		return nil, c.Unusable(prefix+key, fmt.Errorf("%w%s", err, remedy))
	}
	return s, nil
}

// resolveAdminTLS converts ZooKeeper's two client authentication booleans for the metrics port into a ClientAuth mode.
func (c *Config) resolveAdminTLS() {
	switch t := c.AdminTLS; {
	case t.MetricsNeedClient:
		c.MetricsTLS.ClientAuth = "NEED"
	case t.MetricsWantClient:
		c.MetricsTLS.ClientAuth = "WANT"
	default:
		c.MetricsTLS.ClientAuth = "NONE"
	}
}

// validateAdminTLS rejects a configuration that requests TLS or client certificates but would leave a port unprotected. If the port
// listens only on loopback, or plaintext is allowed anyway, it only warns and the port runs without TLS.
func (l *loader) validateAdminTLS() {
	c, t := l.cfg, &l.cfg.AdminTLS
	reached := func(host string) bool { return !IsLoopback(host) }
	const needed = "keyStore.location must also be set: a keystore with this server's certificate and private key"
	if c.Admin.Enabled && (!t.Used() || c.QuorumTLS.KeyStore == "") {
		text := quorumSSL + needed
		if !t.Used() {
			text = "client certificates require TLS: set admin.forceHttps=true"
		}
		l.reportUnsatisfied("admin.portUnification", t.Accept, false, text)
		l.reportUnsatisfied("admin.forceHttps", t.Force, reached(c.Admin.Address), text)
		l.reportUnsatisfied("admin.needClientAuth", t.NeedClient, reached(c.Admin.Address), text)
		t.Accept, t.Force, t.NeedClient = false, false, false
	}
	if c.Metrics.Enabled && t.MetricsPort != noPort && c.MetricsTLS.KeyStore == "" {
		l.reportUnsatisfied("metricsProvider.httpsPort", true, reached(c.Metrics.Host) && !c.IsSet("metricsProvider.httpPort"), metricsSSL+needed)
		t.MetricsPort = noPort
	}
}

// reportUnsatisfied reports a key that requests a protection that cannot be provided. That is an error if a port would be left
// unprotected, and a warning otherwise.
func (l *loader) reportUnsatisfied(key string, asks, open bool, text string) {
	switch {
	case asks && open:
		l.fail(key, text)
	case asks:
		l.warnIf(key, func(string) string { return "has no effect: " + text })
	}
}
