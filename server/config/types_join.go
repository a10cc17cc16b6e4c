package config

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"path/filepath"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/textfile"
	"github.com/troupekeeper/troupe/persistence/limited"
)

// Join configures how this server joins an ensemble without a server.N line in the configuration.
type Join struct {
	Hosts       []string      // members to contact, as host or host:port; empty if the server is already a member or standalone
	Address     string        // advertised address: host:quorumPort:electionPort, or a part of that
	Observer    bool          // the server remains an observer after joining
	Joined      bool          // the membership comes from the file that an earlier join wrote
	Pod         bool          // the server runs in a Kubernetes pod
	RemoveAfter time.Duration // remove a member that has been unreachable for this long; 0 means never
	LeaveAtStop bool          // leave the ensemble at shutdown if the others would lose their quorum
	// BootstrapExpect is the number of servers that must be in contact before they bootstrap an ensemble. Zero means not set.
	BootstrapExpect int
	// Token is the join token, and TokenFile is the path of a file that contains it. See Config.JoinToken.
	Token, TokenFile string
}

// minJoinToken is the minimum length of a join token. Any host that reaches the election port can obtain an HMAC made with the token,
// and could find a short token by testing guesses offline.
const minJoinToken = 16

// JoinToken returns the join token from join.tokenFile or else from join.token, or "" if neither key is set. The file is read here and
// not by Load, so that commands can load the configuration without permission to read the token.
func (c *Config) JoinToken() (string, error) {
	key, token := "join.token", c.Join.Token
	if c.Join.TokenFile != "" {
		key = "join.tokenFile"
		s, err := limited.ReadFile(c.Join.TokenFile, limited.Text)
		if utf8.Valid(s) && bytes.IndexByte(s, 0) >= 0 { // a token of random bytes may contain NUL, but is not valid UTF-8
			err = textfile.ErrNUL
		}
		if err != nil {
			return "", c.Unusable(key, fmt.Errorf("failed to read the join token: %w", err))
		}
		token = textfile.TrimSecret(textfile.ToUTF8(s))
		if textfile.IsUTF16(s) && strings.ContainsFunc(token, func(r rune) bool { return r > unicode.MaxASCII }) {
			token = string(s) // random bytes that only start like UTF-16
		}
	} else if token == "" {
		return "", nil
	}
	if token = strings.TrimSpace(token); len(token) < minJoinToken {
		return "", c.Wrong(key, fmt.Sprintf("the token must have at least %d characters: create one with openssl rand -hex 32", minJoinToken))
	}
	return token, nil
}

// Pending reports whether this server must find its ensemble before it can start.
func (c *Config) Pending() bool {
	return len(c.Join.Hosts) > 0 && len(c.Ensemble.Membership.Members) == 0
}

// Joining reports whether this server has joined, or will join, its ensemble by contacting a member.
func (c *Config) Joining() bool { return len(c.Join.Hosts) > 0 || c.Join.Joined }

// KeepsPlace reports whether this server rejoins the ensemble if it was removed while unreachable, and whether it rejoins as a voter. A
// server rejoins if it originally became a member through the join setting, or if automatic removal is enabled. Without rejoining, the
// ensemble would shrink with every outage. After a removal, the configuration file may no longer list this server, because the file
// tracks the membership.
func (c *Config) KeepsPlace() (keeps, votes bool) {
	e, j := &c.Ensemble, &c.Join
	if c.Joining() {
		return true, !j.Observer
	}
	own, member := e.Self()
	return e.HasID && e.ReconfigEnabled && (j.RemoveAfter > 0 || j.LeaveAtStop), !e.Observer && (!member || own.Role == messages.Participant)
}

// JoinedPath returns the path of the file that records the ensemble that this server has joined. The file is kept outside the
// replicated data, so that a copy of the data started elsewhere cannot act as this server.
func (c *Config) JoinedPath() string { return filepath.Join(c.Data.Dir, "joined") }

// AsMember returns a copy of the configuration for a server that has joined ensemble m with the given id.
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

// joinedIntro is the first line of the file at JoinedPath.
const joinedIntro = "# The ensemble that this server has joined. The folder troupe beside this file has the members of today.\n"

// JoinedText returns the contents of the file at JoinedPath.
func JoinedText(m messages.Membership, observer bool) string {
	role := messages.Participant
	if observer {
		role = messages.Observer
	}
	return joinedIntro + "peerType=" + role.String() + "\n" + m.String() + "\n"
}

// expectComment precedes the bootstrapExpect value in the file at JoinedPath. The value is stored as a comment because the previous
// release rejects unknown keys in that file.
const expectComment = "# bootstrapExpect="

// Text returns JoinedText plus bootstrapExpect, so that the value still limits automatic removal after a restart without the key.
func (j *Join) Text(m messages.Membership) string {
	text := JoinedText(m, j.Observer)
	if j.BootstrapExpect > 0 {
		text += expectComment + strconv.Itoa(j.BootstrapExpect) + "\n"
	}
	return text
}

// storedExpect returns the bootstrapExpect value in the file at JoinedPath, or 0 if there is none.
func storedExpect(text string) int {
	_, rest, _ := strings.Cut(text, expectComment)
	value, _, _ := strings.Cut(rest, "\n")
	n, _ := strconv.Atoi(value)
	return n
}

// AsJoined is like AsMember but takes the membership and settings from the text of the file at JoinedPath.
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

// ParseJoined parses the contents of the file at JoinedPath.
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

// Default initLimit and syncLimit, in ticks, for a server whose configuration lists no members.
const (
	UsualInitLimit = stage.DefaultInitLimit
	UsualSyncLimit = stage.DefaultSyncLimit
)

const (
	defaultQuorumPort   = 2888
	defaultElectionPort = 3888
	// podRemoveAfter is the default for members.removeAfter in Kubernetes. It is longer than Kubernetes takes to replace a pod whose node
	// has failed.
	podRemoveAfter = 10 * time.Minute
)

// OwnAddress parses Address. The result's Host is empty if Address does not specify one.
func (j *Join) OwnAddress() (messages.MemberAddress, error) {
	a := messages.MemberAddress{QuorumPort: defaultQuorumPort, ElectionPort: defaultElectionPort}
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

var errOwnAddress = errors.New("expected host, host:quorumPort:electionPort or :quorumPort:electionPort, for example zk4:2888:3888")

// applyJoin determines whether this server has joined or will join an ensemble. If so, it fills in the ensemble settings that the
// configuration does not set.
func (l *loader) applyJoin() {
	c, j, e := l.cfg, &l.cfg.Join, &l.cfg.Ensemble
	j.Observer = strings.EqualFold(l.entries["peerType"].value, messages.Observer.String())
	if len(e.Membership.Members) > 0 || e.DynamicFile != "" {
		if len(j.Hosts) > 0 {
			l.fail("join", "the configuration already lists the members: remove either the server.N lines or this setting")
		}
		for _, key := range []string{"members.removeAfter", "members.leaveAtStop"} {
			l.warnIf(key, func(string) string {
				if e.ReconfigEnabled {
					return ""
				}
				return "has no effect without reconfigEnabled=true"
			})
		}
		l.warnIf("join.address", func(string) string { return "has no effect, because the server.N lines specify this server's address" })
		l.checkListedBootstrap()
		return
	}
	if c.Data.Dir != "" {
		l.readJoined()
	}
	if !c.Joining() {
		l.warnIf("join.address", func(string) string { return "has no effect without join: this server runs standalone" })
		if j.BootstrapExpect > 1 {
			l.fail("bootstrapExpect", "this server cannot discover the other members and would run standalone: add --join or server.N lines")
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
		l.fail("reconfigEnabled", "must be true on a server that joins an ensemble, and on all other members")
	}
	e.StandaloneEnabled, e.ReconfigEnabled = false, true
	for key, limit := range map[string]*int{"initLimit": &e.InitLimit, "syncLimit": &e.SyncLimit} {
		if _, set := l.entries[key]; !set {
			*limit = map[string]int{"initLimit": UsualInitLimit, "syncLimit": UsualSyncLimit}[key]
		}
	}
	// No operator has chosen the addresses of such members, which are often the names of containers that clients cannot reach.
	if _, set := l.entries["hideClientAddresses"]; !set {
		c.Client.HideAddresses = true
	}
	l.applyPod()
}

// checkListedBootstrap compares bootstrapExpect with the server.N lines. A server that has data is not checked, because it has already
// bootstrapped and its ensemble may have shrunk since.
func (l *loader) checkListedBootstrap() {
	c := l.cfg
	voters := len(c.Ensemble.Membership.Voters())
	if voters > 0 && c.Join.BootstrapExpect > voters && !l.hasData(c.Data.Dir) {
		l.fail("bootstrapExpect", fmt.Sprintf("the server.N lines list too few voters, so no ensemble could start: use %d", voters))
	}
}

// applyPod sets the defaults for servers in Kubernetes pods. They need automatic removal because a pod can disappear permanently
// without notice.
func (l *loader) applyPod() {
	j := &l.cfg.Join
	if j.Pod = l.env["KUBERNETES_SERVICE_HOST"] != ""; !j.Pod {
		return
	}
	if _, set := l.entries["members.removeAfter"]; !set {
		j.RemoveAfter = podRemoveAfter
	}
}

// readJoined loads the membership from the file that an earlier start wrote at JoinedPath.
func (l *loader) readJoined() {
	c := l.cfg
	path := c.JoinedPath()
	text, err := l.in.readFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return
	}
	if err != nil {
		l.problems = append(l.problems, Problem{Source: path, Text: "cannot read the file: " + err.Error()})
		return
	}
	m, observer, err := ParseJoined(string(text))
	if err != nil {
		l.transient = errDataDir
		l.problems = append(l.problems, Problem{Source: path, Text: "cannot determine which ensemble this server has joined: " + err.Error() +
			"; remove the file and restart with --join and a host of the ensemble"})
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
			return fmt.Errorf("invalid host %q: expected host or host:port, with IPv6 addresses in brackets", text)
		}
		host = name
		if n, err := strconv.Atoi(port); err != nil || n < 1 || n > 65535 {
			return fmt.Errorf("invalid port %q; allowed: 1 to 65535", port)
		}
	}
	if host == "" || strings.ContainsAny(host, " /=;") {
		return fmt.Errorf("invalid host %q: expected host or host:port", text)
	}
	return nil
}
