package provision

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/actors/security/users"
)

// hostLists are the generated files in the admin's directory that list the hosts.
var hostLists = []file{{path: "env", mode: secret}, {path: filepath.Join(prometheusDir, "prometheus.yml"), mode: public}}

// sharedFiles are the same on all members. The admin's directory has the originals.
func sharedFiles() []file {
	return []file{
		{path: member.caFile(), mode: public}, {path: client.caFile(), mode: public},
		{path: tokenFile, mode: secret}, {path: usersFile, mode: secret},
	}
}

// newEnsemble returns all files of a new ensemble.
func newEnsemble(dir string, s *settings, alerts string, days int, now time.Time) (*batch, error) {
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
	for i, f := range shared {
		shared[i].data = contents[f.path]
		b.add(f.mode, contents[f.path], adminDir, f.path)
	}

	clients := []string{prometheusDir}
	if s.RequireCerts {
		clients = append(clients, adminUser)
	}
	for _, name := range clients {
		if err := b.addClient(name, cas[client], contents[member.caFile()], days, now); err != nil {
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
	return b, b.addHosts(s.Hosts, s, cas[member], shared, days, now)
}

// addHosts adds the directories of members, which contact the hosts in s when they start.
func (b *batch) addHosts(hosts []host, s *settings, issuer *ca, shared []file, days int, now time.Time) error {
	for _, h := range hosts {
		config, err := s.render("zoo.cfg", h)
		if err != nil {
			return err
		}
		keyStore, err := issuer.issue(memberSubject(h), days, now)
		if err != nil {
			return err
		}
		b.fresh = append(b.fresh, string(h))
		b.add(secret, keyStore, string(h), member.keyStore())
		for _, f := range shared {
			b.add(f.mode, f.data, string(h), f.path)
		}
		b.add(public, config, string(h), "zoo.cfg") // last, so that a crash leaves no directory that looks complete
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

// extendEnsemble returns the files that add hosts to an ensemble, and drop the replaced hosts from its lists. It also returns the paths of
// the lists that it leaves unchanged because the user has edited them.
func extendEnsemble(dir string, added, replaced []host, days int, now time.Time) (b *batch, edited []string, err error) {
	old, err := loadSettings(dir)
	if err != nil {
		return nil, nil, err
	}
	// The added hosts contact only the existing ones, so they can never bootstrap an ensemble among themselves.
	remaining, err := old.without(replaced, added)
	if err != nil {
		return nil, nil, err
	}
	issuer, err := loadCA(dir, member)
	if err != nil {
		return nil, nil, err
	}
	shared := sharedFiles()
	for i, f := range shared {
		if shared[i].data, err = os.ReadFile(filepath.Join(dir, adminDir, f.path)); err != nil {
			return nil, nil, err
		}
	}
	b = &batch{dir: dir}
	if err := b.addHosts(added, remaining, issuer, shared, days, now); err != nil {
		return nil, nil, err
	}
	next := *remaining
	next.Hosts = slices.Concat(remaining.Hosts, added)
	if err := b.updateJoinLists(remaining.Hosts, &next); err != nil {
		return nil, nil, err
	}
	edited, err = b.updateLists(old, &next)
	return b, edited, err
}

// without returns the settings without the replaced hosts, and verifies that the added hosts are new.
func (s *settings) without(replaced, added []host) (*settings, error) {
	for _, h := range added {
		if i := indexOf(s.Hosts, h); i >= 0 {
			return nil, fmt.Errorf("%s is already a host of this ensemble: to set up a new machine with that name, copy its existing directory "+
				"again", s.Hosts[i])
		}
	}
	for _, h := range replaced {
		if indexOf(s.Hosts, h) < 0 {
			return nil, fmt.Errorf("cannot replace %s: the hosts of this ensemble are %v", h, s.Hosts)
		}
	}
	rest := *s
	rest.Hosts = slices.DeleteFunc(slices.Clone(s.Hosts), func(h host) bool { return indexOf(replaced, h) >= 0 })
	if len(rest.Hosts) == 0 {
		return nil, fmt.Errorf("cannot replace all of %v: a new host copies the data from a remaining one", s.Hosts)
	}
	return &rest, nil
}

var joinLine = regexp.MustCompile(`(?m)^join=[^\r\n\\]*(\r?)$`)

// updateJoinLists makes the configurations of the given hosts name all hosts of next, and changes nothing else in them. A host that has
// lost its disk waits only for the hosts that it lists. It could otherwise bootstrap a second ensemble, or wait for a replaced host.
func (b *batch) updateJoinLists(hosts []host, next *settings) error {
	line := "join=" + strings.Join(next.Addresses(next.ElectionPort), ",") + "$1"
	for _, h := range hosts {
		config, err := os.ReadFile(filepath.Join(b.dir, string(h), "zoo.cfg"))
		if errors.Is(err, fs.ErrNotExist) { // the directory has been moved to its host
			continue
		}
		if err != nil {
			return err
		}
		b.replace(public, joinLine.ReplaceAll(config, []byte(line)), string(h), "zoo.cfg")
	}
	return nil
}

// updateLists adds the new versions of the files that list the hosts, and returns the paths of those that the user has edited.
func (b *batch) updateLists(old, next *settings) (edited []string, err error) {
	for _, f := range hostLists {
		before, err := old.render(filepath.Base(f.path), "")
		if err != nil {
			return nil, err
		}
		after, err := next.render(filepath.Base(f.path), "")
		if err != nil {
			return nil, err
		}
		path := filepath.Join(b.dir, adminDir, f.path)
		if current, err := os.ReadFile(path); err != nil || !bytes.Equal(current, before) {
			edited = append(edited, path)
			continue
		}
		b.replace(f.mode, after, adminDir, f.path)
	}
	stored, err := next.encode()
	b.replace(public, stored, adminDir, settingsFile)
	return edited, err
}
