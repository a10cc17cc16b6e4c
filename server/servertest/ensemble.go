package servertest

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/client"
)

// Options describe an ensemble. The zero value is a standalone server in the test's process, with its data in memory.
type Options struct {
	Voters    int               // 0 means 1
	Observers int               // they have the ids after the voters
	Spares    int               // further members that no zoo.cfg lists and that StartAll does not start
	Keys      map[string]string // keys of zoo.cfg for all members; an empty value removes a default
	Program   *Program          // runs each member as a process; nil runs the members in the test's process
	Faults    bool              // enables the faults that the package comment lists, and shortens syncLimit to three seconds
	Panics    bool              // the test causes panics; otherwise a panic in the log of a member fails the test

	// PowerFailures enables CutPower for processes. Each DataDir is then a file system that only the member's process and OnHost can see.
	PowerFailures bool

	Profile   Profile  // with Production, a nil Program means Troupe
	InitFlags []string // further flags of troupe init, for Production

	// The following fields apply only to members in the test's process.

	OnDisk bool                               // keeps the data in the member's directory instead of in memory
	Stages []custom.Spec                      // run in addition to those that the key stages names
	DNS    *DNS                               // resolves the host names of the members, which are s1.test, s2.test and so on
	Change func(m *Member, o *server.Options) // is called before each start of a member; may be nil
}

// Ensemble is a set of servers for one test. Its methods and those of its members fail the test on an error, so only the test's
// goroutine may call them, unless their comment states otherwise.
type Ensemble struct {
	Members []*Member // in the order of their ids, which start at 1

	t           testing.TB
	options     Options
	dir         string
	network     network
	notSeparate error       // is why the members share the loopback interface; nil if they have separate hosts
	clock       *stallClock // of the members in the test's process
	admin       *admin      // nil with the plain profile
	releases    []func()    // release the reserved ports

	noPowerFailures error // is why CutPower is not available, or nil
}

// Start starts an ensemble and returns when all of its members serve clients.
func Start(t testing.TB, o Options) *Ensemble {
	t.Helper()
	return New(t, o).StartAll()
}

// Standalone starts one server in the test's process. Each key has the form of a line of zoo.cfg, such as "tickTime=50".
func Standalone(t testing.TB, keys ...string) *Member {
	t.Helper()
	return Start(t, Options{Keys: Keys(keys...)}).Members[0]
}

// Keys converts lines of zoo.cfg to the form of Options.Keys.
func Keys(lines ...string) map[string]string {
	keys := map[string]string{}
	for _, line := range lines {
		key, value, _ := strings.Cut(line, "=")
		keys[key] = value
	}
	return keys
}

// New writes the configuration of an ensemble and starts no member.
func New(t testing.TB, o Options) *Ensemble {
	t.Helper()
	if o.Profile == Production && o.Program == nil {
		o.Program = Troupe(t)
	}
	if o.Program != nil && (o.DNS != nil || o.Stages != nil || o.Change != nil) {
		t.Fatal("start an ensemble: the options DNS, Stages and Change do not apply to processes")
	}
	o.Voters = max(o.Voters, 1)
	e := &Ensemble{t: t, options: o, clock: newStallClock()}
	t.Cleanup(e.clock.stop)
	size := o.Voters + o.Observers + o.Spares
	e.createNetwork(size)
	var err error
	e.dir, err = os.MkdirTemp("", "troupe-test-")
	e.must(err)
	t.Cleanup(e.close)
	for id := 1; id <= size; id++ {
		e.Members = append(e.Members, newMember(e, id))
	}
	if o.Profile == Production {
		e.provision()
	} else {
		e.configure()
	}
	e.createVolumes()
	return e
}

func (e *Ensemble) configure() {
	e.t.Helper()
	for _, m := range e.Members {
		m.Configure(e.Founders()...)
		if e.options.DNS != nil {
			e.options.DNS.Set(m.HostName(), e.network.ip(m))
		}
	}
}

// Founders returns the voters and observers that the initial configuration lists.
func (e *Ensemble) Founders() []*Member {
	return slices.Clone(e.Members[:e.options.Voters+e.options.Observers])
}

// Running returns the members that were started and have not been stopped or killed, without the given ones.
func (e *Ensemble) Running(except ...*Member) []*Member {
	return slices.DeleteFunc(slices.Clone(e.Members), func(m *Member) bool { return !m.Running() || slices.Contains(except, m) })
}

// StartAll starts the founders that are not running, waits until all members serve, and returns e.
func (e *Ensemble) StartAll() *Ensemble {
	e.t.Helper()
	for _, m := range e.Founders() {
		if !m.Running() {
			m.Start()
		}
	}
	e.AwaitServing()
	return e
}

// StopAll stops all members.
func (e *Ensemble) StopAll() { e.endAll((*Member).Stop) }

// endAll ends a leader in the test's process last, because it would otherwise wait a second for a successor that is stopping too.
func (e *Ensemble) endAll(end func(*Member)) {
	var others sync.WaitGroup
	for _, m := range e.Running() {
		if m.Program == nil && m.Mode() == "leader" {
			defer end(m)
		} else {
			others.Go(func() { end(m) })
		}
	}
	others.Wait()
}

// AwaitServing waits until all running members serve clients and exactly one of them leads. It ignores paused and isolated members.
// With Production, a member that joins as an observer must also have become a voter, unless Member.Observer is set.
func (e *Ensemble) AwaitServing() {
	e.t.Helper()
	Await(e.t, "all members serve", func() error {
		_, err := e.findLeader(true)
		return err
	})
}

// Leader waits until exactly one member leads, and returns it. It ignores paused and isolated members. A standalone server counts as
// the leader.
func (e *Ensemble) Leader() (leader *Member) {
	e.t.Helper()
	Await(e.t, "one member leads", func() (err error) {
		leader, err = e.findLeader(false)
		return err
	})
	return leader
}

// Follower waits for a leader and returns the first other member that is running, and is neither paused nor isolated.
func (e *Ensemble) Follower() *Member {
	e.t.Helper()
	others := slices.DeleteFunc(e.Running(e.Leader()), func(m *Member) bool { return !m.reachable() })
	if len(others) == 0 {
		e.t.Fatal("find a follower: only the leader is reachable")
	}
	return others[0]
}

// MakeLeader transfers the leadership to a member, unless it leads already. The members must run in the test's process. On a loaded machine
// the successor may be too slow and another member is elected, so MakeLeader retries after any error.
func (e *Ensemble) MakeLeader(m *Member) {
	e.t.Helper()
	Await(e.t, m.String()+" gets the leadership", func() error {
		if leader := e.Leader(); leader != m {
			return errors.Join(leader.Server().MoveLeader(Context(e.t), messages.ServerID(m.ID)), fmt.Errorf("%v leads", leader))
		}
		return nil
	})
}

func (e *Ensemble) findLeader(allServe bool) (*Member, error) {
	var leaders []*Member
	for _, m := range e.Running() {
		if !m.reachable() {
			continue
		}
		mode, err := m.mode()
		if err != nil && m.Running() && (allServe || errors.Is(err, ErrPermanent)) {
			return nil, err
		}
		if allServe && e.options.Profile == Production && mode == "observer" && !m.Observer {
			return nil, fmt.Errorf("%v has joined, but does not vote yet", m)
		}
		if mode == "leader" || mode == "standalone" {
			leaders = append(leaders, m)
		}
	}
	if len(leaders) != 1 {
		return nil, fmt.Errorf("the leaders are %v", leaders)
	}
	return leaders[0], nil
}

// Addresses returns the client addresses of the founders, whether or not they are running.
func (e *Ensemble) Addresses() (addresses []string) {
	for _, m := range e.Founders() {
		addresses = append(addresses, m.Address())
	}
	return addresses
}

// ConnectString returns Addresses as a connection string.
func (e *Ensemble) ConnectString() string { return strings.Join(e.Addresses(), ",") }

// Connect opens a session with any of the founders; see the function Connect.
func (e *Ensemble) Connect(change ...func(*client.Options)) *client.Client {
	e.t.Helper()
	return Connect(e.t, e.ConnectString(), append([]func(*client.Options){e.ConfigureClient}, change...)...)
}

// close stops the members. After a failure it prints their logs, and keeps their directories if those hold data.
func (e *Ensemble) close() {
	e.endAll((*Member).discard)
	e.closeVolumes()
	for _, release := range e.releases {
		release()
	}
	for _, m := range e.Members {
		m.checkLog()
	}
	if e.t.Failed() {
		for _, m := range e.Members {
			m.printLog()
		}
		if e.options.Program != nil || e.options.OnDisk {
			e.t.Logf("logs and data are kept in %s", e.dir)
			return
		}
	}
	if err := os.RemoveAll(e.dir); err != nil {
		e.t.Error(err)
	}
}

func (e *Ensemble) must(err error) {
	e.t.Helper()
	if err != nil {
		e.t.Fatal(err)
	}
}
