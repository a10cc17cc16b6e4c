package servertest

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// defaultKeys have short ticks, so that a short session expires soon, and limits of a minute, which load cannot reach.
var defaultKeys = map[string]string{
	"tickTime": "100", "initLimit": "600", "syncLimit": "600", "minSessionTimeout": "200", "maxSessionTimeout": "120000",
	"nio.sessionlessCnxnTimeout": "60000", "maxClientCnxns": "0", "4lw.commands.whitelist": "*", "preAllocSize": "64",
}

// faultSyncLimit replaces the default syncLimit if members must notice a silent peer.
const faultSyncLimit = "30"

// relaxedLeaderTimeout is for members that share the test's process with all parallel tests, where heartbeats can be seconds late. It is
// shorter than the default syncLimit, so the detector still runs.
const relaxedLeaderTimeout = "30000"

// ConfigFile returns the path of the member's zoo.cfg.
func (m *Member) ConfigFile() string { return filepath.Join(m.Dir(), "zoo.cfg") }

// ServerLine returns the line of zoo.cfg that lists this member.
func (m *Member) ServerLine() string {
	host, role := m.IP(), "participant"
	if m.e.options.DNS != nil {
		host = m.HostName()
	}
	if m.Observer {
		role = "observer"
	}
	return fmt.Sprintf("server.%d=%s:%d:%d:%s;%s", m.MyID, host, m.ports.quorum, m.ports.election, role, m.Address())
}

// HostName returns the name under which the other members know this one if Options.DNS is set.
func (m *Member) HostName() string { return fmt.Sprintf("s%d.test", m.ID) }

// Configure replaces the member's zoo.cfg with one that has the ensemble's keys and lists the given members. With fewer than two of
// them, the member is a standalone server. It needs the plain profile.
func (m *Member) Configure(members ...*Member) {
	m.e.t.Helper()
	if m.e.options.Profile == Production {
		m.e.t.Fatalf("configure %v: its zoo.cfg comes from troupe init; use Add, Replace or Set", m)
	}
	ip := m.IP()
	keys := maps.Clone(defaultKeys)
	keys["dataDir"], keys["admin.serverAddress"], keys["admin.serverPort"] = m.DataDir(), ip, strconv.Itoa(m.ports.admin)
	if m.e.options.Faults {
		keys["syncLimit"] = faultSyncLimit
	} else if m.Program == nil && len(members) > 1 {
		keys["failover.leaderTimeout"] = relaxedLeaderTimeout
	}
	if m.Program != nil {
		maps.Copy(keys, m.Program.keys)
	}
	m.e.must(os.MkdirAll(m.DataDir(), 0o755))
	if len(members) < 2 {
		keys["clientPortAddress"], keys["clientPort"] = ip, strconv.Itoa(m.ports.client)
	} else {
		for _, other := range members {
			maps.Copy(keys, Keys(other.ServerLine()))
		}
		m.e.must(os.WriteFile(filepath.Join(m.DataDir(), "myid"), fmt.Appendln(nil, m.MyID), 0o644))
	}
	m.e.must(os.WriteFile(m.ConfigFile(), nil, 0o644))
	m.setKeys(keys)
	m.setKeys(m.e.options.Keys)
}

// Set changes the member's zoo.cfg for its next start. Each line has the form "key=value", and an empty value removes the key.
func (m *Member) Set(lines ...string) {
	m.e.t.Helper()
	m.setKeys(Keys(lines...))
}

func (m *Member) setKeys(keys map[string]string) {
	m.e.t.Helper()
	m.EditConfig(func(old string) string {
		var text strings.Builder
		for line := range strings.Lines(old) {
			key, _, _ := strings.Cut(line, "=")
			if _, replaced := keys[key]; !replaced {
				text.WriteString(strings.TrimSuffix(line, "\n") + "\n")
			}
		}
		for _, key := range slices.Sorted(maps.Keys(keys)) {
			if keys[key] != "" { // a backslash starts an escape sequence in zoo.cfg
				fmt.Fprintf(&text, "%s=%s\n", key, strings.NewReplacer(`\`, `\\`, "\n", `\n`).Replace(keys[key]))
			}
		}
		return text.String()
	})
}

// EditConfig replaces the text of the member's zoo.cfg with the result of edit.
func (m *Member) EditConfig(edit func(text string) string) {
	m.e.t.Helper()
	text, err := os.ReadFile(m.ConfigFile())
	m.e.must(err)
	m.e.must(os.WriteFile(m.ConfigFile(), []byte(edit(string(text))), 0o644))
}
