//go:build unix

package subject

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/bench/client"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/server/tool/freeport"
)

// The servers of a subject while they run: one, or an ensemble.

// upLimit is how long servers may take until they serve.
const upLimit = time.Minute

// Layout says how many servers a subject gets, and where.
type Layout struct {
	// Servers is the number of those that vote, 1 for one that runs alone, and
	// Observers that of those without a vote.
	Servers, Observers int
	// Dir is where the servers keep their data, LogDir gets their output.
	Dir, LogDir string
	// TLS secures all ports. Nil means plaintext.
	TLS *TLS
	// RoundTrip is added to the round trip between any two members, by relays in this process. Client connections are not delayed.
	RoundTrip time.Duration
}

// Servers are those of one subject, each with a folder of its own.
type Servers struct {
	Subject      Subject
	Home, logDir string
	Members      []Member
	processes    []*Process // nil where one was killed
	leading      int        // who led when all served last
	relayed      []Member   // Members with the ports of their relays; nil if the links are not delayed
	releases     []func()   // give the ports back and stop the relays
}

// With runs a function with fresh servers on empty folders. If ctx has ended, it kills them afterwards instead of waiting for a
// shutdown, because their data is discarded.
func With(ctx context.Context, of Subject, l Layout, use func(*Servers) error) error {
	home, err := os.MkdirTemp(l.Dir, "run-*")
	if err != nil {
		return err
	}
	defer os.RemoveAll(home)
	s, err := Start(ctx, of, l, home)
	if err != nil {
		return err
	}
	return errors.Join(use(s), s.stop(ctx))
}

// Start starts a subject and waits until all its servers serve.
func Start(ctx context.Context, of Subject, l Layout, home string) (*Servers, error) {
	home, err := filepath.Abs(home) // Each server runs in its own directory, where a relative path would be wrong.
	if err != nil {
		return nil, fmt.Errorf("resolve the servers' directory: %w", err)
	}
	ports, release, err := freeport.Reserve(3 * (l.Servers + l.Observers))
	if err != nil {
		return nil, err
	}
	s := &Servers{Subject: of, Home: home, logDir: l.LogDir, Members: newMembers(ports, l.TLS), releases: []func(){release}}
	for i := range l.Observers {
		s.Members[len(s.Members)-1-i].Observer = true
	}
	s.processes = make([]*Process, len(s.Members))
	if l.RoundTrip > 0 {
		if err := s.delayLinks(l.RoundTrip); err != nil {
			return nil, errors.Join(err, s.Stop())
		}
	}
	for i := range s.Members {
		if err := s.StartMember(i); err != nil {
			return nil, errors.Join(err, s.Stop())
		}
	}
	if _, err := s.Await(ctx); err != nil {
		return nil, errors.Join(err, s.Stop())
	}
	return s, nil
}

// newMembers gives each server three of the ports.
func newMembers(ports []int, t *TLS) []Member {
	members := make([]Member, len(ports)/3)
	for i := range members {
		p := ports[3*i:]
		members[i] = Member{ID: i + 1, ClientPort: p[0], QuorumPort: p[1], ElectionPort: p[2], TLS: t}
	}
	return members
}

// StartMember starts one server, on what its folder holds.
func (s *Servers) StartMember(i int) error {
	argv, err := s.command(i)
	if err != nil {
		return err
	}
	s.processes[i], err = StartProcess(argv, s.folder(i), s.logPath(i))
	return err
}

// command writes the configuration of one server and returns how to start it.
func (s *Servers) command(i int) ([]string, error) {
	if err := os.MkdirAll(s.folder(i), 0o755); err != nil {
		return nil, fmt.Errorf("create the server's directory: %w", err)
	}
	return s.Subject.Command(s.folder(i), s.membersOf(i), i)
}

// folder is where one server lives.
func (s *Servers) folder(i int) string {
	if len(s.Members) == 1 {
		return s.Home
	}
	return filepath.Join(s.Home, strconv.Itoa(s.Members[i].ID))
}

// logPath is where its output goes, that of all rounds into one file.
func (s *Servers) logPath(i int) string {
	name := s.Subject.Name
	if len(s.Members) > 1 {
		name += "-" + strconv.Itoa(s.Members[i].ID)
	}
	return filepath.Join(s.logDir, name+".log")
}

// Await waits until every server opens sessions and one of several leads, and
// returns which. It gives up when a server ends.
func (s *Servers) Await(ctx context.Context) (leader int, err error) {
	deadline := time.Now().Add(upLimit)
	for i, m := range s.Members {
		up := func(ctx context.Context) error { return awaitUp(ctx, m, time.Until(deadline)) }
		if err := s.processes[i].await(ctx, up); err != nil {
			return 0, fmt.Errorf("server %d of %d: %w; see %s", m.ID, len(s.Members), err, s.logPath(i))
		}
	}
	if len(s.Members) == 1 {
		return 0, nil
	}
	err = retry(ctx, deadline, func() error {
		s.leading, err = s.Leader()
		return err
	})
	return s.leading, err
}

// Leader asks every server for its role and returns which one leads. The error
// says that this isn't one, or that another one follows nobody.
func (s *Servers) Leader() (int, error) {
	found := -1
	for i, m := range s.Members {
		access := m.TLS.Access()
		mode, err := access.Mode(m.address(), 2*time.Second)
		switch {
		case err != nil:
			return 0, err
		case mode == "leader" && found >= 0:
			return 0, fmt.Errorf("both server %d and server %d report being the leader", s.Members[found].ID, m.ID)
		case mode == "leader":
			found = i
		case mode != m.learnerMode():
			return 0, fmt.Errorf("server %d is in mode %q, want leader or %s", m.ID, mode, m.learnerMode())
		}
	}
	if found < 0 {
		return 0, errors.New("no server is the leader")
	}
	return found, nil
}

// Addresses returns where clients find the servers, the leader last, so that a
// lone client, which goes to the first one, is always at a follower.
func (s *Servers) Addresses() []string {
	var all []string
	for i, m := range s.Members {
		if i != s.leading {
			all = append(all, m.address())
		}
	}
	return append(all, s.Members[s.leading].address())
}

// PIDs returns the process ids of all servers.
func (s *Servers) PIDs() []int {
	var all []int
	for _, p := range s.processes {
		if p != nil {
			all = append(all, p.PID())
		}
	}
	return all
}

// Kill kills one server and calls then at once, before it is known to be gone.
func (s *Servers) Kill(i int, then func()) error {
	p := s.processes[i]
	if err := p.Kill(); err != nil {
		return err
	}
	then()
	<-p.Exited()
	s.processes[i] = nil
	return nil
}

// Freeze suspends one server with SIGSTOP, so that it is silent while its connections stay open, and calls during. It then kills the
// server, whatever during returns, so no suspended process remains.
func (s *Servers) Freeze(i int, during func() error) error {
	p := s.processes[i]
	defer func() {
		p.killGroup()
		s.processes[i] = nil
	}()
	if err := p.freeze(); err != nil {
		return err
	}
	return during()
}

// Stop stops all servers that run, at the same time.
func (s *Servers) Stop() error { return s.stop(context.Background()) }

func (s *Servers) stop(ctx context.Context) error {
	failed := make([]error, len(s.processes))
	var wait sync.WaitGroup
	for i, p := range s.processes {
		if p != nil {
			wait.Go(func() { failed[i] = p.stop(ctx) })
		}
	}
	wait.Wait()
	for _, release := range slices.Backward(s.releases) {
		release()
	}
	return errors.Join(failed...)
}

// TimeStart starts a server that runs alone again, on what its folder holds, as
// [TimeStart] does.
func (s *Servers) TimeStart(ctx context.Context, cfg load.Config, key uint32, limit time.Duration) (*Process, time.Duration, error) {
	argv, err := s.command(0)
	if err != nil {
		return nil, 0, err
	}
	return TimeStart(ctx, cfg, key, limit, argv, s.folder(0), s.logPath(0))
}

// awaitUp waits until a server opens a session.
func awaitUp(ctx context.Context, m Member, limit time.Duration) error {
	return retry(ctx, time.Now().Add(limit), func() error {
		c := &client.Client{Access: m.TLS.Access()}
		err := c.Dial(m.address(), 2*time.Second)
		if err == nil {
			c.Close()
		}
		return err
	})
}

// retry calls a function until it succeeds.
func retry(ctx context.Context, deadline time.Time, attempt func() error) error {
	const interval = 20 * time.Millisecond
	ticker := time.NewTicker(interval)
	defer ticker.Stop()
	for {
		err := attempt()
		if err == nil {
			return nil
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("timed out waiting for the server to start: %w", err)
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("stopped waiting for a server: %w (last error: %w)", ctx.Err(), err)
		case <-ticker.C:
		}
	}
}
