package config

import (
	"net/netip"
	"strings"
)

// quorumRequiresCerts reports whether other servers must present certificates.
func quorumRequiresCerts(c *Config) bool {
	return c.Ensemble.Distributed() && c.QuorumTLS.Enabled && !c.QuorumTLS.AcceptPlain && c.QuorumTLS.ClientAuth == "NEED"
}

// validateEncoding rejects a UTF-16 file that enables a security feature. ZooKeeper, other tools and earlier Troupe versions find no
// keys in such a file, so a rollback to them would silently disable the feature.
func (l *loader) validateEncoding() {
	if !l.utf16 {
		return
	}
	for _, name := range l.sortedNames() {
		entry, key := l.entries[name], l.keys[name]
		if key.guard && entry.origin.kind == originFile && key.asks(entry.value) {
			l.problem(entry, "security settings are not allowed in a UTF-16 file, because other programs cannot read it and would run "+
				"unprotected: save the file as UTF-8")
		}
	}
}

// IsLoopback reports whether host is a loopback address or a localhost name, which other machines cannot reach.
func IsLoopback(host string) bool {
	host = strings.ToLower(strings.TrimSuffix(strings.TrimPrefix(host, "["), "]"))
	if ip, err := netip.ParseAddr(host); err == nil {
		return ip.Unmap().IsLoopback()
	}
	return host == "localhost" || strings.HasSuffix(host, ".localhost")
}
