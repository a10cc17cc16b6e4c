package e2e_test

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/messages/jute/jutetest"
	"github.com/troupekeeper/troupe/server/servertest"
)

var (
	benchBinary = flag.String("troupe", "", "the server for the benchmarks of large requests and floods; the default is built from this tree")
	pauseTick   = flag.Duration("pause.tick", 2*time.Second, "tickTime; syncLimit is 5 ticks, and the other clients' sessions last 2")
)

const (
	probePath     = "/probe"
	probeInterval = 2 * time.Millisecond
	// largeTimeout is the session timeout of the clients that send large requests, and limits each request.
	largeTimeout = 10 * time.Minute
)

var pingRequest = jutetest.Ping()

// probes are the requests of the other clients. Each kind has its own session on the leader and on one follower.
var probes = [...]struct {
	name  string
	frame []byte
}{
	{"read", jutetest.Request(1, messages.OpGetData, (&jute.PathWatch{Path: []byte(probePath)}).Append(nil))},
	{"watch", jutetest.Request(1, messages.OpGetChildren, (&jute.PathWatch{Path: []byte(probePath), Watch: true}).Append(nil))},
	{"ping", pingRequest},
	{"parent", nil}, // reads the node whose children the large request changes or lists
	{"write", jutetest.Request(1, messages.OpSetData, (&jute.SetDataRequest{Path: probePath, Version: -1}).Append(nil))},
}

// startProcesses starts servers for large requests. If dataDir is not empty, they keep their data below it.
func startProcesses(b *testing.B, voters int, dataDir string) *servertest.Ensemble {
	e := servertest.New(b, servertest.Options{Voters: voters, Program: benchProgram(b), Keys: servertest.Keys(
		"keeper.compatible=true", number("keeper.maxRequestSize=%d", *pauseRequest), "preAllocSize=", "syncLimit=5",
		number("tickTime=%d", pauseTick.Milliseconds()), number("maxSessionTimeout=%d", largeTimeout.Milliseconds()),
	)})
	if dataDir != "" {
		for _, m := range e.Members {
			dir := filepath.Join(dataDir, fmt.Sprintf("%d-of-%d", m.ID, voters))
			mustSucceed(b, os.MkdirAll(dir, 0o755))
			mustSucceed(b, os.WriteFile(filepath.Join(dir, "myid"), []byte(strconv.Itoa(m.ID)), 0o644))
			m.Set("dataDir=" + dir)
		}
	}
	if w := keeperWire(b, e.StartAll()); !nodeExists(w, probePath) {
		createAll(w, 1, 0, func(int) string { return probePath })
	}
	return e
}

func benchProgram(b *testing.B) *servertest.Program {
	if *benchBinary == "" {
		return servertest.Troupe(b)
	}
	return servertest.TroupeAt(*benchBinary)
}

func mustSucceed(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// keeperWire opens a session on the leader that may use Keeper's operations and request size.
func keeperWire(b *testing.B, e *servertest.Ensemble) *servertest.Wire {
	w := servertest.SessionWire(b, e.Leader().Address(), largeTimeout)
	servertest.Await(b, "all members have Keeper's operations", func() error {
		return roundTrip(w, jutetest.Request(1, messages.OpGetData, (&jute.PathWatch{Path: []byte(messages.KeeperFlagsPath)}).Append(nil)))
	})
	return w
}

var errMultiFailed = errors.New("the multi has failed")

// roundTrip sends a request and returns the error of its reply, or of the first result of a multi. It discards the rest of the reply, so
// that the size of the reply does not pause this process.
func roundTrip(w *servertest.Wire, frame []byte) error {
	if err := w.SetDeadline(time.Now().Add(largeTimeout)); err != nil {
		return err
	}
	w.Send(frame)
	request := jute.NewDecoder(frame[4:])
	return skipReply(w, jute.DecodeRequestHeader(&request).Op)
}

func skipReply(w *servertest.Wire, op messages.OpCode) error {
	var head [4 + 16]byte
	if _, err := io.ReadFull(w, head[:]); err != nil {
		return err
	}
	d := jute.NewDecoder(head[:])
	rest := &io.LimitedReader{R: w, N: int64(d.Int()) - 16}
	h := jute.DecodeReplyHeader(&d)
	if h.Xid > 0 && h.Err == messages.ErrOK && (op == messages.OpMulti || op == messages.OpMultiRead) {
		if _, err := io.ReadFull(rest, head[:9]); err != nil {
			return err
		}
		d = jute.NewDecoder(head[:9])
		if first := jute.DecodeMultiHeader(&d); first.Op == messages.OpError || first.Err != messages.ErrOK {
			return fmt.Errorf("%w; the result of its first operation is %d", errMultiFailed, int32(first.Err))
		}
	}
	switch _, err := io.CopyN(io.Discard, rest, rest.N); {
	case err != nil:
		return err
	case h.Xid == messages.XidWatchEvent, h.Xid == messages.XidPing && op != messages.OpPing:
		return skipReply(w, op)
	case h.Err != messages.ErrOK:
		return h.Err
	}
	return nil
}

// pauseMeter measures large requests, and what other clients notice of them.
type pauseMeter struct {
	b          *testing.B
	e          *servertest.Ensemble
	parent     string
	requests   int
	operations int
	took, cpu  time.Duration

	mu      sync.Mutex
	longest [len(probes)]time.Duration
}

// measure calls run, which does that many operations, while the other clients send their requests.
func (p *pauseMeter) measure(operations int, run func() error) {
	members := []*servertest.Member{p.e.Leader()}
	if len(p.e.Members) > 1 {
		members = append(members, p.e.Follower())
	}
	elections := p.elections()
	last := servertest.SessionWire(p.b, members[len(members)-1].Address(), largeTimeout)
	ctx, stop := context.WithCancel(p.b.Context())
	var probing sync.WaitGroup
	defer probing.Wait()
	defer stop()
	for _, m := range members {
		for kind := range probes {
			w := servertest.SessionWire(p.b, m.Address(), 2**pauseTick)
			probing.Go(func() { p.probe(ctx, w, kind) })
		}
	}
	cpu, start := p.cpuOf(members[0]), time.Now()
	mustSucceed(p.b, run())
	p.took += time.Since(start)
	// The reply to a write shows that the follower has applied the request too.
	mustSucceed(p.b, roundTrip(last, jutetest.Request(1, messages.OpCloseSession, nil)))
	p.cpu += p.cpuOf(members[0]) - cpu
	p.requests, p.operations = p.requests+1, p.operations+operations
	if p.elections() != elections {
		p.b.Error("the request has caused an election")
	}
}

func (p *pauseMeter) probe(ctx context.Context, w *servertest.Wire, kind int) {
	tick := time.NewTicker(probeInterval)
	defer tick.Stop()
	frame := probes[kind].frame
	if frame == nil {
		frame = jutetest.Request(1, messages.OpExists, (&jute.PathWatch{Path: []byte(p.parent)}).Append(nil))
	}
	if probes[kind].name != "ping" {
		defer keepAlive(w)()
	}
	var longest time.Duration
	var err error
	for ; err == nil && ctx.Err() == nil; <-tick.C {
		start := time.Now()
		if err = roundTrip(w, frame); errors.Is(err, messages.ErrNoNode) { // the parent has been removed
			err = nil
		}
		longest = max(longest, time.Since(start))
	}
	if err == nil {
		err = roundTrip(w, jutetest.Request(1, messages.OpCloseSession, nil))
	}
	if err != nil {
		p.b.Errorf("the %s client has lost its connection or session; its longest pause was %v: %v", probes[kind].name, longest, err)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.longest[kind] = max(p.longest[kind], longest)
}

// keepAlive sends pings until stop is called, as a client library does while it waits for a reply.
func keepAlive(w *servertest.Wire) (stop func()) {
	ctx, stop := context.WithCancel(context.Background())
	go func() {
		for tick := time.Tick(*pauseTick / 2); ctx.Err() == nil; <-tick {
			w.Send(pingRequest)
		}
	}()
	return stop
}

func (p *pauseMeter) elections() (n int64) {
	for _, m := range p.e.Members {
		n += lookings(m)
	}
	return n
}

func (p *pauseMeter) cpuOf(m *servertest.Member) time.Duration {
	stat, err := os.ReadFile(number("/proc/%d/stat", m.PID()))
	if err != nil {
		p.b.Skipf("the CPU time of the server is not available: %v", err)
	}
	const userAt, tick = 11, 10 * time.Millisecond // counted from the field after the command's name
	fields := strings.Fields(string(stat[strings.LastIndexByte(string(stat), ')')+1:]))
	var user, system time.Duration
	_, err = fmt.Sscan(fields[userAt]+" "+fields[userAt+1], &user, &system)
	mustSucceed(p.b, err)
	return (user + system) * tick
}

// peakMiB returns the largest resident size that the member's process has had.
func (p *pauseMeter) peakMiB(m *servertest.Member) float64 {
	status, err := os.ReadFile(number("/proc/%d/status", m.PID()))
	mustSucceed(p.b, err)
	_, value, _ := strings.Cut(string(status), "VmHWM:")
	var kibibytes float64
	_, err = fmt.Sscan(value, &kibibytes)
	mustSucceed(p.b, err)
	return kibibytes / 1024
}

func (p *pauseMeter) report() {
	p.b.ReportMetric(0, "ns/op")
	p.b.ReportMetric(p.took.Seconds()*1e3/float64(p.requests), "ms/request")
	p.b.ReportMetric(p.cpu.Seconds()*1e6/float64(p.operations), "cpu-µs/op")
	p.b.ReportMetric(p.peakMiB(p.e.Leader()), "leader-peak-MiB")
	for kind, longest := range p.longest {
		p.b.ReportMetric(longest.Seconds()*1e3, probes[kind].name+"-ms")
	}
}
