package provision

import (
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/persistence/limited"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/config/properties"
)

// listenKeys pairs each address on which a member listens with the key that opens its port.
var listenKeys = [][2]string{
	{"secureClientPortAddress", "secureClientPort"}, {"clientPortAddress", "clientPort"}, {"admin.serverAddress", "admin.serverPort"},
	{"metricsProvider.httpHost", "metricsProvider.className"},
}

// inputKey matches the keys that name a file which the server reads.
var inputKey = regexp.MustCompile(`(\.location|File|\.passwordPath|\.login\.config|\.krb5\.conf)$`)

// newConfig returns the configuration of a new host, with the settings of the existing hosts and its own addresses. The caller sets join.
func (b *batch) newConfig(h host, s *settings, existing []*hostConfig) (*hostConfig, error) {
	if len(existing) == 0 {
		text, err := s.render(configFile, h)
		return &hostConfig{h, public, string(text)}, err
	}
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
		case !config.IsOwnKey(key):
			c.set(key, b.prevailing(key, existing, func(other *hostConfig) string { return b.valueFor(h, key, other, existing) }))
		case key == "join" || key == "join.address": // they and the addresses are replaced in their lines
		case !slices.ContainsFunc(listenKeys, func(k [2]string) bool { return k[0] == key }):
			c.set(key, "")
		}
	}
	for _, k := range listenKeys {
		if c.get(k[1]) != "" || c.get(k[0]) != "" {
			c.set(k[0], b.prevailing(k[0], existing, func(other *hostConfig) string { return b.listenAddress(h, s, k[0], other) }))
		}
	}
	c.set("join.address", s.memberAddress(h))
	if s.ListenAddress(h) == "" {
		c.set("quorumListenOnAllIPs", "true")
	}
	if key := "keeper.availabilityZone"; first.get(key) != "" {
		b.warn("%s has no %s, because it is specific to a host: add it", b.configPath(h), key)
	}
	return c, nil
}

// inheritAliases gives a change the aliases of the first troupe init, and those that the current certificates of all hosts share.
func (b *batch) inheritAliases(c *hostChange, s *settings) {
	hosts := s.Hosts
	c.aliases = append(c.aliases, s.Aliases...)
	l, _ := loadLedger(b.dir) // recordIssued reports a damaged record
	holders := map[host]int{}
	known := 0
	for _, h := range hosts {
		if certs := l.of(holder{member, string(h)}); len(certs) > 0 {
			current := certs[len(certs)-1]
			known++
			for _, name := range alternativeNames(current) {
				holders[name]++
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(holders)) {
		switch {
		case holders[name] == 1 && indexOf(hosts, name) >= 0: // the host's own name
		case indexOf(c.aliases, name) >= 0:
		case holders[name] == known && known > 1: // a single host's aliases may be its own addresses
			c.aliases = append(c.aliases, name)
		default:
			b.warn("new hosts lack the alias %s, which may be specific to a host: if they need it, run troupe cert renew HOST --alias %[1]s", name)
		}
	}
}

func (b *batch) configPath(h host) string { return filepath.Join(b.dir, string(h), configFile) }

// prevailing returns the value that most of the existing hosts have, and warns if they differ. In a tie, a key that is set wins. The
// warning has no values, because they may be secret.
func (b *batch) prevailing(key string, existing []*hostConfig, value func(*hostConfig) string) (best string) {
	holders := map[string][]host{}
	for _, c := range existing {
		v := value(c)
		holders[v] = append(holders[v], c.host)
		if lead := len(holders[v]) - len(holders[best]); lead > 0 || (lead == 0 && best == "") {
			best = v
		}
	}
	if len(holders) > 1 {
		b.warn("the hosts differ in %s, so a new host gets it from %s: check that this is right", key, holders[best][0])
	}
	return best
}

// valueFor returns the value of a key as it applies to another host. A value that contains the name of its own host, as in
// dataLogDir=/logs/zk1, gets the name of the new one, unless another existing host has the same value.
func (b *batch) valueFor(h host, key string, c *hostConfig, existing []*hostConfig) string {
	value := c.get(key)
	name := regexp.MustCompile(`(^|[^A-Za-z0-9])` + regexp.QuoteMeta(string(c.host)) + `($|[^A-Za-z0-9])`)
	if len(existing) == 1 && name.MatchString(value) {
		b.warn("%s in %s contains the name %s: change it if it is specific to that host", key, b.configPath(h), c.host)
	}
	if len(existing) == 1 || slices.ContainsFunc(existing, func(other *hostConfig) bool { return other != c && other.get(key) == value }) {
		return value
	}
	return name.ReplaceAllString(value, "${1}"+string(h)+"${2}")
}

// listenAddress returns the address on which a new host listens if it follows the example of another host. An edited address is kept if
// it has the same meaning on every machine.
func (b *batch) listenAddress(h host, s *settings, key string, other *hostConfig) string {
	allInterfaces := ""
	if key == "admin.serverAddress" { // its default is loopback
		allInterfaces = "0.0.0.0"
	}
	value := other.get(key)
	ip, _ := netip.ParseAddr(strings.Trim(value, "[]")) // a name gives the zero value
	switch {
	case value == cmp.Or(other.host.listenAddress(), allInterfaces):
	case value == "" || ip.IsUnspecified() || slices.Contains([]string{"localhost", "127.0.0.1", "::1"}, value):
		return value
	case value == string(other.host) && !s.ListenAll:
		return string(h)
	default:
		b.warn("the other hosts have their own %s: set it in %s too", key, b.configPath(h))
	}
	return cmp.Or(s.ListenAddress(h), allInterfaces)
}

// inheritFiles adds the files that a new host's configuration names and that the batch lacks, such as a JAAS file, from the directories of
// the existing hosts.
func (b *batch) inheritFiles(c *hostConfig, existing []*hostConfig) error {
	for _, e := range c.entries() {
		name := localName(e.Value)
		if !inputKey.MatchString(e.Key) || !filepath.IsLocal(name) || name == "." {
			continue
		}
		found, err := b.copyFiles(c.host, name, existing)
		if err != nil {
			return err
		}
		if !found {
			b.warn("%s needs the file %s for %s: add it before you start that host", c.host, name, e.Key)
		} else if strings.HasSuffix(e.Key, ".login.config") {
			b.warn("%s has a copy of %s, but not of the files that it names, such as a keytab: add them", c.host, name)
		}
	}
	return nil
}

// localName returns the path in a setting relative to its host's directory, if it is in that directory.
func localName(value string) string { return filepath.Clean(strings.TrimPrefix(value, InstallDir+"/")) }

// copyFiles gives a new host a file of the existing hosts, or the files in a directory, and reports whether it has that name afterward.
// It never copies a keystore or its password, which identify a host.
func (b *batch) copyFiles(h host, name string, existing []*hostConfig) (found bool, err error) {
	if b.has(filepath.Join(string(h), name)) {
		return true, nil
	}
	for _, c := range existing {
		if b.isKeyStore(c, name) {
			return false, nil
		}
	}
	for _, c := range existing {
		if entries, errDir := os.ReadDir(filepath.Join(b.dir, string(c.host), name)); errDir == nil {
			found = true
			for _, e := range entries {
				_, errCopy := b.copyFiles(h, filepath.Join(name, e.Name()), existing)
				err = errors.Join(err, errCopy)
			}
		}
	}
	if found {
		return true, err
	}
	data, mode, err := b.prevailingFile(name, existing)
	if mode != 0 {
		b.add(mode, data, string(h), name)
	}
	return mode != 0, err
}

// isKeyStore reports whether a file of a host is one that its keyStore settings name, under any name.
func (b *batch) isKeyStore(c *hostConfig, name string) bool {
	info, err := os.Stat(filepath.Join(b.dir, string(c.host), name))
	return err == nil && slices.ContainsFunc(c.entries(), func(e properties.Entry) bool {
		named, err := os.Stat(filepath.Join(b.dir, string(c.host), localName(e.Value)))
		return strings.Contains(e.Key, "keyStore.") && err == nil && os.SameFile(info, named)
	})
}

// prevailingFile returns the contents that a file has on most of the hosts that have it, and its strictest mode, or 0 if none has it.
func (b *batch) prevailingFile(name string, existing []*hostConfig) (data []byte, mode fs.FileMode, err error) {
	texts, mode := map[*hostConfig]string{}, fs.ModePerm
	var holders []*hostConfig
	for _, c := range existing {
		path := filepath.Join(b.dir, string(c.host), name)
		if info, errStat := os.Stat(path); errStat == nil {
			text, errRead := limited.ReadFile(path, limited.Keys)
			texts[c], holders, mode, err = string(text), append(holders, c), mode&info.Mode(), errors.Join(err, errRead)
		}
	}
	if len(holders) == 0 {
		return nil, 0, nil
	}
	return []byte(b.prevailing("the file "+name, holders, func(c *hostConfig) string { return texts[c] })), mode, err
}
