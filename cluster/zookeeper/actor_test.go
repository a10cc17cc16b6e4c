package zookeeper

import (
	"bufio"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/security/sasl"
	"github.com/troupekeeper/troupe/actors/security/sasl/digestmd5"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// leader is ZooKeeper's side of one connection.
type leader struct {
	*testing.T
	net.Conn
	r *bufio.Reader
}

func accept(t *testing.T, l net.Listener) *leader {
	t.Helper()
	_ = l.(*net.TCPListener).SetDeadline(time.Now().Add(testTimeout))
	conn, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	_ = conn.SetDeadline(time.Now().Add(testTimeout))
	return &leader{t, conn, bufio.NewReader(conn)}
}

func (l *leader) expect(want PacketType) Packet {
	l.Helper()
	p, err := ReadPacket(l.r)
	if err != nil || p.Type != want {
		l.Fatalf("the observer sends %+v, %v; want type %d", p, err, want)
	}
	return p
}

func (l *leader) send(packets ...Packet) {
	l.Helper()
	for i := range packets {
		if _, err := l.Write(packets[i].Append(nil)); err != nil {
			l.Fatal(err)
		}
	}
}

// lead accepts an observer in an epoch and returns the observer's last zxid. It skips connections that the observer has abandoned.
func lead(t *testing.T, at net.Listener, epoch uint32) (l *leader, last messages.Zxid) {
	t.Helper()
	for {
		l = accept(t, at)
		if _, err := ReadPacket(l.r); err != nil {
			continue
		}
		info := Packet{Type: PacketLeaderInfo, Zxid: zx(epoch, 0), Data: []byte{0, 1, 0, 0}}
		_, _ = l.Write(info.Append(nil))
		if p, err := ReadPacket(l.r); err == nil {
			return l, p.Zxid
		}
	}
}

// synchronize sends a DIFF with the given transactions.
func (l *leader) synchronize(epoch uint32, informs ...Packet) {
	l.Helper()
	l.send(Packet{Type: PacketDiff})
	l.send(informs...)
	l.send(Packet{Type: PacketNewLeader, Zxid: zx(epoch, 0)}, Packet{Type: PacketUpToDate, Zxid: noZxid})
	l.expect(PacketAck)
	l.expect(PacketAck)
}

// rejection returns the INFORM packet of an error transaction, which is the simplest kind.
func rejection(zxid messages.Zxid) Packet {
	data := jute.AppendInt(jute.AppendLong(nil, int64(someSession)), 1)
	data = jute.AppendInt(jute.AppendLong(jute.AppendLong(data, int64(zxid)), 0), int32(messages.OpError))
	return Packet{Type: PacketInform, Zxid: zxid, Data: jute.AppendInt(data, int32(messages.ErrNoNode))}
}

// A leader that closes the connection, as it does when it is already sending too many snapshots, is retried. A leader that goes silent
// is abandoned for its successor.
func TestNextLeader(t *testing.T) {
	first, second := listen(t), listen(t)
	w := startWorldWith(t, func(o *Options) { o.SyncLimit = 300 * time.Millisecond }, first.Addr().String(), second.Addr().String())
	refuses, last := lead(t, first, 1)
	if last != noZxid {
		t.Errorf("a server without data says that it has %v", last)
	}
	_ = refuses.Close()
	silent, _ := lead(t, first, 1)
	silent.synchronize(1, rejection(zx(1, 1)), rejection(zx(1, 2)))
	next, last := lead(t, second, 2)
	if last != zx(1, 2) {
		t.Errorf("the second leader hears that the observer has %v", last)
	}
	next.synchronize(2)
	next.send(rejection(zx(2, 1)))
	w.await("the second leader's transaction", func(l *testLearner) bool { return l.tree.LastZxid() == zx(2, 1) })
}

// Everything that a leader sent before it was killed is applied, even after writes to it have started to fail.
func TestDataFromAKilledLeaderIsApplied(t *testing.T) {
	l := listen(t)
	w := startWorld(t, l.Addr().String())
	dying, _ := lead(t, l, 1)
	dying.synchronize(1, rejection(zx(1, 1)))
	const many = 5000
	var all []byte
	for i := range uint32(many) {
		p := rejection(zx(1, 2+i))
		all = p.Append(all)
		ping := Packet{Type: PacketPing, Zxid: p.Zxid}
		all = ping.Append(all)
	}
	if _, err := dying.Write(all); err != nil {
		t.Fatal(err)
	}
	_ = dying.Conn.(*net.TCPConn).CloseWrite()
	_, _ = io.Copy(io.Discard, dying.r)
	w.await("the last transaction", func(l *testLearner) bool { return l.tree.LastZxid() == zx(1, 1+many) })
}

// ZooKeeper may continue without this server and expire the sessions of its clients. The clients must not believe for longer than their
// session timeout that they still hold their locks.
func TestClientsAreDisconnectedWithoutALeader(t *testing.T) {
	l := listen(t)
	w := startWorld(t, l.Addr().String())
	served, _ := lead(t, l, 1)
	served.synchronize(1, rejection(zx(1, 1)))
	w.await("the first transaction", func(l *testLearner) bool { return l.tree.LastZxid() == zx(1, 1) })
	for id, timeout := range map[messages.ConnID]int32{1: 200, 2: 200, 3: 100_000} {
		stats := &engine.ConnStats{}
		stats.Timeout.Store(timeout)
		if id != 2 { // connection 2 has no session yet
			stats.Session.Store(int64(id))
		}
		w.rt.Conns.Add(engine.ConnEntry{ID: id, PID: w.pid, Stats: stats})
	}
	_ = l.Close()
	_ = served.Close()
	w.await("a closed connection", func(l *testLearner) bool { return len(l.notes) > 0 })
	w.inspect(func(l *testLearner) {
		if !strings.Contains(l.notes[0], "Conn:c1 ") {
			t.Errorf("the clients hear %q", l.notes)
		}
	})
}

// A transaction that cannot be decoded makes the server stop following with an error, instead of causing endless retries.
func TestUnknownTransaction(t *testing.T) {
	l := listen(t)
	w := startWorld(t, l.Addr().String())
	newer, _ := lead(t, l, 1)
	p := rejection(zx(1, 1))
	binary.BigEndian.PutUint32(p.Data[28:], 77)
	newer.send(Packet{Type: PacketDiff}, p)
	w.await("the end", func(l *testLearner) bool { return len(l.notes) > 0 })
	w.inspect(func(l *testLearner) {
		if st := w.status.Load(); st.Phase != PhaseStopped || !strings.Contains(l.notes[0], "type 77") {
			t.Errorf("%+v, the learner heard %q", st, l.notes)
		}
	})
}

// TestLogin simulates the quorum.auth side of a ZooKeeper server.
func TestLogin(t *testing.T) {
	server := digestmd5.NewServer(digestmd5.Quorum, func(user string) (string, bool) { return "secret", user == "troupe" })
	try := func(password string) error {
		here, there := net.Pipe()
		go func() {
			defer there.Close()
			exchange, err := server.Start("")
			state, done := saslContinue, false
			for err == nil && !done {
				var token, reply []byte
				if _, token, err = readSASL(there); err != nil {
					return
				}
				if reply, done, err = exchange.Step(token); done {
					state = saslDone
				}
				if err != nil {
					state = saslRefused
				}
				packet := binary.BigEndian.AppendUint64(nil, saslMagic)
				_, _ = there.Write(jute.AppendBuffer(jute.AppendInt(packet, state), reply))
			}
		}()
		defer here.Close()
		return authenticate(here, digestmd5.NewClient(digestmd5.Quorum, "troupe", password), "zk")
	}
	if err := try("secret"); err != nil {
		t.Errorf("the right password: %v", err)
	}
	if err := try("wrong"); !errors.Is(err, sasl.ErrRefused) || strings.Contains(err.Error(), "wrong") {
		t.Errorf("a wrong password: %v", err)
	}
}

// A server that closes the connection without responding probably expects another protocol, so the status explains the likely causes.
func TestHintForAServerThatDoesNotRespond(t *testing.T) {
	at := listen(t)
	w := startWorld(t, at.Addr().String())
	l := accept(t, at)
	if _, err := ReadPacket(l.r); err != nil {
		t.Fatal(err)
	}
	_ = l.Close()
	want := "no ZooKeeper server is the leader: " + at.Addr().String() + " closed the connection without responding" + noResponseHint
	poll, deadline := time.Tick(time.Millisecond), time.After(testTimeout)
	for status := w.status.Load(); status == nil || status.Reason != want; status = w.status.Load() {
		select {
		case <-poll:
		case <-deadline:
			t.Fatalf("the status is %+v, want the reason %q", status, want)
		}
	}
}
