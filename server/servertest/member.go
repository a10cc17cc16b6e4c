package servertest

import (
	"fmt"
	"net"
	"path/filepath"
	"strconv"
	"sync/atomic"

	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server/client"
)

// Member is one server of an ensemble. Its addresses and its data outlast restarts.
type Member struct {
	ID       int
	MyID     int      // is the server id that Configure and ServerLine use; it starts as ID
	Observer bool     // selects the role in ServerLine
	Program  *Program // is used by the next Start; nil runs the member in the test's process
	Flags    []string // are further flags of troupe serve for the next Start of a process
	FS       disk.FS  // holds the data of a member in the test's process; a test may replace it while the member is stopped

	e        *Ensemble
	ports    ports
	run      atomic.Pointer[instance] // nil while the member is stopped
	paused   atomic.Bool
	isolated bool
	deployed bool
	limited  string  // is where LimitDisk has mounted a file system
	volume   *volume // holds DataDir if the power can fail
	mounts   *host   // has mounted the volume if the member has no separate host
}

type ports struct{ client, quorum, election, admin, metrics int }

// instance is one run of a member, in the test's process or as a process.
type instance interface {
	mode() (string, error) // returns the mode that srvr reports, or why the member does not serve
	stop() error           // shuts down in order, and returns when the member has stopped
	kill() error
	pause(paused bool) error
	discard() error // stops in the fastest way, at the end of the test
}

func newMember(e *Ensemble, id int) *Member {
	o := e.options
	m := &Member{ID: id, MyID: id, Observer: id > o.Voters && id <= o.Voters+o.Observers, Program: o.Program, FS: disk.NewMemFS(), e: e}
	if o.OnDisk {
		m.FS = disk.OSFS{}
	}
	m.ports = e.network.add(m)
	return m
}

// String returns the name of the member for messages, such as "server 2".
func (m *Member) String() string { return fmt.Sprintf("server %d", m.ID) }

// Dir returns the directory that holds the member's zoo.cfg, its log and DataDir.
func (m *Member) Dir() string {
	if m.e.options.Profile == Production {
		return filepath.Join(m.e.dir, m.IP())
	}
	return filepath.Join(m.e.dir, strconv.Itoa(m.ID))
}

// HostDir returns the directory with the files that the member's process uses. It is Dir unless Deploy has been called.
func (m *Member) HostDir() string {
	if m.deployed {
		return filepath.Join(m.e.dir, "hosts", m.IP())
	}
	return m.Dir()
}

// DataDir returns the default value of the key dataDir.
func (m *Member) DataDir() string { return filepath.Join(m.HostDir(), "data") }

// IP returns the address of the member's host. With Production, it differs between the members, and is their host name in troupe init.
func (m *Member) IP() string { return m.e.network.ip(m) }

// Address returns the host:port for clients.
func (m *Member) Address() string { return m.address(m.ports.client) }

// AdminAddress returns the host:port of the admin server.
func (m *Member) AdminAddress() string { return m.address(m.ports.admin) }

// MetricsAddress returns the host:port for Prometheus. Only Production opens that port.
func (m *Member) MetricsAddress() string { return m.address(m.ports.metrics) }

// ElectionAddress returns the host:port for elections and for the key join.
func (m *Member) ElectionAddress() string { return m.address(m.ports.election) }

func (m *Member) address(port int) string { return net.JoinHostPort(m.IP(), strconv.Itoa(port)) }

// Running reports whether the member was started and has not been stopped or killed. It may be called on any goroutine.
func (m *Member) Running() bool { return m.run.Load() != nil }

// reachable reports whether the member is running, and is neither paused nor isolated.
func (m *Member) reachable() bool { return m.Running() && !m.paused.Load() && !m.isolated }

// Start starts the member from its zoo.cfg. It does not wait until the member serves clients.
func (m *Member) Start() {
	m.e.t.Helper()
	m.e.must(m.TryStart())
}

// TryStart is like Start, but returns the error. It does not detect that a process exits after its start.
func (m *Member) TryStart() error {
	if m.Running() {
		return fmt.Errorf("start %v: it is already running", m)
	}
	start := startInProcess
	if m.Program != nil {
		start = startProcess
	}
	run, err := start(m)
	if err != nil {
		return fmt.Errorf("start %v: %w", m, err)
	}
	m.run.Store(&run)
	return nil
}

// Stop shuts the member down in order, if it is running. A leader transfers its leadership first. Stop may be called on any goroutine.
func (m *Member) Stop() { m.end("stop", instance.stop) }

// Kill stops the member as a crash does, if it is running.
func (m *Member) Kill() { m.end("kill", instance.kill) }

func (m *Member) discard() { m.end("stop", instance.discard) }

func (m *Member) end(operation string, end func(instance) error) {
	if run := m.run.Swap(nil); run != nil {
		m.paused.Store(false)
		if err := end(*run); err != nil {
			m.e.t.Errorf("%s %v: %v", operation, m, err)
		}
	}
}

// Restart stops the member if it is running, starts it, and waits until it serves clients.
func (m *Member) Restart() {
	m.e.t.Helper()
	m.Stop()
	m.Start()
	m.AwaitServing()
}

// Pause freezes the member until Resume is called. Its connections stay open.
func (m *Member) Pause() {
	m.e.t.Helper()
	m.e.must(m.instance().pause(true))
	m.paused.Store(true)
}

// Resume reverses Pause.
func (m *Member) Resume() {
	m.e.t.Helper()
	m.e.must(m.instance().pause(false))
	m.paused.Store(false)
}

func (m *Member) instance() instance {
	m.e.t.Helper()
	run := m.run.Load()
	if run == nil {
		m.e.t.Fatalf("%v is not running", m)
		return nil
	}
	return *run
}

// Mode returns standalone, leader, follower, observer or read-only, or "" if the member does not serve clients. It may be called on any
// goroutine.
func (m *Member) Mode() string {
	mode, _ := m.mode()
	return mode
}

func (m *Member) mode() (string, error) {
	run := m.run.Load()
	if run == nil {
		return "", fmt.Errorf("%v is not running: %w", m, ErrPermanent)
	}
	mode, err := (*run).mode()
	if err != nil {
		return "", fmt.Errorf("%v: %w", m, err)
	}
	return mode, nil
}

// AwaitServing waits until the member serves clients.
func (m *Member) AwaitServing() {
	m.e.t.Helper()
	Await(m.e.t, m.String()+" serves", func() error {
		_, err := m.mode()
		return err
	})
}

// AwaitMode waits until Mode returns want.
func (m *Member) AwaitMode(want string) {
	m.e.t.Helper()
	Await(m.e.t, fmt.Sprintf("%v has the mode %q", m, want), func() error {
		if mode := m.Mode(); mode != want {
			return fmt.Errorf("its mode is %q", mode)
		}
		return nil
	})
}

// Connect opens a session with this member; see the function Connect.
func (m *Member) Connect(change ...func(*client.Options)) *client.Client {
	m.e.t.Helper()
	return Connect(m.e.t, m.Address(), append([]func(*client.Options){m.e.ConfigureClient}, change...)...)
}
