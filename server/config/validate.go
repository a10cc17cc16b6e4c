package config

import (
	"crypto/fips140"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"net"
	"net/netip"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/textfile"
)

// applyServers reads the lines of the ensemble, from the main sources or from the dynamic file, and this server's id.
func (l *loader) applyServers() {
	e := &l.cfg.Ensemble
	lines := l.membershipLines()
	if e.DynamicFile == "" {
		e.Membership = buildMembership(lines, l.problem)
		l.applyID()
		return
	}
	if len(lines) > 0 {
		l.problem(lines[0], "server, group and weight lines are not allowed together with dynamicConfigFile; move them to "+
			e.DynamicFile)
		return
	}
	membership, warnings, err := loadDynamic(e.DynamicFile, l.in.readText)
	l.warnings = append(l.warnings, warnings...)
	var wrong *Error
	switch {
	case errors.As(err, &wrong):
		l.problems = append(l.problems, wrong.Problems...)
	case err != nil:
		l.problem(l.entries["dynamicConfigFile"], strings.TrimPrefix(err.Error(), "configuration: "))
	default:
		e.Membership = membership
		l.applyID()
	}
}

func (l *loader) membershipLines() []sourceEntry {
	var lines []sourceEntry
	for _, name := range l.sortedNames() {
		if isMembershipKey(name) {
			lines = append(lines, l.entries[name])
		}
	}
	return lines
}

// applyID finds this server's id: in the file dataDir/myid, else in the key myid. A standalone server has none unless one is
// given. Both at once must agree, since an id that changes lets a server vote twice; but the variable of an image is for the first
// start alone, which writes the file there.
func (l *loader) applyID() {
	c := l.cfg
	entry, given := l.entries["myid"]
	c.Ensemble.HasID = given
	if c.Data.Dir == "" {
		return
	}
	path := filepath.Join(c.Data.Dir, "myid")
	s, err := l.in.readFile(path) // a crash can leave NUL bytes, which count as a missing id
	if errors.Is(err, fs.ErrNotExist) {
		l.firstServer()
		return
	}
	if err != nil {
		l.idProblem = &Problem{Source: path, Text: "cannot read the file: " + err.Error()}
		l.problems = append(l.problems, *l.idProblem)
		return
	}
	first, _, _ := strings.Cut(string(textfile.ToUTF8(s)), "\n")
	first = strings.TrimSpace(first)
	id, err := strconv.Atoi(first)
	switch {
	case err != nil || id < 0 || id > messages.MaxServerID:
		text := fmt.Sprintf("invalid server id %.20q", first)
		if strings.Trim(first, "\x00") == "" {
			text = "no server id, because the line is empty or has only zero bytes"
		}
		text += fmt.Sprintf("; the first line must be a number from 1 to %d", messages.MaxServerID)
		l.idProblem = &Problem{Source: path + ":1", Text: text}
		// A server without an ensemble does not need its id; a stray file must not keep it from starting.
		if len(c.Ensemble.Membership.Members) == 0 {
			l.warnings = append(l.warnings, Warning{Source: path + ":1", Text: text})
			return
		}
		l.problems = append(l.problems, *l.idProblem)
	case given && id != c.Ensemble.MyID && entry.origin.kind == originZoo && entry.origin.name != "ZOOKEEPER_SERVER_ID":
		l.warn(entry.origin, "", fmt.Sprintf("id %d is ignored because %s contains %d and takes precedence, as in ZooKeeper's "+
			"images", c.Ensemble.MyID, path, id))
		c.Ensemble.MyID = id
	case given && id != c.Ensemble.MyID:
		l.problem(entry, fmt.Sprintf("conflicts with %s, which contains %d; a server's id must never change, so remove the incorrect "+
			"value", path, id))
	default:
		c.Ensemble.MyID, c.Ensemble.HasID = id, true
	}
}

// firstServer gives a member the id that ZooKeeper's images give it if nothing says another one.
func (l *loader) firstServer() {
	e := &l.cfg.Ensemble
	entry := l.entries["server.1"]
	if e.HasID || entry.origin.name != "ZOO_SERVERS" || !e.Distributed() {
		return
	}
	l.warn(entry.origin, "", "ZOO_MY_ID is not set and there is no myid file: using server id 1, as ZooKeeper's images do")
	e.MyID, e.HasID = 1, true
}

// resolve replaces each "derive it" by the number it stands for.
func (c *Config) resolve() {
	s := &c.Session
	if s.MinTimeout < 0 {
		s.MinTimeout = 2 * s.Tick
	}
	if s.MaxTimeout < 0 {
		s.MaxTimeout = 20 * s.Tick
	}
	if c.Data.LogDir == "" {
		c.Data.LogDir = c.Data.Dir
	}
	if c.Log.MaxQueuePoll < 0 {
		c.Log.MaxQueuePoll = c.Log.FlushDelay / 3
	}
	const leastExtra = 1024
	if c.Limits.FrameExtra == 0 {
		c.Limits.FrameExtra = c.Limits.FrameMax
	}
	c.Limits.FrameExtra = max(c.Limits.FrameExtra, leastExtra)
	if c.Data.SnapCompression == "gz" || c.Data.SnapCompression == "snappy" {
		c.Data.SnapCompression = "zstd"
	}
	c.resolveAdminTLS()
	class := strings.ToLower(c.Metrics.ClassName)
	c.Metrics.Enabled = class == "prometheus" || strings.HasSuffix(class, ".prometheusmetricsprovider")
	if c.Session.ReadOnlyMode && !c.Admin.FourLetterAllowed("isro") {
		c.Admin.FourLetterWhitelist = append(c.Admin.FourLetterWhitelist, "isro")
	}
	c.Purge.RetainCount = max(c.Purge.RetainCount, leastSnapshots)
	c.Client.Address = anyAddress(c.Client.Address)
	c.Client.SecureAddress = anyAddress(c.Client.SecureAddress)
	e := &c.Ensemble
	if e.ConnectLimit == 0 {
		e.ConnectLimit = e.InitLimit
	}
	if e.QuorumConnTimeout < 0 {
		e.QuorumConnTimeout = time.Duration(e.SyncLimit) * s.Tick
	}
	if self, ok := e.Self(); ok {
		e.Observer = self.Role == messages.Observer
		c.takeClientPort(self)
	} else if len(e.Membership.Members) == 1 && e.StandaloneEnabled {
		// A lone server needs no myid to know which line is its own.
		c.takeClientPort(e.Membership.Members[0])
	}
}

// takeClientPort obeys the client port of this server's own line. A clientPort that says another one stays, and validate compares both.
func (c *Config) takeClientPort(self messages.Member) {
	// The line of a server that has joined only records an earlier configuration, so it must not reopen a port that was removed since.
	if c.Join.Joined && c.Client.Port == noPort && c.Client.SecurePort != noPort {
		return
	}
	if self.SecurePort != 0 && !c.IsSet("secureClientPort") && (!c.Join.Joined || c.ClientTLS.KeyStore != "" || c.Client.Port == noPort) {
		c.Client.SecurePort, c.Client.SecureAddress = self.SecurePort, anyAddress(self.SecureAddress)
	}
	if self.ClientPort == 0 || c.IsSet("clientPort") && c.Client.Port != 0 && c.Client.Port != self.ClientPort {
		return
	}
	c.Client.Port = self.ClientPort
	if !c.IsSet("clientPortAddress") {
		c.Client.Address = anyAddress(self.ClientAddress)
	}
}

// leastSnapshots is the smallest number of snapshots to keep: one that may be damaged, one to fall back to, one being sent.
const leastSnapshots = 3

// anyAddress gives "all interfaces" its one form.
func anyAddress(host string) string {
	host = strings.TrimSuffix(strings.TrimPrefix(host, "["), "]")
	if ip := net.ParseIP(host); ip != nil && ip.IsUnspecified() && ip.To4() != nil {
		return ""
	}
	return host
}

// validate checks what one value alone does not show. Rules that hold for every server come first, then those of ensembles.
func (l *loader) validate() {
	c := l.cfg
	if c.Data.Dir == "" {
		l.fail("dataDir", "must be set: the directory for snapshots and the transaction log")
	}
	if fips140.Enforced() && (c.SASL.StoredUsers || c.SASL.InitialUsers != "") {
		l.warn(sourcePlace{kind: originDefault, name: "GODEBUG"}, "users.stored", "stored users need MD5, which FIPS 140-only mode forbids")
	}
	if c.Session.MinTimeout > c.Session.MaxTimeout {
		l.fail("minSessionTimeout", fmt.Sprintf("the minimum session timeout (%d ms) is greater than the maximum (%d ms)",
			c.Session.MinTimeout.Milliseconds(), c.Session.MaxTimeout.Milliseconds()))
	}
	if c.Session.MaxTimeout.Milliseconds() > math.MaxInt32 {
		l.fail("tickTime", fmt.Sprintf("the maximum session timeout would be %d ms, but the protocol allows at most %d; set maxSessionTimeout "+
			"or reduce tickTime", c.Session.MaxTimeout.Milliseconds(), math.MaxInt32))
	}
	if c.Limits.FrameMax > math.MaxInt32 {
		l.fail("jute.maxbuffer", fmt.Sprintf("out of range; allowed: 1 to %d bytes", math.MaxInt32))
	}
	if url := c.Admin.CommandURL; !strings.HasPrefix(url, "/") || len(url) < 2 {
		l.fail("admin.commandURL", "must be a path such as /commands")
	}
	if c.Access.EnforceAuth && len(c.Access.EnforceSchemes) == 0 {
		l.fail("enforce.auth.enabled", "requires enforce.auth.schemes, for example digest")
	}
	if super := c.Access.SuperDigest; super != "" && !strings.Contains(super, ":") {
		l.fail("DigestAuthenticationProvider.superDigest", "not of the form super:<base64 of the SHA1 of super:password>")
	}
	l.validateMemoryLimits()
	l.validateClientPort()
	l.validateClientTLS()
	l.validateImport()
	l.validateEnsemble()
	l.validateZoneKeys()
	l.validateAdminTLS()
	l.validateJavaTLS()
	l.validateBackup()
	l.validateConsole()
	l.validateEncoding()
	l.remark()
	l.collectProviders()
	l.validateSASL()
}

func (l *loader) validateImport() {
	text := l.cfg.Data.AllowPartialAt
	if _, err := strconv.ParseUint(text, 0, 64); text != "" && err != nil {
		l.fail("import.allowPartialAt", "must be the zxid from the error that refused the import, such as 0x2a")
	}
}

// hasData tells whether a folder holds Troupe's data.
func (l *loader) hasData(dir string) bool {
	_, err := l.in.readFile(filepath.Join(dir, "troupe", "format"))
	return err == nil
}

// fail reports a problem of a key, with the place of its value if it was set.
func (l *loader) fail(name, text string) {
	entry, ok := l.entries[name]
	if ok {
		l.problem(entry, text)
		return
	}
	l.problems = append(l.problems, Problem{Source: l.in.path, Text: name + ": " + text})
}

func (l *loader) validateClientPort() {
	c := l.cfg
	if c.Client.Port == noPort {
		_, listed := c.Ensemble.Self()
		mayBeUnlisted := c.Ensemble.HasID && (c.Ensemble.ReconfigEnabled || l.hasData(c.Data.Dir))
		if !listed && !mayBeUnlisted && slices.ContainsFunc(c.Ensemble.Membership.Members, hasClientPort) {
			return // The port is in this server's line, and that this can't be found is said already.
		}
		if c.Client.SecurePort == noPort {
			l.fail("clientPort", "must be set: the port for clients, for example clientPort=2181")
		}
		return
	}
	self, ok := c.Ensemble.Self()
	if !ok || self.ClientPort == 0 || !c.IsSet("clientPort") || c.Join.Joined { // a server that has joined updates its own line
		return
	}
	address := anyAddress(self.ClientAddress)
	if self.ClientPort != c.Client.Port || (c.Client.Address != "" && address != c.Client.Address) {
		l.fail("clientPort", fmt.Sprintf("the server.%d line sets the client address to %s, but this server would listen on %s; remove one of "+
			"the two", self.ID, self.Client(), c.ClientListen()))
	}
}

func hasClientPort(m messages.Member) bool { return m.ClientPort != 0 }

func (l *loader) validateEnsemble() {
	c, e := l.cfg, &l.cfg.Ensemble
	for _, text := range checkMembership(e.Membership, e.StandaloneEnabled) {
		l.problems = append(l.problems, Problem{Source: l.membershipSource(), Text: text})
	}
	if !e.StandaloneEnabled && len(e.Membership.Members) == 0 && !c.Pending() {
		l.fail("standaloneEnabled", "false requires at least one server.N line")
	}
	if c.Nodes.ExtendedTypes {
		for _, s := range e.Membership.Members {
			if s.ID == messages.MaxServerID {
				l.problems = append(l.problems, Problem{Source: l.membershipSource(),
					Text: "server id 255 is not allowed when TTL nodes are enabled; set extendedTypesEnabled=false or use an id up to 254"})
			}
		}
	}
	if !e.Distributed() && !c.Pending() {
		return
	}
	for _, limit := range []string{"initLimit", "syncLimit"} {
		if value := map[string]int{"initLimit": e.InitLimit, "syncLimit": e.SyncLimit}[limit]; value < 1 {
			l.fail(limit, "must be set in an ensemble; allowed: 1 or more ticks")
		}
	}
	l.validateQuorumTLS()
	l.validateQuorumSASL()
	if c.Data.Dir == "" || c.Pending() {
		return // Where the file myid should be isn't known either, or who this server is.
	}
	myidPath := filepath.Join(c.Data.Dir, "myid")
	if !e.HasID && l.idProblem != nil {
		if !slices.Contains(l.problems, *l.idProblem) {
			l.problems = append(l.problems, *l.idProblem)
		}
		return
	}
	if !e.HasID {
		if len(l.problems) == 0 && !l.hasData(c.Data.Dir) {
			l.transient = errDataDir // a volume that is not mounted yet looks the same
		}
		l.problems = append(l.problems, Problem{Source: myidPath,
			Text: "file not found: an ensemble member needs this file, containing the N of its server.N line; alternatively, set myid=N"})
		return
	}
	if _, ok := e.Self(); !ok && e.MyID == 0 {
		l.problems = append(l.problems, Problem{Source: myidPath, Text: "invalid server id 0; allowed in an ensemble: 1 to 255"})
	} else if !ok {
		text := fmt.Sprintf("this server's id is %d, but there is no server.%d line", e.MyID, e.MyID)
		switch {
		case e.ReconfigEnabled:
			l.warnings = append(l.warnings, Warning{Source: myidPath, Text: text + "; it must be added by a reconfiguration"})
		case l.hasData(c.Data.Dir):
			l.warnings = append(l.warnings, Warning{Source: myidPath, Text: text + "; it leaves the ensemble when that list takes effect"})
		default:
			l.problems = append(l.problems, Problem{Source: myidPath, Text: text})
		}
	}
}

// hostName matches a DNS name.
var hostName = regexp.MustCompile(`^[\w-]+(\.[\w-]+)*\.?$`)

// validateZoneKeys checks only the form of leader.prefer, because the membership may change. The status notes entries that match no voter.
func (l *loader) validateZoneKeys() {
	c := l.cfg
	for _, entry := range c.Ensemble.LeaderPrefer {
		_, errIP := netip.ParseAddr(strings.Trim(entry, "[]"))
		id, errID := strconv.Atoi(entry)
		if (errIP != nil && !hostName.MatchString(entry)) || (errID == nil && (id < 1 || id > messages.MaxServerID)) {
			l.fail("leader.prefer", fmt.Sprintf("invalid entry %q: expected server ids from 1 to %d, or hosts without a port, separated by commas",
				entry, messages.MaxServerID))
		}
	}
	standalone := !c.Ensemble.Distributed() && !c.Pending()
	if standalone && len(c.Ensemble.LeaderPrefer) > 0 {
		l.warnIf("leader.prefer", func(string) string { return "has no effect, because this server runs standalone" })
	}
}

func (l *loader) membershipSource() string {
	if l.cfg.Ensemble.DynamicFile != "" {
		return l.cfg.Ensemble.DynamicFile
	}
	for _, line := range l.membershipLines() {
		return line.origin.String()
	}
	return l.in.path
}
