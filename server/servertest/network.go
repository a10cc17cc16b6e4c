package servertest

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"time"

	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/server/client"
)

// network connects the members with each other and with the test's clients.
type network interface {
	add(m *Member) ports // is called once for each member
	ip(m *Member) string
	// within calls f where the member runs, so that a process that f starts belongs to the member's host. Nil stands for the clients.
	within(m *Member, f func())
	dial(ctx context.Context, address string) (net.Conn, error)
	routeClient(o *client.Options)
	// links returns the network for a member that is about to start in the test's process; nil selects the server's own.
	links(m *Member) link.Network
	// disconnect breaks the connections between a member in the test's process and the others, until the next call of links.
	disconnect(m *Member)
	// drop and slow set the faults of one direction. A nil member stands for the test's clients.
	drop(from, to *Member, dropped bool)
	slow(from, to *Member, delay time.Duration)
}

// createNetwork selects separate hosts for processes with faults if they are available, and otherwise the loopback interface.
func (e *Ensemble) createNetwork(members int) {
	e.notSeparate = errors.New("separate hosts need Options.Program and Options.Faults")
	if e.options.Program != nil && e.options.Faults {
		var hosts *separateHosts
		if hosts, e.notSeparate = newSeparateHosts(members); e.notSeparate == nil {
			e.network = hosts
			e.t.Cleanup(hosts.close)
			return
		}
	}
	e.network = newLoopback(e.t, e.options)
}

// SeparateHosts returns nil if each member has its own host, and otherwise the reason why not. Without separate hosts, a network fault
// between processes skips the test. With them, only Dial and the methods that use it reach the members.
func (e *Ensemble) SeparateHosts() error { return e.notSeparate }

// OnHost calls f on the member's host, where f sees the same files and network as the member's process. The function runs on another
// goroutine, so it must not end the test.
func (m *Member) OnHost(f func()) { m.e.within(m, f) }

// within is like network.within, but also covers a member that has its own mounts without a separate host.
func (e *Ensemble) within(m *Member, f func()) {
	if m != nil && m.mounts != nil {
		m.mounts.do(f)
	} else {
		e.network.within(m, f)
	}
}

// LimitDisk gives a member that has not started yet a DataDir with the given capacity, which only its process and OnHost can see. It needs
// separate hosts. With Production, the default directory of the backups shares that capacity.
func (m *Member) LimitDisk(bytes int64) {
	m.e.t.Helper()
	m.e.needSeparateHosts()
	mount := m.DataDir()
	prepare := func() error { return os.WriteFile(filepath.Join(mount, "myid"), fmt.Appendln(nil, m.MyID), 0o644) }
	if m.e.options.Profile == Production {
		mount = filepath.Join(m.HostDir(), "disk")
		prepare = func() error {
			return errors.Join(linkToNewDir(m.DataDir(), mount), linkToNewDir(filepath.Join(m.HostDir(), "backups"), mount))
		}
	}
	err := os.MkdirAll(mount, 0o755)
	m.e.must(err)
	m.OnHost(func() { err = mountTmpfs(mount, bytes) })
	if err != nil {
		m.e.t.Skipf("this test needs a small file system: %v", err)
	}
	m.limited = mount
	m.OnHost(func() { err = prepare() })
	m.e.must(err)
}

// ResizeDisk changes the capacity that LimitDisk has set, even while the member runs. The files on the disk must fit.
func (m *Member) ResizeDisk(bytes int64) {
	m.e.t.Helper()
	var err error
	m.OnHost(func() { err = resizeTmpfs(m.limited, bytes) })
	m.e.must(err)
}

// linkToNewDir makes path a symbolic link to a new directory of the same name in parent.
func linkToNewDir(path, parent string) error {
	dir := filepath.Join(parent, filepath.Base(path))
	return errors.Join(os.Mkdir(dir, 0o700), os.Symlink(dir, path))
}

// Dial opens a TCP connection from the host of the test's clients. It may be called on any goroutine.
func (e *Ensemble) Dial(ctx context.Context, address string) (net.Conn, error) {
	return e.network.dial(ctx, address)
}

// Drop silently stops the traffic from one member to another, in that direction only, until Heal is called.
func (e *Ensemble) Drop(from, to *Member) {
	e.t.Helper()
	e.needFaults(from, to)
	e.network.drop(from, to, true)
}

// DropClients silently stops the requests from the test's clients to a process, its replies, or both, until Heal is called. It needs
// separate hosts; use a Proxy for a member in the test's process.
func (e *Ensemble) DropClients(m *Member, requests, replies bool) {
	e.t.Helper()
	e.needSeparateHosts()
	e.network.drop(nil, m, requests)
	e.network.drop(m, nil, replies)
}

// Partition silently stops the traffic between two members until Heal is called.
func (e *Ensemble) Partition(a, b *Member) {
	e.t.Helper()
	e.Drop(a, b)
	e.Drop(b, a)
}

// Isolate partitions a member from all others until Heal is called. Clients still reach the member.
func (e *Ensemble) Isolate(m *Member) {
	e.t.Helper()
	for _, other := range e.Members {
		if other != m {
			e.Partition(m, other)
		}
	}
	m.isolated = true
}

// SlowLink delays the traffic between two members by the given time in each direction, until Heal is called.
func (e *Ensemble) SlowLink(a, b *Member, delay time.Duration) {
	e.t.Helper()
	e.needFaults(a, b)
	e.network.slow(a, b, delay)
	e.network.slow(b, a, delay)
}

// Heal ends all faults of the network.
func (e *Ensemble) Heal() {
	ends := append([]*Member{nil}, e.Members...)
	for _, m := range e.Members {
		m.isolated = false
	}
	for _, from := range ends {
		for _, to := range ends {
			e.network.drop(from, to, false)
			e.network.slow(from, to, 0)
		}
	}
}

// needFaults ends the test unless the network can inject a fault between two members.
func (e *Ensemble) needFaults(a, b *Member) {
	e.t.Helper()
	if !e.options.Faults {
		e.t.Fatal(errNoFaults)
	}
	if a.Program != nil || b.Program != nil {
		e.needSeparateHosts()
	}
}

// needSeparateHosts fails the test if its options rule out separate hosts, and skips it if the machine does.
func (e *Ensemble) needSeparateHosts() {
	e.t.Helper()
	if e.options.Program == nil || !e.options.Faults {
		e.t.Fatal(e.notSeparate)
	}
	if e.notSeparate != nil {
		e.t.Skipf("this test needs a separate host for each server: %v", e.notSeparate)
	}
}
