package server

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/feature/join"
	"github.com/troupekeeper/troupe/server/members"
	"github.com/troupekeeper/troupe/server/tool/sleep"
)

// Join finds the ensemble for a configuration that has the "join" setting, and returns the options to pass to New. It blocks until the
// server is a member of an ensemble or ctx is done. The membership is stored in the data directory, so later starts do not need the
// other servers, unless "join.address" has changed. For a server that never joins, the options are returned unchanged.
func Join(ctx context.Context, o Options) (Options, error) {
	o = o.complete()
	if !o.Config.Pending() {
		return moveIfNeeded(ctx, o)
	}
	if err := checkTakenOver(o.FS, o.Config); err != nil {
		return o, err
	}
	text, err := disk.ReadSmallFile(o.FS, o.Config.JoinedPath(), joinedLimit)
	first := errors.Is(err, fs.ErrNotExist)
	if first {
		text, err = keepMembership(o)
		first = err == nil && text == nil
	}
	if first {
		text, err = findAndRemember(ctx, o)
	}
	if err != nil {
		return o, err
	}
	// A configuration loaded from real files gets here only on the first start. On later starts the loader has already read the "joined"
	// file, so the configuration is not pending.
	id, err := readID(o)
	if err != nil {
		return o, err
	}
	joined, err := o.Config.AsJoined(id, string(text))
	if err != nil {
		return o, err
	}
	if o.Config = joined; first {
		return o, nil
	}
	return moveIfNeeded(ctx, o)
}

// newCandidate returns a server that is not a member yet, and the candidate that queries other servers for it.
func newCandidate(o Options) (*Server, *join.Candidate, error) {
	s := &Server{o: o, config: o.Config, log: o.Log, started: time.Now(), failed: make(chan error, 1), board: &cluster.StatusBoard{}}
	j := o.Config.Join
	token, err := o.Config.JoinToken()
	return s, &join.Candidate{
		Hosts: j.Hosts, Observer: j.Observer, BootstrapExpect: j.BootstrapExpect, Token: token, Clock: o.Clock, Log: s.joinLog(),
	}, err
}

// startCalls starts the parts of a server that make calls, and returns the function that stops them.
func (s *Server) startCalls() (stop func()) {
	s.startRuntime()
	s.members = members.New(members.Options{}) // this server has no id and knows no members yet
	return func() {
		s.closeCalls()
		s.stopActor(s.listener)
		s.stopLoops()
		s.runtime.System.Shutdown()
	}
}

// findAndRemember finds the ensemble, stores it, and returns the contents of the "joined" file.
func findAndRemember(ctx context.Context, o Options) ([]byte, error) {
	if err := join.CheckDataVolume(o.FS, o.Config); err != nil {
		return nil, err
	}
	s, c, err := newCandidate(o)
	if err != nil {
		return nil, err
	}
	j := o.Config.Join
	if _, err := s.prepareImport(); err != nil {
		return nil, err
	}
	c.Standing = s.standing()
	unused := persistence.OpenUnused(o.FS, o.Config.Data.Dir, o.Config.Data.LogDir)
	if unused != nil {
		defer func() { _ = unused.Close() }()
		c.Standing = join.Empty
	}
	id, m, err := s.findEnsemble(ctx, c)
	if err == nil && unused != nil {
		err = s.discard(unused)
	}
	if err != nil {
		return nil, fmt.Errorf("join: %w", err)
	}
	j.BootstrapExpect = c.BootstrapExpect
	text := []byte(j.Text(m))
	if err := rememberEnsemble(o, id, m.Version == 0, text); err != nil {
		return nil, fmt.Errorf("store the ensemble membership in %s: %w", o.Config.Data.Dir, err)
	}
	return text, nil
}

const joinedLimit = 1 << 20

// validJoined reports whether a server could start with these contents in its "joined" file.
func validJoined(text []byte) bool {
	m, _, err := config.ParseJoined(string(text))
	return err == nil && len(m.Members) > 0
}

func idPath(o Options) string { return filepath.Join(o.Config.Data.Dir, "myid") }

func readID(o Options) (messages.ServerID, error) {
	text, err := disk.ReadSmallFile(o.FS, idPath(o), joinedLimit)
	if err != nil {
		return 0, err
	}
	id, err := strconv.ParseUint(strings.TrimSpace(string(text)), 10, 8)
	return messages.ServerID(id), err
}

// rememberEnsemble stores the membership in the data directory. It writes the "joined" file last, because that file makes this server a
// member. The other files may already exist from an interrupted attempt.
func rememberEnsemble(o Options, id messages.ServerID, founder bool, joined []byte) error {
	if err := disk.MkdirDurable(o.FS, o.Config.Data.Dir); err != nil {
		return err
	}
	if stored, err := readID(o); err != nil || stored != id {
		if err := disk.WriteFileAtomic(o.FS, idPath(o), []byte(strconv.Itoa(int(id))+"\n")); err != nil {
			return err
		}
	}
	// Only a founder may vote with an empty data directory, and only at its first start. After that, an empty directory means that the
	// data was lost.
	permit := filepath.Join(o.Config.Data.Dir, "initialize")
	err := disk.RemoveIfExists(o.FS, permit)
	if err == nil && founder {
		err = disk.WriteFileAtomic(o.FS, permit, nil)
	}
	if err != nil {
		return err
	}
	return disk.WriteFileAtomic(o.FS, o.Config.JoinedPath(), joined)
}

// findEnsemble queries the configured hosts. It starts only the parts of a server that are needed to make and receive calls.
func (s *Server) findEnsemble(ctx context.Context, c *join.Candidate) (id messages.ServerID, m messages.Membership, err error) {
	// Report a port that is in use before any membership changes.
	ports, err := s.openClientPorts()
	if err != nil {
		return 0, m, err
	}
	line := s.ownLine(ports)
	ports.Close()
	defer s.startCalls()()
	stopProbes := s.serveEarlyProbes("waiting to join an ensemble", c.Waits)
	defer stopProbes()
	if c.Process, err = s.process(); err != nil {
		return 0, m, err
	}
	if err := s.openNetwork(); err != nil {
		return 0, m, err
	}
	s.members.ShareNames(s.ports.network)
	if line.Addresses[0].Host, err = s.ownHost(ctx, line.Addresses[0].Host); err != nil {
		return 0, m, err
	}
	c.Calls, c.Line = s.members, line
	if c.Standing == join.Empty {
		if c.Seed, err = s.seed(); err != nil {
			return 0, m, err
		}
	}
	if c.Pod = podNumber(s.config.Join); c.Pod >= 0 {
		c.Line.ID = messages.ServerID(c.Pod + 1)
	}
	if s.config.Ensemble.HasID {
		c.Line.ID = messages.ServerID(s.config.Ensemble.MyID)
	}
	c.Listen()
	if err := s.listenForCalls(line.Addresses[0], c.Watch); err != nil {
		return 0, m, err
	}
	return c.Find(ctx)
}

// process generates the random number that identifies this process.
func (s *Server) process() (uint64, error) {
	var b [8]byte
	if _, err := io.ReadFull(s.o.Random, b[:]); err != nil {
		return 0, fmt.Errorf("generate a process identifier: %w", err)
	}
	return binary.BigEndian.Uint64(b[:]) | 1, nil
}

// ownLine returns this server's membership entry, without its id and role.
func (s *Server) ownLine(ports *clientPorts) messages.Member {
	address, _ := s.config.Join.OwnAddress() // validated when the configuration was read
	m := messages.Member{Addresses: []messages.MemberAddress{address}}
	at := func(configured, actual string) (host string, port int) {
		_, text, _ := net.SplitHostPort(actual)
		port, _ = strconv.Atoi(text)
		if host = configured; host == "" {
			host = "0.0.0.0"
		}
		return host, port
	}
	if ports.plain != nil {
		m.ClientAddress, m.ClientPort = at(s.config.Client.Address, ports.plain.Addr())
	}
	if ports.secure != nil {
		m.SecureAddress, m.SecurePort = at(s.config.Client.SecureAddress, ports.secure.Addr())
	}
	return m
}

// standing reports whether the data directory already holds data.
func (s *Server) standing() join.Standing {
	if _, err := s.o.FS.Stat(filepath.Join(s.config.Data.Dir, "troupe", "format")); err == nil {
		return join.Stored
	}
	return join.Empty
}

// seed returns a string that identifies the data that this server will load into its empty data directory, or "" if there is no such
// data. All founders must have the same seed, because otherwise two empty servers could outvote the server that has the data.
func (s *Server) seed() (string, error) {
	if s.o.Restore != "" {
		t, _, err := s.o.loadRestore()
		if err != nil {
			return "", fmt.Errorf("start from a backup: %w", err)
		}
		// The text differs from that of release 0.7, which does not raise the counters and would start with another tree.
		return fmt.Sprintf("raised backup %v %v", t.LastZxid(), t.Digest()), nil
	}
	if names, _ := s.o.FS.ReadDir(filepath.Join(s.config.Data.Dir, "version-2")); len(names) > 0 {
		return "ZooKeeper", nil
	}
	return "", nil
}

// podNumber returns the StatefulSet ordinal at the end of the host name, or -1 if there is none. Outside Kubernetes, a host name such
// as zk-2 counts as a pod name only if the "join" setting lists the corresponding pod 0 (zk-0).
func podNumber(j config.Join) int {
	name, err := os.Hostname()
	if err != nil {
		return -1
	}
	name, _, _ = strings.Cut(name, ".")
	dash := strings.LastIndexByte(name, '-')
	n, err := strconv.Atoi(name[dash+1:])
	if dash < 1 || err != nil || n < 0 || n >= messages.MaxServerID-1 {
		return -1
	}
	first := func(host string) bool {
		host, _, _ = strings.Cut(host, ":")
		host, _, _ = strings.Cut(host, ".")
		return host == name[:dash]+"-0"
	}
	if !j.Pod && !slices.ContainsFunc(j.Hosts, first) {
		return -1
	}
	return n
}

// resolveInterval is the time between attempts to resolve this server's own name.
const resolveInterval = 500 * time.Millisecond

// ownHost returns the name under which other servers reach this one. It waits until the name resolves.
func (s *Server) ownHost(ctx context.Context, host string) (string, error) {
	local := func(text string) bool {
		name, _, err := net.SplitHostPort(text)
		if err != nil {
			name = strings.Trim(text, "[]")
		}
		ip := net.ParseIP(name)
		return name == "localhost" || ip != nil && ip.IsLoopback()
	}
	outside := slices.ContainsFunc(s.config.Join.Hosts, func(h string) bool { return !local(h) })
	if host == "" && !outside {
		return "127.0.0.1", nil
	}
	name := host
	if name == "" {
		var err error
		if name, err = os.Hostname(); err != nil {
			return "", fmt.Errorf("determine this server's host name (or set join.address): %w", err)
		}
	}
	log := s.log.With().Str("component", "join").Logger()
	var waitLog join.Calm
	for {
		r := s.members.Lookup(ctx, name)
		addresses, err := r.Values, r.Err
		if err == nil {
			if outside && !s.config.Ensemble.ListenOnAllIPs && slices.ContainsFunc(addresses, local) {
				log.Warn().Msgf("%s resolves to %s here, which other machines cannot reach: set join.address or quorumListenOnAllIPs=true",
					name, addresses[0])
			}
			if host == "" {
				name = fullName(ctx, name, addresses)
				s.members.Lookup(ctx, name) // binding the ports does not wait for a slow lookup
			}
			return name, nil
		}
		waitLog.Say(&log, time.Since(s.started).Milliseconds(), "this server's own host name does not resolve yet: "+err.Error())
		if sleep.For(ctx, resolveInterval) != nil {
			return "", fmt.Errorf("resolve this server's own host name: %w", err)
		}
	}
}

// fullName returns the fully qualified host name if a reverse lookup finds one. Other pods cannot resolve a pod's short name.
func fullName(ctx context.Context, name string, addresses []string) string {
	for _, address := range addresses {
		names, _ := net.DefaultResolver.LookupAddr(ctx, address)
		for _, full := range names {
			if full = strings.TrimSuffix(full, "."); strings.HasPrefix(full, name+".") {
				return full
			}
		}
	}
	return name
}

// listenForCalls accepts calls on this server's election port before it is a member.
func (s *Server) listenForCalls(at messages.MemberAddress, wrap func(engine.Acceptor) engine.Acceptor) error {
	self := link.Identity{Incarnation: 1}
	pid, err := s.connectCalls(self, s.ports.network)
	if err != nil {
		return err
	}
	host := at.Host
	if s.config.Ensemble.ListenOnAllIPs {
		host = ""
	}
	address := net.JoinHostPort(host, strconv.Itoa(at.QuorumPort))
	quorum, err := s.ports.network.Listen(address) // not needed yet, but a conflict should be reported now
	if err != nil {
		return config.ListenError("join.address", address, err)
	}
	quorum.Close()
	address = net.JoinHostPort(host, strconv.Itoa(at.ElectionPort))
	acceptor, err := s.ports.network.Listen(address)
	if err != nil {
		return config.ListenError("join.address", address, err)
	}
	targets := []link.SetTarget{{Purpose: messages.ForCalls, Target: pid}}
	props := link.NewListener(s.runtime, wrap(acceptor), self, targets, link.DefaultListenerOptions())
	s.listener, err = s.runtime.System.Root.SpawnNamed(props, "listener")
	return err
}

// joinLog returns the logger for members joining and leaving.
func (s *Server) joinLog() zerolog.Logger { return s.log.With().Str("component", "join").Logger() }
