package provision

import (
	"bytes"
	"crypto/rand"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig/keystore"
	"github.com/troupekeeper/troupe/actors/security/users"
	"github.com/troupekeeper/troupe/persistence/backup/encryption"
	"github.com/troupekeeper/troupe/persistence/limited"
)

// hostLists are the generated files in the admin's directory that list the hosts, in the block "hosts" of their templates.
// That block must keep its form, or updateLists cannot find it in existing files.
var hostLists = []file{{path: "env", mode: secret}, {path: filepath.Join(prometheusDir, "prometheus.yml"), mode: public}}

// sharedFiles are the same on all members. The admin's directory has the originals.
func sharedFiles() []file {
	return []file{
		{path: member.caFile(), mode: public}, {path: client.caFile(), mode: public},
		{path: tokenFile, mode: secret}, {path: usersFile, mode: secret},
	}
}

// newEnsemble returns all files of a new ensemble.
func newEnsemble(dir string, s *settings, alerts string, change *hostChange, now time.Time) (*batch, error) {
	b := &batch{dir: dir, fresh: []string{adminDir}}
	password := rand.Text()
	initial, err := users.Initial(adminUser, password)
	if err != nil {
		return nil, err
	}
	b.add(secret, []byte(password+"\n"), adminDir, "password")
	contents := map[string][]byte{tokenFile: []byte(rand.Text() + rand.Text() + "\n"), usersFile: initial}
	cas := map[kind]*ca{}
	for _, k := range []kind{member, client} {
		c, key, err := newCA(k, now)
		if err != nil {
			return nil, err
		}
		cas[k], contents[k.caFile()] = c, certificatePEM(c.cert.Raw)
		b.add(secret, key, adminDir, k.caKeyFile())
	}
	shared := sharedFiles()
	if s.EncryptBackups {
		if contents[backupKeyFile], err = encryption.Generate(); err != nil {
			return nil, err
		}
		shared = append(shared, file{path: backupKeyFile, mode: secret})
	}
	for i, f := range shared {
		shared[i].data = contents[f.path]
		b.add(f.mode, contents[f.path], adminDir, f.path)
	}

	clients := []string{prometheusDir}
	if s.RequireCerts {
		clients = append(clients, adminUser)
	}
	for _, name := range clients {
		if err := b.addClient(name, cas[client], contents[member.caFile()], change.days, now); err != nil {
			return nil, err
		}
	}
	b.add(public, []byte(alerts), adminDir, prometheusDir, "alerts.yaml")
	for _, f := range hostLists {
		text, err := s.render(filepath.Base(f.path), "")
		if err != nil {
			return nil, err
		}
		b.add(f.mode, text, adminDir, f.path)
	}
	stored, err := s.encode()
	if err != nil {
		return nil, err
	}
	b.add(public, stored, adminDir, settingsFile)
	return b, b.addHosts(change, s, nil, cas[member], shared, now)
}

// addHosts adds the directories of members, which contact the hosts in s when they start. They get the settings of the existing hosts or,
// if there are none, those in s.
func (b *batch) addHosts(c *hostChange, s *settings, existing []*hostConfig, issuer *ca, shared []file, now time.Time) error {
	var addresses map[host][]host
	if s.following() {
		addresses = b.lookUpHosts(c.added, net.DefaultResolver)
	}
	for _, h := range c.added {
		config, err := b.newConfig(h, s, existing)
		if err != nil {
			return err
		}
		config.setJoin(s)
		if s.following() {
			config.startMigration(s)
		}
		if indexOf(s.Observers, h) >= 0 {
			config.set("peerType", "observer")
		}
		for _, a := range c.assignments {
			config.set(a.key, a.value)
		}
		keyStore, err := issuer.issue(memberSubject(h, append(addresses[h], c.aliases...)...), c.days, now)
		if err != nil {
			return err
		}
		b.fresh = append(b.fresh, string(h))
		b.add(secret, keyStore, string(h), member.keyStore())
		for _, f := range shared {
			b.add(f.mode, f.data, string(h), f.path)
		}
		if err := b.inheritFiles(config, existing); err != nil {
			return err
		}
		b.add(config.mode, []byte(config.text), string(h), configFile) // last, so that a crash leaves no directory that looks complete
	}
	return nil
}

// clientDir returns the directory of a client's files, relative to the output directory.
func clientDir(name string) string {
	if name == prometheusDir {
		return filepath.Join(adminDir, prometheusDir)
	}
	return filepath.Join(adminDir, clientsDir, name)
}

// addClient adds the directory of a client: its keystore, and the truststore with which it verifies members.
func (b *batch) addClient(name string, issuer *ca, trustStore []byte, days int, now time.Time) error {
	keyStore, err := issuer.issue(subject{name: name}, days, now)
	if err != nil {
		return err
	}
	b.add(secret, keyStore, clientDir(name), client.keyStore())
	b.add(public, trustStore, clientDir(name), member.caFile())
	return nil
}

// A hostChange adds hosts to an ensemble, removes hosts from it, or both.
type hostChange struct {
	added, removed []host
	observers      bool   // the added hosts never vote
	listenAll      bool   // they listen on all interfaces, even if the other hosts do not
	days           int    // the validity of their certificates
	aliases        []host // in their certificates; inheritAliases adds those of the other hosts
	assignments    []assignment
	needsRestart   bool // set by changeHosts if it has changed a setting of the remaining hosts, apart from join
	revokeLater    bool // set by changeHosts if the removed hosts must leave before their certificates are revoked
}

// changeHosts returns the files that apply a change to the ensemble in dir, and its new settings.
func changeHosts(dir string, old *settings, c *hostChange, now time.Time) (*batch, *settings, error) {
	// The added hosts contact only the remaining ones, so they can never bootstrap an ensemble among themselves.
	remaining, err := old.without(c.removed, c.added)
	if err != nil {
		return nil, nil, err
	}
	configs, err := readConfigs(dir, remaining.Hosts)
	if err != nil {
		return nil, nil, err
	}
	if c.observers {
		remaining.Observers = append(remaining.Observers, c.added...)
	}
	next := *remaining
	next.Hosts = slices.Concat(remaining.Hosts, c.added)
	remaining.BootstrapExpect = next.expected()
	remaining.ListenAll = old.ListenAll || c.listenAll
	b := &batch{dir: dir}
	applied, _ := LoadApplied(dir) // troupe apply reports a damaged record
	isSetUp := func(h host) bool { return applied.IsSetUp(string(h)) }
	if slices.ContainsFunc(old.Hosts, isSetUp) && !slices.ContainsFunc(remaining.Hosts, isSetUp) {
		b.risk("no remaining host has the data yet: first run troupe apply")
	}
	for _, config := range configs {
		config.setJoin(&next)
		b.updatePreferred(config, c)
		before, _ := strconv.Atoi(config.get("bootstrapExpect")) // a missing value stays so
		after := before
		if before == old.expected() {
			after = next.expected()
		} else if len(c.removed) > 0 { // the user has edited it
			after = min(before, next.voters())
		}
		if after != before {
			c.needsRestart = true
			config.set("bootstrapExpect", strconv.Itoa(after))
		}
	}
	members, err := loadAuthority(dir, member)
	if err != nil {
		return nil, nil, fmt.Errorf("issuing and revoking the certificates of hosts requires the member CA and its key: %w", err)
	}
	for i, h := range c.removed {
		c.removed[i] = old.Hosts[indexOf(old.Hosts, h)] // the spelling of its directory
	}
	c.revokeLater = len(c.removed) > 0 && revocationRisksQuorum(dir, old, configs)
	if len(c.removed) > 0 && !c.revokeLater {
		if err := b.revokeHosts(c.removed, remaining, members); err != nil {
			return nil, nil, err
		}
	}
	if len(c.added) > 0 {
		b.inheritAliases(c, old)
		if err := b.extend(c, remaining, configs, members, now); err != nil {
			return nil, nil, err
		}
	}
	for _, config := range configs {
		b.replace(config.mode, []byte(config.text), string(config.host), configFile)
	}
	return b, &next, b.updateLists(old, &next)
}

// extend adds the directories of the hosts that a change adds. The configurations are those of the remaining hosts.
func (b *batch) extend(c *hostChange, remaining *settings, configs []*hostConfig, members *authority, now time.Time) error {
	for _, h := range c.added {
		dir := filepath.Join(b.dir, string(h))
		if _, err := os.Lstat(dir); err == nil {
			return fmt.Errorf("%s already exists and is never overwritten: if it is left from a removed host, run troupe cert revoke %s; "+
				"then move the directory out of %s and repeat this command", dir, h, b.dir)
		}
	}
	clients, err := loadAuthority(b.dir, client)
	if err != nil {
		return err
	}
	shared := sharedFiles()
	for i, f := range shared {
		if shared[i].data, err = limited.ReadFile(filepath.Join(b.dir, adminDir, f.path), limited.Keys); err != nil {
			return err
		}
	}
	for i, a := range []*authority{members, clients} { // sharedFiles begins with their truststores
		text, _, err := b.prevailingFile(a.kind.caFile(), configs)
		if err != nil {
			return err
		}
		own, _ := keystore.Parse(text, "") // a damaged copy is repaired
		shared[i].data = a.withAdditions(own)
	}
	if remaining.EncryptBackups {
		shared = append(shared, b.inheritBackupKey(remaining.Hosts)...)
	}
	if len(configs) == 0 {
		b.warn("no remaining host has its zoo.cfg in %s, so the new hosts have the settings of the first troupe init: repeat your edits", b.dir)
	}
	return b.addHosts(c, remaining, configs, members.current, shared, now)
}

func (s *settings) voters() int { return len(s.Hosts) - len(s.Observers) }

// expected returns the generated value of bootstrapExpect: the original number of hosts, unless fewer voters remain.
func (s *settings) expected() int { return min(s.BootstrapExpect, s.voters()) }

// without returns the settings without the removed hosts, and verifies that the added hosts are new.
func (s *settings) without(removed, added []host) (*settings, error) {
	for _, h := range added {
		if i := indexOf(s.Hosts, h); i >= 0 {
			return nil, fmt.Errorf("%s is already a host of this ensemble: to set up a new machine with that name, run troupe apply", s.Hosts[i])
		}
	}
	verb := "replace"
	if len(added) == 0 {
		verb = "remove"
	}
	for _, h := range removed {
		if indexOf(s.Hosts, h) < 0 {
			return nil, fmt.Errorf("cannot %s %s: the hosts of this ensemble are %v", verb, h, s.Hosts)
		}
	}
	rest := *s
	gone := func(h host) bool { return indexOf(removed, h) >= 0 }
	rest.Hosts, rest.Observers = slices.DeleteFunc(slices.Clone(s.Hosts), gone), slices.DeleteFunc(slices.Clone(s.Observers), gone)
	if rest.voters() == 0 {
		return nil, fmt.Errorf("cannot %s all of %v: a voter must remain, because it has the data", verb, removed)
	}
	return &rest, nil
}

// setJoin makes a configuration name all hosts of s. A host that has lost its disk waits only for the hosts that it lists. It could
// otherwise bootstrap a second ensemble, or wait for a replaced host.
func (c *hostConfig) setJoin(s *settings) {
	c.set("join", strings.Join(s.Addresses(s.ElectionPort), ","))
}

// updateLists replaces the list in each file that lists the hosts, and warns if the user has edited that list. The other lines remain,
// because they may differ from the template.
func (b *batch) updateLists(old, next *settings) error {
	for _, f := range hostLists {
		before, err := old.renderBlock(filepath.Base(f.path), "hosts", "")
		if err != nil {
			return err
		}
		after, err := next.renderBlock(filepath.Base(f.path), "hosts", "")
		if err != nil {
			return err
		}
		path := filepath.Join(b.dir, adminDir, f.path)
		current, _ := limited.ReadFile(path, limited.Keys) // an unreadable file causes the warning
		info, err := os.Stat(path)
		if err != nil || !bytes.Contains(current, before) {
			b.warn("%s was edited or removed, so it was not updated: change its list of hosts yourself", path)
			continue
		}
		mode := f.mode & info.Mode().Perm() // the user may have added secrets
		b.replace(mode, bytes.ReplaceAll(current, before, after), adminDir, f.path)
	}
	stored, err := next.encode()
	b.replace(public, stored, adminDir, settingsFile)
	return err
}
