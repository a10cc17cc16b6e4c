package chaos

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/cluster/guarantees"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/srvr"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
	"github.com/troupekeeper/troupe/server/tests/modeltest"
)

// logInterval is the time between two searches for finished log files. A purge removes a file only after three further snapshots.
const logInterval = 50 * time.Millisecond

// checkedGuarantees are the guarantees of which every run of TestChaos must check at least one case.
var checkedGuarantees = []string{"G1", "G2", "G3", "G4", "G5"}

// record starts to record all client connections and the members' logs. The members must have the keys of the features.
func (e *ensemble) record(f modeltest.Features) {
	e.recorder = modeltest.NewRecorder(e.Ensemble, f)
	ctx, stop := context.WithCancel(context.Background())
	var reading sync.WaitGroup
	reading.Go(func() {
		for ; ctx.Err() == nil; pause(ctx, logInterval) {
			e.readLogs(e.recorder.Logs.ReadFinished)
		}
	})
	e.t.Cleanup(func() {
		stop()
		reading.Wait()
	})
}

func (e *ensemble) readLogs(read func(member string, fsys disk.FS, dataDir string)) {
	for _, m := range e.Members {
		m.OnHost(func() { read(m.String(), disk.OSFS{}, m.DataDir()) })
	}
}

// commitLog passes the transactions that a member has applied to the model. The last one must not precede an election.
func (e *ensemble) commitLog(ctx context.Context) error {
	var zxid messages.Zxid
	for _, m := range e.Running() {
		text, _ := m.TryWord(ctx, "srvr") // a member that does not serve reports no zxid
		zxid = max(zxid, srvr.Parse(text).Zxid)
	}
	if zxid.Counter() == 0 {
		return errNoTransaction
	}
	e.readLogs(e.recorder.Logs.Read)
	_, err := e.recorder.Commit(zxid)
	return err
}

var errNoTransaction = errors.New("no member reports a transaction of the current epoch")

// impatientConn is closed unless the server sends something in time.
type impatientConn struct {
	net.Conn
	silence *time.Timer
}

func (c impatientConn) Read(p []byte) (int, error) {
	defer c.silence.Stop()
	return c.Conn.Read(p)
}

// dial connects the named client to a member. The connection is part of the history if the ensemble is being recorded.
func (e *ensemble) dial(ctx context.Context, name, addr string) (net.Conn, error) {
	if e.recorder == nil {
		return e.DialClient(ctx, addr)
	}
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	conn, err := e.recorder.Dial(ctx, name, addr)
	if err != nil {
		return nil, err
	}
	// A standalone ZooKeeper that is starting can leave a connection open without answering its handshake. A client that knows only one
	// server would wait for that answer until its session expires.
	return impatientConn{conn, time.AfterFunc(keptTimeout/3, func() { _ = conn.Close() })}, nil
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
func (c *chaos) awaitCoverage(ctx context.Context) error {
	return servertest.Poll(ctx, "the load covers all guarantees", func() error {
		if c.interrupted.Load() == 0 {
			return errors.New("no write has taken effect after its client abandoned the connection")
		}
		return errors.Join(c.commitLog(ctx), covered(c.recorder.CheckSoFar()))
	})
}

// checkHistory ends the recording and returns the report of the model. Without an error, the log covers all replies.
func (e *ensemble) checkHistory(ctx context.Context) (guarantees.Report, error) {
	e.recorder.Stop()
	err := servertest.Poll(ctx, "the log is read", func() error {
		err := errors.Join(e.create(ctx, "", fmt.Sprint("/end-", e.recorder.Now())), e.commitLog(ctx))
		if err != nil && !errors.Is(err, errNoTransaction) {
			return errors.Join(err, servertest.ErrPermanent)
		}
		return err
	})
	if err != nil {
		return e.recorder.CheckSoFar(), err
	}
	return e.recorder.Check(), nil
}

// judge returns the counts of a report as one line, and an error if a guarantee is violated or has no checked case. For ZooKeeper,
// violations of promises that it does not make are only counted.
func judge(report guarantees.Report) (summary string, err error) {
	var violations []guarantees.Violation
	tolerated := map[string]int{}
	for _, v := range report.Violations {
		if v.BeyondZooKeeper && !strict() {
			tolerated[v.Guarantee]++
		} else {
			violations = append(violations, v)
		}
	}
	var counts []string
	for _, g := range checkedGuarantees {
		count := fmt.Sprintf("%s %d", g, report.Checked[g])
		if tolerated[g] > 0 {
			count += fmt.Sprintf(" (%d violated where ZooKeeper promises less)", tolerated[g])
		}
		counts = append(counts, count)
	}
	summary = fmt.Sprintf("checked cases: %s; %d kinds of replies", strings.Join(counts, ", "), len(report.Recomputed))
	return summary, errors.Join(modeltest.Failure(violations), covered(report))
}

// TestLossNoticed shows that a whole run can fail: the members acknowledge writes without an fsync, and then all lose power.
func TestLossNoticed(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	if !strict() {
		t.Skip("ZooKeeper may not start after a power failure")
	}
	var features modeltest.Features
	e := newEnsemble(t, servertest.Options{Voters: *serversFlag, PowerFailures: true, Keys: features.Keys()})
	ctx := testContext(t, 4*servertest.Timeout)
	e.record(features)
	for _, m := range e.Members {
		m.Set("forceSync=no")
	}
	e.StartAll()
	s := e.recorder.NewSession("writer", keptTimeout, servertest.Timeout)
	e.must(s.Connect(ctx, e.Leader().Address()))
	defer s.Disconnect()
	e.FlushDisks()
	for range 20 {
		_, err := s.Do(ctx, modeltest.Create("/n", nil, client.PersistentSequential))
		e.must(err)
	}
	e.CutPower(e.Members...)
	e.StartAll()
	report, err := e.checkHistory(ctx)
	e.must(err)
	lost := func(v guarantees.Violation) bool {
		return v.Guarantee == "G1" && strings.Contains(v.Reason, "acknowledged write")
	}
	if !slices.ContainsFunc(report.Violations, lost) {
		t.Errorf("the model reports no lost write: %v", modeltest.Failure(report.Violations))
	}
}
