package config

import (
	"cmp"
	"crypto/tls"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/server/config/properties"
	"github.com/troupekeeper/troupe/server/config/shellenv"
)

// This file applies Java's own TLS settings. They restrict every TLS port of ZooKeeper for which it has no setting of its own.

const (
	checkRevocation = "com.sun.net.ssl.checkRevocation"
	securityFile    = "java.security.properties"
	ocspEnable      = "ocsp.enable"
)

var (
	// javaTLSProperty matches the system properties that this file handles.
	javaTLSProperty = regexp.MustCompile(`^(com\.sun\.net\.ssl\.checkRevocation|com\.sun\.security\.enableCRLDP|ocsp\.enable|` +
		`java\.security\.properties|jdk\.tls\.(namedGroups|disabledAlgorithms|server\.SignatureSchemes|` +
		`(server|client)\.(protocols|cipherSuites)))$`)
	// keySizeLimit matches a minimum key size in a list of disabled algorithms.
	keySizeLimit = regexp.MustCompile(`^(RSA|EC) +keySize *< *(\d+)$`)
	// minKeySize holds the key sizes that Troupe always requires.
	minKeySize = map[string]int{"RSA": 1024, "EC": 224}
)

// noteJavaTLS records a -D option that matches javaTLSProperty. If two variables disagree about revocation, it remains enabled.
func (l *loader) noteJavaTLS(e sourceEntry) {
	if old := l.javaTLS[e.key]; e.key == checkRevocation && strings.EqualFold(old.value, "true") && old.origin.name != e.origin.name {
		return
	}
	e.value = strings.Trim(e.value, `"`)
	l.javaTLS[e.key] = e
}

// addJavaTLS derives the TLS keys that no source has set from Java's settings.
func (l *loader) addJavaTLS() {
	derive := func(from sourceEntry, name, value string) {
		for _, prefix := range []string{clientSSL, quorumSSL, metricsSSL} {
			_, set := l.entries[prefix+name]
			if key, _ := lookupKey(prefix + name); !set && key != nil && key.bind != nil {
				l.add([]sourceEntry{{key: prefix + name, value: value, origin: from.origin}})
			}
		}
	}
	l.readSecurityFile()
	if e := l.javaTLS[checkRevocation]; strings.EqualFold(e.value, "true") {
		derive(e, "crl", "true")
	}
	// ZooKeeper uses ocsp.enable only while it checks revocation, whereas ssl.ocsp enables the check by itself.
	for _, prefix := range []string{clientSSL, quorumSSL} {
		_, set := l.entries[prefix+"ocsp"]
		if e := l.javaSecurity[ocspEnable]; !set && strings.EqualFold(e.value, "true") && isTruthy(l.entries[prefix+"crl"].value) {
			l.add([]sourceEntry{{key: prefix + "ocsp", value: "true", origin: e.origin}})
		}
	}
	// ZooKeeper takes its defaults from Java's client settings, also for the connections that it accepts.
	for _, side := range []string{"jdk.tls.server.", "jdk.tls.client."} {
		if e := l.javaTLS[side+"protocols"]; strings.Contains(e.value, "TLSv1.2") != strings.Contains(e.value, "TLSv1.3") {
			derive(e, "enabledProtocols", regexp.MustCompile(`TLSv1\.[23]`).FindString(e.value))
		}
		if e := l.javaTLS[side+"cipherSuites"]; e.value != "" {
			derive(e, "ciphersuites", e.value)
		}
	}
}

// readSecurityFile reads the security properties in the file that -Djava.security.properties names.
func (l *loader) readSecurityFile() {
	option := l.javaTLS[securityFile]
	if option.value == "" {
		return
	}
	path := shellenv.Resolve(loginFilePrefix.ReplaceAllString(option.value, ""))
	s, err := l.in.readText(path)
	if err != nil {
		option.value = err.Error()
		l.javaSecurity[securityFile] = option
		return
	}
	found, _ := properties.Parse(s)
	for _, e := range found {
		origin := option.origin
		origin.by = path
		l.javaSecurity[e.Key] = sourceEntry{key: e.Key, value: strings.TrimSpace(e.Value), origin: origin}
	}
}

// validateJavaTLS prevents the start if a TLS port would permit something that Java's settings forbid.
func (l *loader) validateJavaTLS() {
	c := l.cfg
	ports := map[string]TLS{}
	if c.UsesClientTLS() {
		ports[clientSSL] = c.ClientTLS
	}
	if c.QuorumTLS.KeyStore != "" { // the admin port uses these settings too
		ports[quorumSSL] = c.QuorumTLS.shared()
	}
	if c.MetricsTLS.KeyStore != "" {
		ports[metricsSSL] = c.MetricsTLS
	}
	if len(ports) == 0 {
		return
	}
	for _, name := range []string{ocspEnable, "jdk.tls.disabledAlgorithms"} {
		if e, ok := l.javaTLS[name]; ok {
			l.warn(e.origin, name, "ignored, as in Java, which does not read it from a -D option; use the ssl.* keys instead")
		}
	}
	if e, ok := l.javaSecurity[securityFile]; ok {
		l.lostRestriction(e, "cannot read the file, which might restrict TLS ("+e.value+"); correct or remove the option")
	}
	for _, name := range []string{"jdk.tls.namedGroups", "jdk.tls.server.SignatureSchemes"} {
		if e := l.javaTLS[name]; e.value != "" {
			l.lostRestriction(e, "Troupe cannot apply this restriction and uses Go's secure defaults; remove the option")
		}
	}
	for _, name := range []string{"jdk.tls.disabledAlgorithms", "jdk.certpath.disabledAlgorithms"} {
		for item := range strings.SplitSeq(l.javaSecurity[name].value, ",") {
			l.checkDisabled(l.javaSecurity[name], strings.TrimSpace(item), ports)
		}
	}
}

// checkDisabled checks one item of a list of disabled algorithms against the settings of the ports, which are keyed by their prefix.
func (l *loader) checkDisabled(list sourceEntry, item string, ports map[string]TLS) {
	if m := keySizeLimit.FindStringSubmatch(item); m != nil {
		if bits, _ := strconv.Atoi(m[2]); bits > minKeySize[m[1]] {
			l.lostRestriction(list, "Troupe cannot enforce "+item+"; remove this item")
		}
		return
	}
	if item == "" || !strings.HasPrefix(list.key, "jdk.tls.") {
		return
	}
	// An item is a suite, a pattern for suites, or one of the parts of a suite's name.
	disabled := regexp.MustCompile(`(^|_)` + strings.ReplaceAll(regexp.QuoteMeta(strings.ToValidUTF8(item, "")), `\*`, ".*") + `(_|$)`)
	for _, prefix := range slices.Sorted(maps.Keys(ports)) {
		port := ports[prefix]
		o, _, err := port.Options()
		if err != nil {
			continue // reported with the port's own keys
		}
		if version := tlsVersions[item]; version >= o.MinVersion && version <= cmp.Or(o.MaxVersion, tls.VersionTLS13) && version != 0 {
			l.lostRestriction(list, item+" is disabled for Java, but enabled here; set "+prefix+"enabledProtocols without it")
		}
		for _, suite := range slices.Concat(tls.CipherSuites(), tls.InsecureCipherSuites()) {
			enabled := slices.Contains(o.CipherSuites, suite.ID) || len(o.CipherSuites) == 0 && !suite.Insecure
			usable := slices.ContainsFunc(suite.SupportedVersions, func(v uint16) bool { return v >= o.MinVersion && v <= o.MaxVersion })
			if enabled && usable && disabled.MatchString(suite.Name) {
				l.lostRestriction(list, item+" is disabled for Java, but "+suite.Name+" is enabled here; set "+prefix+"ciphersuites without it")
				break
			}
		}
	}
}

func (l *loader) lostRestriction(e sourceEntry, text string) {
	if !l.cfg.strictScripts {
		l.warn(e.origin, e.key, text)
		return
	}
	l.problems = append(l.problems, Problem{Source: e.origin.String(),
		Text: e.key + ": " + text + ", or set startScripts.strict=false to start without the restriction"})
}
