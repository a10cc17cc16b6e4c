package client_test

import (
	"context"
	"errors"
	"net"
	"testing"
	"testing/synctest"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/client"
)

// piped is a client whose connections to a fake server are unbuffered pipes. It runs in a synctest bubble, so synctest.Wait returns when
// the client can make no further progress.
type piped struct {
	*client.Client
	t      *testing.T
	ctx    context.Context
	server *fakeServer
	conn   *fakeConn
}

// withPiped runs a test on a new client for each source of random delays.
func withPiped(t *testing.T, o client.Options, test func(t *testing.T, p *piped)) {
	t.Helper()
	forEachJitter(t, func(t *testing.T, j jitter) { runPiped(t, client.WithJitter(o, j), test) })
}

// runPiped runs a test once. It suits tests that never lose their connection, and therefore use no random delay.
func runPiped(t *testing.T, o client.Options, test func(t *testing.T, p *piped)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		p := &piped{t: t, ctx: testContext(t), server: &fakeServer{t: t, conns: make(chan *fakeConn, 100)}}
		o.Servers = []string{"127.0.0.1:2181"}
		o.Dial = func(context.Context, string) (net.Conn, error) {
			near, far := net.Pipe()
			p.server.conns <- &fakeConn{t: t, Conn: far}
			return near, nil
		}
		connected := inBackground(func() (err error) {
			p.Client, err = client.Connect(p.ctx, o)
			return err
		})
		p.accept()
		waitFor(t, connected, nil)
		t.Cleanup(p.Abandon)
		test(t, p)
	})
}

func (p *piped) accept() {
	p.conn = p.server.accept()
	p.conn.welcome(7, patience)
}

// drop breaks the connection and waits until the client has noticed.
func (p *piped) drop() {
	_ = p.conn.Close()
	synctest.Wait()
}

// lose reads a request, and replaces the connection instead of replying.
func (p *piped) lose(op messages.OpCode) {
	p.t.Helper()
	p.conn.expect(op)
	p.drop()
	p.accept()
}

// serve reads a request, replies to it, and returns the path that it starts with.
func (p *piped) serve(op messages.OpCode, code messages.ErrCode, body []byte) string {
	p.t.Helper()
	h, request := p.conn.expect(op)
	p.conn.reply(h.Xid, 1, code, body)
	return jute.PeekPath(request)
}

// start runs f until it blocks.
func (p *piped) start(f func() error) <-chan error {
	done := inBackground(f)
	synctest.Wait()
	return done
}

func (p *piped) startSet(ctx context.Context, path string, size int) <-chan error {
	return p.start(func() error { _, err := p.Set(ctx, path, make([]byte, size), client.AnyVersion); return err })
}

// expectNothingElse checks that the client has no other request to send before a new one.
func (p *piped) expectNothingElse() {
	p.t.Helper()
	synctest.Wait()
	done := p.start(func() error { _, err := p.WhoAmI(p.ctx); return err })
	p.serve(messages.OpWhoAmI, messages.ErrOK, jute.AppendInt(nil, 0))
	waitFor(p.t, done, nil)
}

func statReply(s client.Stat) []byte { return jute.AppendStat(nil, &s) }

func dataReply(data string, s client.Stat) []byte {
	return jute.AppendStat(jute.AppendBuffer(nil, []byte(data)), &s)
}

func wantOutcome(t *testing.T, err, want error, outcome client.Outcome) {
	t.Helper()
	if got := client.OutcomeOf(err); !errors.Is(err, want) || got != outcome {
		t.Fatalf("got error %v with outcome %q, want %v with outcome %q", err, got, want, outcome)
	}
}
