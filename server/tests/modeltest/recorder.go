package modeltest

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync/atomic"
	"time"

	"github.com/troupekeeper/troupe/cluster/guarantees"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/servertest"
)

// Recorder holds the history of one ensemble. It is safe for concurrent use, except for Commit.
type Recorder struct {
	*guarantees.History
	Features
	Logs Logs
	// Answered and Rejected count the replies that the Sessions have received without and with an error code.
	Answered, Rejected atomic.Int64

	ensemble *servertest.Ensemble
	start    time.Time
}

// NewRecorder returns a Recorder with an empty history, for an ensemble that has the keys of the features.
func NewRecorder(e *servertest.Ensemble, f Features) *Recorder {
	r := &Recorder{Features: f, Logs: Logs{ZooKeeper: f.ZooKeeper}, ensemble: e, start: time.Now()}
	o := f.modelOptions()
	o.Now = r.Now
	r.History = guarantees.NewHistory(o)
	return r
}

// Now returns the time since the recording started.
func (r *Recorder) Now() time.Duration { return time.Since(r.start) }

// Dial connects the named client to a member, and records the connection. The history needs the plaintext, so Dial performs the TLS
// handshake instead of the client.
func (r *Recorder) Dial(ctx context.Context, client, address string) (net.Conn, error) {
	conn, err := r.ensemble.DialClient(ctx, address)
	if err != nil {
		return nil, err
	}
	history := r.Connection(client, address)
	if r.ensemble.SASL() != nil { // every client logs in as the admin of troupe init before its first request
		history.Identify(messages.Identity{Scheme: "sasl", ID: "admin"}, messages.Identity{Scheme: messages.SchemeSuper})
	}
	return recordedConn{conn, history}, nil
}

type recordedConn struct {
	net.Conn
	history *guarantees.Connection
}

func (c recordedConn) Write(p []byte) (int, error) {
	c.history.Sent(p)
	return c.Conn.Write(p)
}

func (c recordedConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.history.Received(p[:n])
	return n, err
}

// Commit passes the transactions up to a committed one from Logs to the model, and returns those that are new.
func (r *Recorder) Commit(zxid messages.Zxid) ([]Txn, error) {
	txns, err := r.Logs.Take(zxid)
	for _, t := range txns {
		r.Committed(t.Header, t.Body)
	}
	return txns, err
}

// maxShown is the number of violations that Failure includes.
const maxShown = 10

// Failure returns an error with the first violations, or nil if there are none.
func Failure(violations []guarantees.Violation) error {
	if len(violations) == 0 {
		return nil
	}
	errs := []error{fmt.Errorf("%d violations", len(violations))}
	for _, v := range violations[:min(len(violations), maxShown)] {
		errs = append(errs, errors.New(v.String()))
	}
	return errors.Join(errs...)
}
