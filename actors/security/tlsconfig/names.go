package tlsconfig

import (
	"crypto/tls"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// This file translates the Java names that ZooKeeper's configuration uses for TLS versions and cipher suites.

// javaVersions lists all protocol versions that Java knows. Like Java, this package disables the old versions regardless of the
// configuration.
var javaVersions = map[string]uint16{
	"TLSv1.3": tls.VersionTLS13, "TLSv1.2": tls.VersionTLS12, "TLSv1.1": 0, "TLSv1": 0, "SSLv3": 0, "SSLv2Hello": 0,
}

// Versions returns the lowest and highest TLS version that ssl.protocol and ssl.enabledProtocols select. If ssl.enabledProtocols is not
// empty, it takes precedence. Otherwise the range is from TLSv1.2 to ssl.protocol, where "" and "TLS" mean the highest supported
// version.
func Versions(protocol string, enabled []string) (oldest, newest uint16, err error) {
	if len(enabled) == 0 {
		if protocol == "" || protocol == "TLS" {
			return tls.VersionTLS12, tls.VersionTLS13, nil
		}
		newest := javaVersions[protocol]
		if newest == 0 {
			return 0, 0, fmt.Errorf("unsupported TLS version %q; allowed: TLSv1.2, TLSv1.3", protocol)
		}
		return tls.VersionTLS12, newest, nil
	}
	for _, name := range enabled {
		version, known := javaVersions[strings.TrimSpace(name)]
		switch {
		case !known:
			return 0, 0, fmt.Errorf("unknown TLS version %q; allowed: TLSv1.2, TLSv1.3", name)
		case version == 0:
			continue
		case oldest == 0:
			oldest, newest = version, version
		}
		oldest, newest = min(oldest, version), max(newest, version)
	}
	if oldest == 0 {
		return 0, 0, fmt.Errorf("insecure and unsupported TLS version %s; allowed: TLSv1.2, TLSv1.3", strings.Join(enabled, ", "))
	}
	return oldest, newest, nil
}

// brokenCiphers matches the suites that Java disables regardless of the configuration.
var brokenCiphers = regexp.MustCompile(`_(3DES|RC4|NULL|anon|EXPORT)_`)

// javaSuite matches the names of suites that Java knows, including suites that Go does not implement. A configured list may contain
// such suites in addition to supported ones.
var javaSuite = regexp.MustCompile(`^(TLS|SSL)_(DHE?|ECDHE?|RSA|KRB5|PSK)(_(RSA|DSS|ECDSA|anon|EXPORT))*_WITH_` +
	`(AES_(128|256)_(CBC|GCM|CCM)|CHACHA20_POLY1305|3DES_EDE_CBC|DES40?_CBC|RC4_(40|128)|NULL)_(SHA|SHA256|SHA384|MD5)$` +
	`|^TLS_EMPTY_RENEGOTIATION_INFO_SCSV$`)

// CipherSuites returns the IDs of the suites in ssl.ciphersuites, given by their Java or Go names. Insecure suites and suites that only
// Java implements are skipped, provided that at least one suite remains.
func CipherSuites(names []string) ([]uint16, error) {
	known := map[string]uint16{}
	var allowed []string
	for _, s := range slices.Concat(tls.CipherSuites(), tls.InsecureCipherSuites()) {
		if !brokenCiphers.MatchString(s.Name) {
			known[s.Name] = s.ID
			allowed = append(allowed, s.Name)
		}
	}
	var ids []uint16
	for _, name := range names {
		name = strings.TrimSpace(name)
		if id := known[name]; id != 0 {
			ids = append(ids, id)
		} else if !javaSuite.MatchString(name) {
			return nil, fmt.Errorf("unknown cipher suite %q; allowed: %s", name, strings.Join(allowed, ", "))
		}
	}
	if len(ids) == 0 && len(names) > 0 {
		return nil, fmt.Errorf("%s: none of these cipher suites is supported; allowed: "+
			"%s", strings.Join(names, ", "), strings.Join(allowed, ", "))
	}
	return ids, nil
}

// isSuite13 reports whether id is a TLS 1.3 suite. Older TLS versions cannot use those suites.
func isSuite13(id uint16) bool {
	return id == tls.TLS_AES_128_GCM_SHA256 || id == tls.TLS_AES_256_GCM_SHA384 || id == tls.TLS_CHACHA20_POLY1305_SHA256
}

// fitVersions disables the TLS versions for which no suite is enabled, as Java does. In Go, the TLS 1.3 suites can only be enabled or
// disabled together.
func fitVersions(oldest, newest uint16, suites []uint16) (uint16, uint16, error) {
	if oldest == 0 {
		oldest = tls.VersionTLS12
	}
	if newest == 0 {
		newest = tls.VersionTLS13
	}
	if len(suites) > 0 && !slices.ContainsFunc(suites, isSuite13) {
		newest = min(newest, tls.VersionTLS12)
	}
	if len(suites) > 0 && !slices.ContainsFunc(suites, func(id uint16) bool { return !isSuite13(id) }) {
		oldest = max(oldest, tls.VersionTLS13)
	}
	if oldest > newest {
		return 0, 0, errors.New("none of the configured cipher suites works with the configured TLS versions")
	}
	return oldest, newest, nil
}

// ClientAuth parses ssl.clientAuth: need (the default), want or none, case-insensitively.
func ClientAuth(word string) (tls.ClientAuthType, error) {
	switch strings.ToLower(word) {
	case "", "need":
		return tls.RequireAndVerifyClientCert, nil
	case "want":
		return tls.VerifyClientCertIfGiven, nil
	case "none":
		return tls.NoClientCert, nil
	}
	return 0, fmt.Errorf("unknown client authentication mode %q; allowed: need, want, none", word)
}
