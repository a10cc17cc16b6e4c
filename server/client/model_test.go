package client_test

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/client"
)

// granted is the session timeout of a model. Clients request a much longer one.
const granted = 10 * time.Second

// fault is how a server of a model misbehaves.
type fault int

const (
	healthy     fault = iota
	down              // refuses connections
	unreachable       // connection attempts hang, and open connections carry nothing
	mute              // reads requests but sends nothing
	halfFrame         // stops within the reply to the handshake
	noLeader          // answers only pings and reads on open connections, and accepts no new ones
	deposed           // answers everything except writes, like a ZooKeeper leader that is cut off
	readOnly          // grants read-only connections
)

// product is what the servers of a model append to their handshake.
type product string

var (
	zooKeeper      = product("")
	releasedTroupe = product(jute.AppendGivesReasons(nil))
	troupe         = product(jute.AppendGivesReasons(jute.AppendProvesSessions(nil)))
)

// arrival is a request that a model has received. A handshake has the op OpCreateSession.
type arrival struct {
	at      time.Time
	server  string
	session messages.SessionID
	jute.RequestHeader
}

// model is an ensemble that replies automatically. It runs on the fake clock of a synctest bubble, so tests may assert exact times.
type model struct {
	t      *testing.T
	jitter jitter

	mu       sync.Mutex
	product  product
	latency  time.Duration // of each reply
	faults   map[string]fault
	zxid     messages.Zxid
	lag      map[string]messages.Zxid // how far a server is behind its leader
	badAuth  bool
	tls      *tls.Config         // nil means plaintext
	broken   map[string]breakage // by host
	sessions messages.SessionID
	closed   map[messages.SessionID]bool
	conns    map[net.Conn]string
	dials    []arrival
	log      []arrival
}

// withModel runs a test on a new model for each source of random delays.
func withModel(t *testing.T, test func(t *testing.T, m *model)) {
	t.Helper()
	forEachJitter(t, func(t *testing.T, j jitter) { withModelAndJitter(t, j, test) })
}

func withModelAndJitter(t *testing.T, j jitter, test func(t *testing.T, m *model)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		m := &model{
			t: t, jitter: j, product: troupe, zxid: 100, faults: map[string]fault{}, lag: map[string]messages.Zxid{},
			closed: map[messages.SessionID]bool{}, conns: map[net.Conn]string{}, broken: map[string]breakage{},
		}
		t.Cleanup(func() { advance(time.Minute) }) // lets delayed replies finish
		test(t, m)
	})
}

// advance lets the fake clock run, and waits until all goroutines have reacted.
func advance(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}

func (m *model) options(servers ...string) client.Options {
	return client.WithJitter(client.Options{Servers: servers, KeepOrder: true, Timeout: 6 * granted, Dial: m.dial}, m.jitter)
}

func (m *model) connect(o client.Options) *client.Client {
	m.t.Helper()
	c, err := client.Connect(m.t.Context(), o)
	if err != nil {
		m.t.Fatal(err)
	}
	m.t.Cleanup(c.Abandon)
	return c
}

func (m *model) change(f func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	f()
}

// set changes the behavior of servers. The fault down also breaks their connections.
func (m *model) set(f fault, hosts ...string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, host := range hosts {
		m.faults[host] = f
	}
	for conn, host := range m.conns {
		if m.faults[host] == down {
			_ = conn.Close()
		}
	}
}

// received returns the requests of the given types, or all requests.
func (m *model) received(ops ...messages.OpCode) []arrival {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(m.log), func(a arrival) bool { return len(ops) > 0 && !slices.Contains(ops, a.Op) })
}

func (m *model) dial(ctx context.Context, address string) (net.Conn, error) {
	host, _, _ := net.SplitHostPort(address)
	m.mu.Lock()
	f := m.faults[host]
	m.dials = append(m.dials, arrival{at: time.Now(), server: host})
	m.mu.Unlock()
	if err := m.failStep(ctx, host, "TCP"); err != nil {
		return nil, err
	}
	switch f {
	case down:
		return nil, &net.OpError{Op: "dial", Err: errors.New("connection refused")}
	case unreachable:
		<-ctx.Done()
		return nil, ctx.Err()
	}
	near, far := net.Pipe()
	m.change(func() { m.conns[far] = host })
	go m.serve(&fakeConn{Conn: far}, host)
	return near, nil
}

func (m *model) serve(conn *fakeConn, host string) {
	defer conn.Conn.Close()
	if m.breakStep(conn, host, "TLS") {
		return
	}
	if m.tls != nil {
		conn = &fakeConn{Conn: tls.Server(conn.Conn, m.tls)}
	}
	var session messages.SessionID
	for first := true; ; first = false {
		frame, err := conn.tryFrame()
		if err != nil || m.breakStep(conn, host, stepOf(frame, first)) {
			return
		}
		var reply []byte
		m.mu.Lock()
		f, latency := m.faults[host], m.latency
		switch {
		case f == unreachable:
		case first:
			session, reply = m.handshake(frame, host)
		default:
			reply = m.request(frame, host, session)
		}
		m.mu.Unlock()
		if first && reply == nil && f != unreachable {
			return
		}
		if reply == nil || f == mute {
			continue
		}
		if latency > 0 {
			<-time.After(latency)
		}
		out, start := jute.BeginFrame(nil)
		if out = jute.EndFrame(append(out, reply...), start); f == halfFrame {
			out = out[:len(out)/2]
		}
		if _, err := conn.Write(out); err != nil {
			return
		}
	}
}

func (m *model) handshake(frame []byte, host string) (messages.SessionID, []byte) {
	req, err := jute.DecodeConnectRequest(frame)
	if err != nil || m.faults[host] == noLeader || m.faults[host] == readOnly && !req.ReadOnly || req.LastZxidSeen > m.zxid-m.lag[host] {
		return 0, nil
	}
	if m.closed[req.Session] {
		return 0, (&jute.ConnectResponse{Password: password}).Append(nil)
	}
	if req.Session == 0 {
		m.sessions++
		req.Session = m.sessions
	}
	m.log = append(m.log, arrival{time.Now(), host, req.Session, jute.RequestHeader{Op: messages.OpCreateSession}})
	resp := jute.ConnectResponse{
		Timeout: int32(granted.Milliseconds()), Session: req.Session, Password: password, HasReadOnly: true, ReadOnly: m.faults[host] == readOnly,
	}
	return req.Session, append(resp.Append(nil), m.product...)
}

func (m *model) request(frame []byte, host string, session messages.SessionID) []byte {
	d := jute.NewDecoder(frame)
	h, f := jute.DecodeRequestHeader(&d), m.faults[host]
	m.log = append(m.log, arrival{time.Now(), host, session, h})
	if f == noLeader && (h.Op == messages.OpSync || h.Op.IsWrite()) || f == deposed && h.Op.IsWrite() {
		return nil
	}
	code := messages.ErrOK
	var body []byte
	switch h.Op {
	case messages.OpAuth:
		if m.badAuth {
			code = messages.ErrAuthFailed
		}
	case messages.OpSASL:
		body = jute.AppendBuffer(nil, []byte("fine"))
	case messages.OpCloseSession:
		m.closed[session] = true
	case messages.OpMulti:
		body = (&jute.MultiResult{Op: messages.OpCheck}).Append(nil)
		body = jute.AppendMultiHeader(body, jute.MultiHeader{Op: messages.OpError, Done: true, Err: -1})
	case messages.OpExists, messages.OpSetData:
		body = jute.AppendStat(nil, &messages.Stat{})
	}
	return append(jute.AppendReplyHeader(nil, jute.ReplyHeader{Xid: h.Xid, Zxid: m.zxid, Err: code}), body...)
}

func mustSucceed(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func mustFailWith(t *testing.T, err, want error) {
	t.Helper()
	if !errors.Is(err, want) {
		t.Fatalf("got error %v, want %v", err, want)
	}
}

func lastOf[T any](list []T) T { return list[len(list)-1] }
