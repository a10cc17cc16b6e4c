package provision

import (
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// listenKeys are the addresses on which a member listens, each with the key that opens its port.
var listenKeys = [][2]string{
	{"secureClientPortAddress", "secureClientPort"}, {"clientPortAddress", "clientPort"}, {"admin.serverAddress", "admin.serverPort"},
	{"metricsProvider.httpHost", "metricsProvider.className"},
}

var (
	// ownKey matches the keys that a new host never inherits, because they describe one member.
	ownKey = regexp.MustCompile(`^(quorumListenOnAllIPs|peerType|myid|followZookeeperId|keeper\.availabilityZone)$`)
	// inputKey matches the keys that name a file which the server reads.
	inputKey = regexp.MustCompile(`(\.location|File|\.passwordPath|\.login\.config|\.krb5\.conf)$`)
)

// inherit returns the configuration of a new host, with the settings of the existing hosts and its own addresses. The caller sets join.
func (b *batch) inherit(h host, s *settings, existing []*hostConfig) *hostConfig {
	first := existing[0]
	c := &hostConfig{h, first.mode, strings.Replace(first.text, "# Member "+string(first.host)+",", "# Member "+string(h)+",", 1)}
	var keys []string
	for _, other := range existing {
		c.mode &= other.mode // the file may get that host's secrets
		for _, e := range other.entries() {
			keys = append(keys, e.Key)
		}
	}
	slices.Sort(keys)
	for _, key := range slices.Compact(keys) {
		switch {
		case key == "join" || key == "join.address": // they are replaced in their lines
		case ownKey.MatchString(key):
			c.set(key, "")
		case !slices.ContainsFunc(listenKeys, func(k [2]string) bool { return k[0] == key }):
			c.set(key, b.prevailing(key, h, existing, func(other *hostConfig) string { return other.valueFor(h, key, existing) }))
		}
	}
	for _, k := range listenKeys {
		if c.get(k[1]) != "" || c.get(k[0]) != "" {
			c.set(k[0], b.prevailing(k[0], h, existing, func(other *hostConfig) string { return b.listenAddress(h, k[0], other) }))
		}
	}
	c.set("join.address", fmt.Sprintf("%s:%d:%d", h.Bracketed(), s.QuorumPort, s.ElectionPort))
	if h.ListenAddress() == "" {
		c.set("quorumListenOnAllIPs", "true")
	}
	if key := "keeper.availabilityZone"; first.get(key) != "" {
		b.warn("%s has no %s, because it is specific to a host: add it", b.configPath(h), key)
	}
	return c
}

func (b *batch) configPath(h host) string { return filepath.Join(b.dir, string(h), configFile) }

// prevailing returns the value that most of the existing hosts have, and warns if they differ. In a tie, a key that is set wins. The
// warning has no values, because they may be secret.
func (b *batch) prevailing(key string, h host, existing []*hostConfig, value func(*hostConfig) string) (best string) {
	holders := map[string][]host{}
	for _, c := range existing {
		v := value(c)
		holders[v] = append(holders[v], c.host)
		if lead := len(holders[v]) - len(holders[best]); lead > 0 || (lead == 0 && best == "") {
			best = v
		}
	}
	if len(holders) > 1 {
		b.warn("the hosts differ in %s: %s has it as %v do; check that file", key, b.configPath(h), holders[best])
	}
	return best
}

// valueFor returns the value of a key as it applies to another host. A value that contains the name of its own host, as in
// dataLogDir=/logs/zk1, gets the name of the new one, unless another existing host has the same value.
func (c *hostConfig) valueFor(h host, key string, existing []*hostConfig) string {
	value := c.get(key)
	if len(existing) == 1 || slices.ContainsFunc(existing, func(other *hostConfig) bool { return other != c && other.get(key) == value }) {
		return value
	}
	name := regexp.MustCompile(`(^|[^A-Za-z0-9])` + regexp.QuoteMeta(string(c.host)) + `($|[^A-Za-z0-9])`)
	return name.ReplaceAllString(value, "${1}"+string(h)+"${2}")
}

// listenAddress returns the address on which a new host listens if it follows the example of another host. An edited address is kept if
// it has the same meaning on every machine.
func (b *batch) listenAddress(h host, key string, other *hostConfig) string {
	generated := host.ListenAddress
	if key == "admin.serverAddress" {
		generated = host.AdminAddress
	}
	value := other.get(key)
	ip, _ := netip.ParseAddr(strings.Trim(value, "[]")) // a name gives the zero value
	switch {
	case value == generated(other.host):
	case value == "" || ip.IsUnspecified() || slices.Contains([]string{"localhost", "127.0.0.1", "::1"}, value):
		return value
	case value == string(other.host):
		return string(h)
	default:
		b.warn("the other hosts have their own %s: set it in %s too", key, b.configPath(h))
	}
	return generated(h)
}

// inheritFiles adds the files that a new host's configuration names and that the batch lacks, such as a JAAS file, from the directory of
// an existing host. It never copies a keystore, which identifies that host.
func (b *batch) inheritFiles(c *hostConfig, existing []*hostConfig) error {
	for _, e := range c.entries() {
		name := filepath.Clean(strings.TrimPrefix(e.Value, "/etc/troupe/"))
		target := filepath.Join(string(c.host), name)
		if !inputKey.MatchString(e.Key) || !filepath.IsLocal(name) || name == "." || b.has(target) {
			continue
		}
		source := slices.IndexFunc(existing, func(other *hostConfig) bool {
			_, err := os.Stat(filepath.Join(b.dir, string(other.host), name))
			return err == nil
		})
		if source < 0 || strings.HasSuffix(e.Key, "keyStore.location") {
			b.warn("%s needs the file %s for %s: add it before you start that host", c.host, name, e.Key)
			continue
		}
		if err := b.copyFiles(filepath.Join(b.dir, string(existing[source].host), name), target); err != nil {
			return err
		}
	}
	return nil
}

// copyFiles adds a copy of a file, or of the files in a directory.
func (b *batch) copyFiles(source, target string) error {
	info, err := os.Stat(source)
	if err != nil || b.has(target) {
		return err
	}
	if !info.IsDir() {
		data, err := os.ReadFile(source)
		b.add(info.Mode().Perm(), data, target)
		return err
	}
	entries, err := os.ReadDir(source)
	for _, e := range entries {
		err = errors.Join(err, b.copyFiles(filepath.Join(source, e.Name()), filepath.Join(target, e.Name())))
	}
	return err
}
