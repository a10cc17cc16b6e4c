package config

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/messages"
)

// Join says how this server becomes a member of an ensemble without a line of its own in the configuration.
type Join struct {
	Hosts       []string      // whom to ask for the ensemble: host or host:port; none: this server belongs to one, or runs alone
	Address     string        // of this server for the others: host:quorumPort:electionPort, or a part of it
	Observer    bool          // this server is to stay an observer
	Joined      bool          // the members come from the file that an earlier start with Hosts has left
	Pod         bool          // this server runs in a pod of Kubernetes
	RemoveAfter time.Duration // a member that has been away for so long is removed; 0: never
	LeaveAtStop bool          // a server that stops removes itself if the others would lose their quorum
	// BootstrapExpect is how many servers must meet before they bootstrap an ensemble; 0: not set.
	BootstrapExpect int
}

// Pending tells whether this server has to find its ensemble before it can start.
func (c *Config) Pending() bool {
	return len(c.Join.Hosts) > 0 && len(c.Ensemble.Membership.Members) == 0
}

// Joining tells whether this server came to its ensemble, or is to come, by asking a member.
func (c *Config) Joining() bool { return len(c.Join.Hosts) > 0 || c.Join.Joined }

// KeepsPlace tells whether this server asks for its place among the members when it has lost it while it was away, and whether it wants to
// vote. It does so if it has joined, and if members leave without being asked: else an ensemble would shrink with each one that was away.
// The configuration may not name this server any more then, as it follows the membership.
func (c *Config) KeepsPlace() (keeps, votes bool) {
	e, j := &c.Ensemble, &c.Join
	if c.Joining() {
		return true, !j.Observer
	}
	own, member := e.Self()
	return e.HasID && e.ReconfigEnabled && (j.RemoveAfter > 0 || j.LeaveAtStop), !e.Observer && (!member || own.Role == messages.Participant)
}

// JoinedPath is the file that remembers the ensemble that a server has joined. It lies outside of the data proper: a copy of these that is
// started elsewhere must not speak for this server.
func (c *Config) JoinedPath() string { return filepath.Join(c.Data.Dir, "joined") }

// AsMember is the configuration of a server that has joined an ensemble as a member with an id.
func (c *Config) AsMember(id messages.ServerID, m messages.Membership) *Config {
	next := *c
	e := &next.Ensemble
	e.MyID, e.HasID, e.Membership = int(id), true, m
	next.Join.Joined = true
	self, _ := e.Self()
	e.Observer = self.Role == messages.Observer
	if next.Client.Port == 0 {
		next.Client.Port = self.ClientPort
	}
	return &next
}

// joinedIntro begins the file.
const joinedIntro = "# The ensemble that this server has joined. The folder troupe beside this file has the members of today.\n"

// JoinedText is what the file says.
func JoinedText(m messages.Membership, observer bool) string {
	role := messages.Participant
	if observer {
		role = messages.Observer
	}
	return joinedIntro + "peerType=" + role.String() + "\n" + m.String() + "\n"
}

// expectComment precedes bootstrapExpect in the file. It is a comment because the previous release rejects unknown keys there.
const expectComment = "# bootstrapExpect="

// Text is JoinedText with bootstrapExpect, which limits automatic removal also after a start without the key.
func (j *Join) Text(m messages.Membership) string {
	text := JoinedText(m, j.Observer)
	if j.BootstrapExpect > 0 {
		text += expectComment + strconv.Itoa(j.BootstrapExpect) + "\n"
	}
	return text
}

// storedExpect returns the bootstrapExpect of the file; 0: it has none.
func storedExpect(text string) int {
	_, rest, _ := strings.Cut(text, expectComment)
	value, _, _ := strings.Cut(rest, "\n")
	n, _ := strconv.Atoi(value)
	return n
}

// AsJoined is AsMember with the members and settings in the text of the file.
func (c *Config) AsJoined(id messages.ServerID, text string) (*Config, error) {
	m, observer, err := ParseJoined(text)
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", c.JoinedPath(), err)
	}
	next := c.AsMember(id, m)
	next.Join.Observer = next.Join.Observer || observer
	next.Join.BootstrapExpect = cmp.Or(next.Join.BootstrapExpect, storedExpect(text))
	return next, nil
}

// ParseJoined reads it back.
func ParseJoined(text string) (m messages.Membership, observer bool, err error) {
	var lines []string
	for line := range strings.Lines(text) {
		if role, ok := strings.CutPrefix(strings.TrimSpace(line), "peerType="); ok {
			observer = role == messages.Observer.String()
			continue
		}
		lines = append(lines, line)
	}
	m, err = messages.ParseMembership(strings.Join(lines, ""))
	return m, observer, err
}

// Ticks of a server to which the configuration gives no initLimit and syncLimit, because it names no members.
const (
	UsualInitLimit = 10
	UsualSyncLimit = 5
)

const (
	usualQuorumPort   = 2888
	usualElectionPort = 3888
	// podAway is after how long a member that is away is removed from an ensemble of pods, if nothing else is said: longer than
	// Kubernetes takes to replace a pod whose node is lost.
	podAway = 10 * time.Minute
)

// OwnAddress reads Address. Host is "" if it leaves that to the server.
func (j *Join) OwnAddress() (messages.MemberAddress, error) {
	a := messages.MemberAddress{QuorumPort: usualQuorumPort, ElectionPort: usualElectionPort}
	text := strings.TrimSpace(j.Address)
	if text == "" {
		return a, nil
	}
	unnamed := strings.HasPrefix(text, ":")
	switch strings.Count(text[strings.LastIndexByte(text, ']')+1:], ":") {
	case 0:
		text += fmt.Sprintf(":%d:%d", a.QuorumPort, a.ElectionPort)
	case 2:
		if unnamed {
			text = "localhost" + text
		}
	default:
		return a, errOwnAddress
	}
	m, err := messages.ParseMember(1, text)
	switch {
	case err != nil:
		return a, fmt.Errorf("%w: %w", errOwnAddress, err)
	case len(m.Addresses) != 1 || m.Addresses[0].ElectionPort == 0 || m.ClientPort != 0 || m.Role != messages.Participant:
		return a, errOwnAddress
	case m.Addresses[0].ElectionPort == m.Addresses[0].QuorumPort:
		return a, errors.New("the quorum port and the election port must differ")
	}
	a = m.Addresses[0]
	if unnamed {
		a.Host = ""
	}
	return a, nil
}

var errOwnAddress = errors.New("write host, host:quorumPort:electionPort or :quorumPort:electionPort, for example zk4:2888:3888")

// applyJoin finds out whether this server has joined an ensemble, or is to join one, and gives such a server the settings of a member that
// the configuration leaves open.
func (l *loader) applyJoin() {
	c, j, e := l.cfg, &l.cfg.Join, &l.cfg.Ensemble
	j.Observer = strings.EqualFold(l.entries["peerType"].value, messages.Observer.String())
	if len(e.Membership.Members) > 0 || e.DynamicFile != "" {
		if len(j.Hosts) > 0 {
			l.fail("join", "the configuration names the members already: remove the server.N lines, or this")
		}
		for _, key := range []string{"members.removeAfter", "members.leaveAtStop"} {
			l.warnIf(key, func(string) string {
				if e.ReconfigEnabled {
					return ""
				}
				return "has no effect without reconfigEnabled=true"
			})
		}
		l.checkListedBootstrap()
		return
	}
	if c.Data.Dir != "" {
		l.readJoined()
	}
	if !c.Joining() {
		if j.BootstrapExpect > 1 {
			l.fail("bootstrapExpect", "this server has no way to find the others and would run standalone: add --join or server.N lines")
		}
		return
	}
	for _, host := range j.Hosts {
		if err := checkJoinHost(host); err != nil {
			l.fail("join", err.Error())
		}
	}
	if _, err := j.OwnAddress(); err != nil {
		l.fail("join.address", err.Error())
	}
	if _, set := l.entries["reconfigEnabled"]; set && !e.ReconfigEnabled {
		l.fail("reconfigEnabled", "a server that joins an ensemble needs true, as the others do")
	}
	e.StandaloneEnabled, e.ReconfigEnabled = false, true
	for key, limit := range map[string]*int{"initLimit": &e.InitLimit, "syncLimit": &e.SyncLimit} {
		if _, set := l.entries[key]; !set {
			*limit = map[string]int{"initLimit": UsualInitLimit, "syncLimit": UsualSyncLimit}[key]
		}
	}
	l.applyPod()
}

// checkListedBootstrap compares bootstrapExpect with the server.N lines. A server with data has bootstrapped already, and its ensemble may
// have shrunk since.
func (l *loader) checkListedBootstrap() {
	c := l.cfg
	voters := len(c.Ensemble.Membership.Voters())
	if voters > 0 && c.Join.BootstrapExpect > voters && !l.hasData(c.Data.Dir) {
		l.fail("bootstrapExpect", fmt.Sprintf("the server.N lines list only %d voters, so no ensemble could start: use %d", voters, voters))
	}
}

// applyPod sets what servers in pods need and others don't: a pod that is gone for good tells nobody.
func (l *loader) applyPod() {
	j := &l.cfg.Join
	if j.Pod = l.env["KUBERNETES_SERVICE_HOST"] != ""; !j.Pod {
		return
	}
	if _, set := l.entries["members.removeAfter"]; !set {
		j.RemoveAfter = podAway
	}
}

// readJoined takes the members from the file of an earlier start.
func (l *loader) readJoined() {
	c := l.cfg
	path := c.JoinedPath()
	text, err := l.in.readFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return
	}
	var m messages.Membership
	observer := false
	if err == nil {
		m, observer, err = ParseJoined(string(text))
	}
	if err != nil {
		l.problems = append(l.problems, Problem{Source: path, Text: "doesn't say whose member this server is: " + err.Error() +
			"; remove the file and start with --join and a host of the ensemble"})
		return
	}
	c.Ensemble.Membership, c.Join.Joined = m, true
	c.Join.BootstrapExpect = cmp.Or(c.Join.BootstrapExpect, storedExpect(string(text)))
	if _, said := l.entries["peerType"]; !said {
		c.Join.Observer = observer
	}
}

func checkJoinHost(text string) error {
	host := text
	if strings.Contains(text[strings.LastIndexByte(text, ']')+1:], ":") {
		name, port, err := net.SplitHostPort(text)
		if err != nil {
			return fmt.Errorf("%q is not a host; write host or host:port, IPv6 in brackets", text)
		}
		host = name
		if n, err := strconv.Atoi(port); err != nil || n < 1 || n > 65535 {
			return fmt.Errorf("%q is not a port; allowed: 1 to 65535", port)
		}
	}
	if host == "" || strings.ContainsAny(host, " /=;") {
		return fmt.Errorf("%q is not a host; write host or host:port", text)
	}
	return nil
}
