package chaostest

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/cluster/guarantees"
	"github.com/troupekeeper/troupe/server/servertest"
)

// checkedGuarantees are the guarantees of which every run of TestChaos must check at least one case.
var checkedGuarantees = []string{"G1", "G2", "G3", "G4", "G5"}

// recordedConn passes the bytes of a client connection to the history.
type recordedConn struct {
	net.Conn
	history *guarantees.Connection
	silence *time.Timer // closes the connection unless the server sends something first
}

func (c recordedConn) Write(p []byte) (int, error) {
	c.history.Sent(p)
	return c.Conn.Write(p)
}

func (c recordedConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.silence.Stop()
	c.history.Received(p[:n])
	return n, err
}

// dial connects the named client to a member. The connection is part of the history if the ensemble has a record. The history needs the
// plaintext, so this function performs the TLS handshake instead of the client.
func (e *ensemble) dial(ctx context.Context, name, addr string) (net.Conn, error) {
	conn, err := e.DialClient(ctx, addr)
	if err != nil || e.record == nil {
		return conn, err
	}
	// A standalone ZooKeeper that is starting can leave a connection open without answering its handshake. A client that knows only one
	// server would wait for that answer until its session expires.
	silence := time.AfterFunc(keptTimeout/3, func() { _ = conn.Close() })
	return recordedConn{conn, e.record.history.Connection(name, addr), silence}, nil
}

// covered returns an error unless the report has a checked case of every guarantee.
func covered(report guarantees.Report) error {
	for _, g := range checkedGuarantees {
		if report.Checked[g] == 0 {
			return fmt.Errorf("the history has no case that checks %s", g)
		}
	}
	return nil
}

// awaitCoverage waits until the clients have produced a case of every guarantee and an interrupted burst. Faults start afterward, so
// that the coverage of a short run does not depend on the speed of the machine.
func (r *record) awaitCoverage(ctx context.Context) error {
	return servertest.Poll(ctx, "the load covers all guarantees", func() error {
		if r.interrupted.Load() == 0 {
			return errors.New("no write has taken effect after its client abandoned the connection")
		}
		return covered(r.history.Check())
	})
}

// checkHistory checks the guarantees and adds their violations to the record. It returns the counts as one line, and an error if a
// guarantee has no checked case. For ZooKeeper, violations of promises that it does not make are only counted.
func (r *record) checkHistory() (summary string, err error) {
	report := r.history.Check()
	violated, tolerated := map[string]int{}, map[string]int{}
	for _, v := range report.Violations {
		if v.BeyondZooKeeper && !strict() {
			tolerated[v.Guarantee]++
			continue
		}
		violated[v.Guarantee]++
		r.report(violation{key: v.Guarantee, what: v.Reason})
	}
	var counts []string
	for _, g := range checkedGuarantees {
		count := fmt.Sprintf("%s %d", g, report.Checked[g])
		if violated[g] > 0 {
			count += fmt.Sprintf(" (%d violated)", violated[g])
		}
		if tolerated[g] > 0 {
			count += fmt.Sprintf(" (%d violated where ZooKeeper promises less)", tolerated[g])
		}
		counts = append(counts, count)
	}
	return fmt.Sprintf("checked cases: %s; %d interrupted bursts", strings.Join(counts, ", "), r.interrupted.Load()), covered(report)
}
