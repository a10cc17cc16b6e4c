//go:build full && unix

package compare_test

import (
	"context"
	"crypto/tls"
	"errors"
	"flag"
	"math/rand/v2"
	"net"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/bench/client"
	"github.com/troupekeeper/troupe/bench/internal/machine"
	"github.com/troupekeeper/troupe/bench/subject"
	"github.com/troupekeeper/troupe/bench/wire"
)

var (
	herdZooKeeper = flag.String("herd.zookeeper", "", "a directory with ZooKeeper's jars, to measure it instead of Troupe")
	herdClients   = flag.Int("herd.clients", 2500, "the number of clients that reconnect together")
	herdCores     = flag.Float64("herd.cores", 0.25, "the server's CPU quota")
	herdWarmup    = flag.Duration("herd.warmup", 30*time.Second, "the duration of the warm-up, which has no quota")
	herdMeasure   = flag.Duration("herd.measure", 10*time.Second, "how long each rate is measured")
)

const (
	sessionTimeout = 10 * time.Second
	attemptTimeout = sessionTimeout / 3 // as in a Java client that knows three servers
	maxAttempts    = 8
	waitingClients = 64
	overloadFactor = 3
	warmupParts    = 4 // Their rates show whether the warm-up was long enough.
)

// BenchmarkHerd measures how a standalone server with little CPU time handles many TLS handshakes. It needs Linux, and one iteration.
// See "A herd of reconnects" in bench/results/SIZING.md.
func BenchmarkHerd(b *testing.B) {
	of := troupe(b)
	keys, err := subject.NewTLS(*troupeBinary, filepath.Join(b.TempDir(), "keys"))
	must(b, err)
	keys.Config.MinVersion = tls.VersionTLS13
	keys.Config.CurvePreferences = []tls.CurveID{tls.X25519} // Both servers support it, so they do the same work.
	if *herdZooKeeper != "" {
		of, err = subject.ZooKeeperIn(*herdZooKeeper)
		must(b, err)
	}
	server := start(b, of, keys)
	h := &herd{b: b, address: server.Addresses()[0], pid: server.PIDs()[0], access: keys.Access()}
	for b.Loop() {
		b.Log(of.Name, of.Version)
		for range warmupParts {
			b.Logf("warm-up: %.0f sessions/s", closedLoop(*herdWarmup/warmupParts, h.warmUp))
		}

		lift := h.throttle("waiting")
		rate := closedLoop(*herdMeasure, h.newSession)
		lift()
		if rate == 0 {
			b.Fatal("the waiting clients opened no session; raise -herd.warmup, -herd.cores or -herd.measure")
		}
		b.ReportMetric(rate, "waiting-sessions/s")

		h.reconnectAll()
		closedLoop(*herdWarmup/10, h.warmUp) // The server works off abandoned connections.

		lift = h.throttle("overload")
		b.ReportMetric(openLoop(*herdMeasure, overloadFactor*rate, h.newSession), "overload-sessions/s")
		lift()
	}
	b.ReportMetric(0, "ns/op")
}

// closedLoop returns the successful calls per second of clients that each wait for one call before the next.
func closedLoop(d time.Duration, call func() error) float64 {
	var succeeded atomic.Int64
	var clients sync.WaitGroup
	end := time.Now().Add(d)
	for range waitingClients {
		clients.Go(func() {
			for time.Now().Before(end) {
				if call() == nil && time.Now().Before(end) {
					succeeded.Add(1)
				}
			}
		})
	}
	clients.Wait()
	return float64(succeeded.Load()) / d.Seconds()
}

// openLoop starts calls at a fixed rate, and returns the successful ones per second. It first lets the server's queue grow until an
// attempt at its end would time out.
func openLoop(d time.Duration, rate float64, call func() error) float64 {
	var succeeded atomic.Int64
	var clients sync.WaitGroup
	from := time.Now().Add(attemptTimeout * overloadFactor / (overloadFactor - 1))
	end := from.Add(d)
	for due := time.Now(); due.Before(end); due = due.Add(time.Duration(float64(time.Second) / rate)) {
		<-time.After(time.Until(due))
		clients.Go(func() {
			if call() == nil && time.Now().After(from) && time.Now().Before(end) {
				succeeded.Add(1)
			}
		})
	}
	clients.Wait()
	return float64(succeeded.Load()) / d.Seconds()
}

// herd runs the loads against one server.
type herd struct {
	b       *testing.B
	address string
	pid     int
	access  client.Access
}

// throttle imposes the CPU quota until lift is called, and then reports the cores that the server has used in this phase.
func (h *herd) throttle(phase string) (lift func()) {
	ctx, cancel := context.WithCancel(h.b.Context())
	var running sync.WaitGroup
	var cores float64
	var err error
	running.Go(func() { cores, err = enforceQuota(ctx, h.pid, *herdCores) })
	return func() {
		cancel()
		running.Wait()
		must(h.b, err)
		h.b.ReportMetric(cores, phase+"-cores")
	}
}

// enforceQuota suspends a process while it is over its quota, like a container's CPU limit but without privileges. When ctx ends, it
// returns the mean number of cores in use.
func enforceQuota(ctx context.Context, pid int, cores float64) (float64, error) {
	const period = 100 * time.Millisecond // An idle process can save up the quota of this time.
	tick := time.NewTicker(period / 10)
	defer tick.Stop()
	began := time.Now()
	first, err := machine.Read(pid)
	last, checked := first, began
	var credit float64 // CPU seconds
	for err == nil && ctx.Err() == nil {
		now := <-tick.C
		before := last.CPU
		if last, err = machine.Read(pid); err != nil {
			break
		}
		credit = min(credit+cores*now.Sub(checked).Seconds()-(last.CPU-before).Seconds(), cores*period.Seconds())
		checked = now
		signal := syscall.SIGCONT
		if credit < 0 {
			signal = syscall.SIGSTOP
		}
		err = syscall.Kill(pid, signal)
	}
	return (last.CPU - first.CPU).Seconds() / time.Since(began).Seconds(), errors.Join(err, syscall.Kill(pid, syscall.SIGCONT))
}

// newSession opens a session in one attempt, and closes it.
func (h *herd) newSession() error {
	s := &session{herd: h}
	if err := s.connect(); err != nil {
		return err
	}
	s.close()
	return nil
}

// warmUp opens, resumes, pings and closes a session, so that a JVM compiles the code of all phases.
func (h *herd) warmUp() error {
	s := &session{herd: h}
	if err := s.connect(); err != nil {
		return err
	}
	s.conn.Close()
	if err := s.connect(); err != nil {
		return err
	}
	defer s.close()
	return s.call(wire.XidPing, wire.OpPing)
}

// reconnectAll opens the sessions, breaks all connections, and imposes the quota until every client is back or has given up. A session
// survives only if it still works after that.
func (h *herd) reconnectAll() {
	var opened, settled, ended sync.WaitGroup
	var unprepared, survivors atomic.Int64
	cut, finish, opening := make(chan struct{}), make(chan struct{}), make(chan struct{}, waitingClients)
	opened.Add(*herdClients)
	settled.Add(*herdClients)
	for range *herdClients {
		opening <- struct{}{}
		ended.Go(func() {
			s := &session{herd: h}
			err := s.connect()
			<-opening
			opened.Done()
			ready := err == nil && s.pingUntil(cut)
			if !ready {
				unprepared.Add(1)
			}
			back := ready && s.reconnect()
			settled.Done()
			if back && s.pingUntil(finish) && s.ping() {
				survivors.Add(1)
				s.close()
			}
		})
	}
	opened.Wait()
	lift, began := h.throttle("herd"), time.Now()
	close(cut)
	settled.Wait()
	h.b.ReportMetric(time.Since(began).Seconds(), "herd-s")
	lift()
	close(finish)
	ended.Wait()
	if n := unprepared.Load(); n > 0 {
		h.b.Fatalf("%d clients had no session before the reconnect; check ulimit -n", n)
	}
	h.b.ReportMetric(float64(*herdClients)-float64(survivors.Load()), "lost-sessions")
}

// session is one client, with the timing of the Java client.
type session struct {
	herd    *herd
	conn    net.Conn
	granted wire.ConnectResponse
}

// connect makes one attempt to open or resume the session, with a full TLS handshake.
func (s *session) connect() error {
	deadline := time.Now().Add(attemptTimeout)
	raw, err := net.DialTimeout("tcp", s.herd.address, attemptTimeout)
	if err != nil {
		return err
	}
	abort := time.AfterFunc(time.Until(deadline), func() { raw.Close() }) // The timeout of Resume applies to each step.
	defer abort.Stop()
	conn, granted, err := s.herd.access.Resume(raw, s.herd.address, int32(sessionTimeout.Milliseconds()), sessionTimeout, 0, s.granted)
	if err == nil {
		s.conn, s.granted = conn, granted
	}
	return err
}

// reconnect replaces the connection. Like ping and pingUntil, it reports whether the client still has its session.
func (s *session) reconnect() bool {
	s.conn.Close()
	for range maxAttempts {
		<-time.After(rand.N(time.Second))
		if err := s.connect(); err == nil || errors.Is(err, wire.ErrRefusedSession) {
			return err == nil
		}
	}
	return false
}

func (s *session) ping() bool { return s.call(wire.XidPing, wire.OpPing) == nil || s.reconnect() }

func (s *session) pingUntil(stop <-chan struct{}) bool {
	for {
		select {
		case <-stop:
			return true
		case <-time.After(sessionTimeout / 3):
			if !s.ping() {
				return false
			}
		}
	}
}

// call sends a request without a body, and waits for a reply.
func (s *session) call(xid int32, op wire.Op) error {
	s.conn.SetDeadline(time.Now().Add(sessionTimeout / 3))
	if _, err := s.conn.Write(wire.EndFrame(wire.BeginFrame(nil, xid, op))); err != nil {
		return err
	}
	_, err := wire.ReadFrame(s.conn)
	return err
}

func (s *session) close() {
	_ = s.call(1, wire.OpClose) // After an error, the session expires.
	s.conn.Close()
}
