package chaostest

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/client"
)

const (
	// reconnectDir holds a directory for each round of a reconnector.
	reconnectDir = "/reconnects"
	maxBurst     = 40
	// retryInterval is the pause before a failed request is sent again.
	retryInterval = 20 * time.Millisecond
	// roundInterval is the longest pause between two rounds.
	roundInterval = 200 * time.Millisecond
)

// reconnector sends a burst of writes and resumes its session on a new connection without waiting for their replies. It reads the nodes
// immediately and again after a later write, which lets the history show whether a write took effect between the two reads.
//
// It implements the protocol itself because the Go client chooses the next server and backs off after short connections.
type reconnector struct {
	name   string
	rng    *rand.Rand
	e      *ensemble
	record *record

	conn     net.Conn // nil after an error
	addr     string
	session  messages.SessionID
	password []byte
	zxid     messages.Zxid // the highest in a reply
	xid      int32
	written  int
}

// request is a request of a reconnector.
type request struct {
	op     messages.OpCode
	record client.Record
}

func (s step) request() request { return request{s.op, s.single()} }

func newReconnector(i int, rng *rand.Rand, e *ensemble, r *record) *reconnector {
	return &reconnector{name: fmt.Sprintf("reconnector%d", i), rng: rand.New(rand.NewPCG(rng.Uint64(), 4)), e: e, record: r}
}

func (r *reconnector) run(ctx context.Context) {
	for round := 0; ctx.Err() == nil; round++ {
		r.round(ctx, fmt.Sprintf("%s/%s-%d", reconnectDir, r.name, round))
		pause(ctx, time.Duration(r.rng.Int64N(int64(roundInterval))))
	}
}

func (r *reconnector) leave() {
	if r.conn != nil {
		_ = r.conn.Close()
		r.conn = nil
	}
}

func (r *reconnector) unique() string {
	r.written++
	return fmt.Sprintf("%s.%d", r.name, r.written)
}

func (r *reconnector) anyServer() string {
	servers := r.e.Addresses()
	return servers[r.rng.IntN(len(servers))]
}

// round interrupts one burst of writes to dir and its children, reads them twice, and deletes them. It gives up at an error that precedes
// the burst, and retries the reads until ctx ends.
func (r *reconnector) round(ctx context.Context, dir string) {
	if _, err := r.call(ctx, step{op: messages.OpCreate, path: dir, data: r.unique()}.request()); err != nil {
		return
	}
	if !r.interrupt(ctx, dir) {
		return
	}
	// After the reply to this write, no write of the burst can take effect, in ZooKeeper either.
	barrier := func() request {
		return step{op: messages.OpSetData, path: reconnectDir, data: r.unique(), version: -1}.request()
	}
	for ctx.Err() == nil {
		last, err := r.call(ctx, barrier(), readRequest(messages.OpGetData, dir, false), readRequest(messages.OpGetChildren2, dir, false))
		if err == nil {
			listing := jute.DecodeChildrenReply(&last, messages.OpGetChildren2)
			if listing.Stat.Version > 0 || len(listing.Children) > 0 {
				r.record.interrupted.Add(1)
			}
			r.remove(ctx, dir, listing.Children)
			return
		}
		pause(ctx, retryInterval)
	}
}

func readRequest(op messages.OpCode, path string, watch bool) request {
	return request{op, &jute.PathWatch{Path: []byte(path), Watch: watch}}
}

// interrupt sends the burst, reconnects, and reads dir. It reports whether any part of the burst may have been sent.
func (r *reconnector) interrupt(ctx context.Context, dir string) bool {
	addr := r.addr
	if r.rng.IntN(2) == 0 {
		addr = r.anyServer()
	}
	next, err := r.dial(ctx, addr) // in advance, so that the connect request closely follows the burst
	if err != nil {
		return false
	}
	burst := make([]request, 1+r.rng.IntN(maxBurst))
	for i := range burst {
		s := step{op: messages.OpSetData, path: dir, data: r.unique(), version: -1}
		if r.rng.IntN(3) == 0 {
			s.op, s.path = messages.OpCreate, fmt.Sprintf("%s/n%d", dir, i)
		}
		burst[i] = s.request()
	}
	old := r.conn
	defer old.Close()
	_ = r.send(burst) // a failed write is one more way to lose the connection
	if r.rng.IntN(2) == 0 {
		_ = old.Close() // otherwise the server has no sign that the connection is lost, as after a network failure
	}
	r.conn = nil
	_ = r.resume(ctx, next, addr) // after a failure, call tries another server
	watch := r.rng.IntN(2) == 0
	for ctx.Err() == nil {
		if _, err := r.call(ctx, readRequest(messages.OpGetChildren2, dir, watch), readRequest(messages.OpGetData, dir, watch)); err == nil {
			break
		}
		pause(ctx, retryInterval)
	}
	return true
}

// remove reads the children, whose values identify the creates that took effect, and deletes them with dir. After an error the nodes
// remain until the final comparison of the members reads them.
func (r *reconnector) remove(ctx context.Context, dir string, children []string) {
	var requests []request
	var deletes []jute.MultiOp
	for _, name := range children {
		path := messages.JoinPath(dir, name)
		requests = append(requests, readRequest(messages.OpGetData, path, false))
		deletes = append(deletes, client.DeleteOp(path, -1))
	}
	deletes = append(deletes, client.DeleteOp(dir, -1))
	_, _ = r.call(ctx, append(requests, request{messages.OpMulti, client.MultiRecord(deletes)})...)
}

// call pipelines the requests and returns the body of the last reply. It connects to a random server if there is no connection, and
// closes the connection after any error, including an error code in a reply.
func (r *reconnector) call(ctx context.Context, requests ...request) (last jute.Decoder, err error) {
	if r.conn == nil {
		addr := r.anyServer()
		conn, err := r.dial(ctx, addr)
		if err != nil {
			return last, err
		}
		if err := r.resume(ctx, conn, addr); err != nil {
			return last, err
		}
	}
	err = r.send(requests)
	for i := 0; i < len(requests) && err == nil; i++ {
		last, err = r.receive()
	}
	if err != nil {
		r.leave()
	}
	return last, err
}

func (r *reconnector) dial(ctx context.Context, addr string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, dialPatience)
	defer cancel()
	return r.e.dial(ctx, r.name, addr)
}

// resume opens or resumes the session on conn, which becomes the current connection or is closed. An expired session is a violation.
func (r *reconnector) resume(ctx context.Context, conn net.Conn, addr string) (err error) {
	defer func() {
		if err != nil {
			_ = conn.Close()
		}
	}()
	if r.session == 0 {
		r.password = make([]byte, messages.PasswordLength)
	}
	connect := jute.ConnectRequest{
		LastZxidSeen: r.zxid, Timeout: int32(keptTimeout.Milliseconds()), Session: r.session, Password: r.password, HasReadOnly: true,
	}
	frame, start := jute.BeginFrame(nil)
	conn.SetDeadline(time.Now().Add(requestPatience))
	if _, err := conn.Write(jute.EndFrame(connect.Append(frame), start)); err != nil {
		return err
	}
	if frame, err = readFrame(conn); err != nil {
		return err
	}
	response, err := jute.DecodeConnectResponse(frame)
	if err != nil {
		return err
	}
	if response.Timeout <= 0 {
		r.record.report(violation{key: r.name, what: fmt.Sprintf("its session %v has expired at %.4f", r.session, r.record.now().Seconds())})
		r.session = 0
		return client.ErrSessionExpired
	}
	r.session, r.password = response.Session, response.Password
	if login := r.e.SASL(); login != nil {
		if err := client.Prove(ctx, conn, addr, login, requestPatience); err != nil {
			return err
		}
	}
	r.conn, r.addr = conn, addr
	return nil
}

// send writes the requests in one piece, and starts the timeout for their replies.
func (r *reconnector) send(requests []request) error {
	var frames []byte
	for _, q := range requests {
		r.xid++
		frame, start := jute.BeginFrame(frames)
		frames = jute.EndFrame(q.record.Append(jute.AppendRequestHeader(frame, jute.RequestHeader{Xid: r.xid, Op: q.op})), start)
	}
	r.conn.SetDeadline(time.Now().Add(requestPatience))
	_, err := r.conn.Write(frames)
	return err
}

// receive returns the body of the next reply, and skips watch events.
func (r *reconnector) receive() (jute.Decoder, error) {
	for {
		frame, err := readFrame(r.conn)
		d := jute.NewDecoder(frame)
		header := jute.DecodeReplyHeader(&d)
		if err := errors.Join(err, d.Err()); err != nil {
			return d, err
		}
		if header.Xid == messages.XidWatchEvent {
			continue
		}
		if int64(header.Zxid) > 0 {
			r.zxid = max(r.zxid, header.Zxid)
		}
		if header.Err != messages.ErrOK {
			return d, header.Err
		}
		return d, nil
	}
}

func readFrame(conn net.Conn) ([]byte, error) {
	var length uint32
	if err := binary.Read(conn, binary.BigEndian, &length); err != nil {
		return nil, err
	}
	if length > jute.DefaultFrameLimit {
		return nil, fmt.Errorf("read a frame of %d bytes: %w", length, jute.ErrFrameLength)
	}
	frame := make([]byte, length)
	_, err := io.ReadFull(conn, frame)
	return frame, err
}
