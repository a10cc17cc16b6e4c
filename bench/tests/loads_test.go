//go:build full && unix

package tests

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/bench/cli"
	"github.com/troupekeeper/troupe/server/servertest"
)

func TestMain(m *testing.M) { servertest.Main(m) }

// kind is one kind of load.
type kind struct {
	name string
	// command may contain $D for the duration, $A for the admin address and $F for the name of a file with the given contents.
	command, file string
	at            int64 // see proxy.at
	// round is the row that times watch events, if the load waits for them.
	round string
}

func scenarioKind(command, round string) kind {
	return kind{name: command, command: command + " -d $D --warmup 0s --keys 60 --session-timeout 39s", at: 8, round: round}
}

func workloadKind(name, top, activity, round string) kind {
	return kind{name: name, command: "run $F -d $D", at: 8, round: round, file: top + `
tree: {t: {children: 5}}
clients: {c: {count: 3, session-timeout: 39s}}
phases: [{name: p, duration: 1h, run: [{clients: c, ` + activity + `}]}]`}
}

// recording has one session that creates nodes and reads them.
func recording() string {
	lines := []string{
		`{"format":"troupe-recording","version":1,"started":"2026-01-05T09:30:00Z"}`,
		`{"type":"connect","at_us":1,"session":"0x1","timeout_ms":39000,"answered_us":2}`,
	}
	for i := 1; i <= 5; i++ {
		const request = `{"type":"request","session":"0x1","at_us":%d,"answered_us":%d,"zxid":%d,"path":"/n%[3]d",%s}`
		lines = append(lines,
			fmt.Sprintf(request, 10*i, 10*i+1, i, fmt.Sprintf(`"op":"create","size":3,"created":"/n%d"`, i)),
			fmt.Sprintf(request, 10*i+2, 10*i+3, i, `"op":"getData","stat":{"version":0,"size":3,"children":0}`))
	}
	return strings.Join(lines, "\n") + "\n" + `{"type":"end","at_us":99}` + "\n"
}

// kinds lists the loads whose report is a load.Result. The command lone runs read and write, and echo has no server to put a proxy before.
func kinds() []kind {
	const mix = "mix: [get, set, exists, list, create, delete]"
	all := []kind{
		scenarioKind("lock -c 6", "hand-over"), scenarioKind("queue -c 6", "take"), scenarioKind("barrier -c 6", "barrier"),
		scenarioKind("storm --watchers 5", "last event"),
		{name: "fill", command: "fill -c 6 -w 2 --keys 60 --session-timeout 39s", at: 8},
		{name: "counted", command: "write -c 6 -n 50 --keys 60 --session-timeout 39s", at: 50},
		{name: "idle", command: "idle -c 2 -d $D --session-timeout 39s", at: 1},
		{name: "churn", command: "churn -c 1 -d $D --warmup 0s --session-timeout 39s", at: 1},
		workloadKind("workload", "", "window: 2, "+mix, ""),
		workloadKind("workload with a rate", "", "rate: 300, "+mix, ""),
		workloadKind("workload with watches", "", "steps: [{op: get, watch: true}, set]", "event"),
		workloadKind("workload that continues", "on-error: continue", "window: 2, "+mix, ""),
		{name: "replay", command: "replay $F", file: recording(), at: 10},
	}
	for _, command := range []string{
		"read -w 3", "read --threads 2", "read --rate 300", "read --rate 300 -w 1", "write", "mixed", "big --size 2kB", "prod-mix", "list",
		"multi", "create", "create --kind sequential", "latency --admin $A", "run write",
	} {
		all = append(all, scenarioKind(command+" -c 6", ""))
	}
	return all
}

var roots atomic.Int64

// run is a finished command.
type run struct {
	err    error
	output string
	json   []byte
	began  time.Time
	took   time.Duration
	*tally
}

// run runs the load for the given time through a new proxy.
func (k kind) run(t *testing.T, server *servertest.Member, f fault, d time.Duration) run {
	t.Helper()
	p := &proxy{server: server.Address(), fault: f, at: k.at, pause: 2 * d, closes: k.name == "churn", recipe: k.round != ""}
	timeout := time.Minute
	if f == silence {
		p.at, timeout = 1, 3*d
	}
	dir := t.TempDir()
	file, saved := filepath.Join(dir, "load"), filepath.Join(dir, "result.json")
	if err := os.WriteFile(file, []byte(k.file), 0o600); err != nil {
		t.Fatal(err)
	}
	args := []string{}
	for arg := range strings.FieldsSeq(k.command) {
		args = append(args, strings.NewReplacer("$D", d.String(), "$F", file, "$A", server.AdminAddress()).Replace(arg))
	}
	var output bytes.Buffer
	c := cli.New()
	c.SetOut(&output)
	c.SetErr(&output)
	c.SetArgs(append(args, "-s", p.start(t), "--root", fmt.Sprint("/r", roots.Add(1)), "--reply-timeout", timeout.String(), "--json", saved))
	r := run{began: time.Now()}
	r.err = c.Execute()
	r.took, r.output, r.tally = time.Since(r.began), output.String(), p.result()
	r.json, _ = os.ReadFile(saved) // decode reports a missing file
	return r
}

// runUntilFault repeats the run with a longer duration if the machine was too slow to reach the fault.
func (k kind) runUntilFault(t *testing.T, server *servertest.Member, f fault) (r run, pause time.Duration) {
	t.Helper()
	servertest.RetrySlower(t, 100*time.Millisecond, func(d time.Duration) error {
		stalls := servertest.NewStallMeter(t, d/4)
		r, pause = k.run(t, server, f, d), 2*d
		switch {
		case !r.triggered && r.took < d:
			return fmt.Errorf("the load ended early, before the fault: %s", r.output)
		case !r.triggered:
			return fmt.Errorf("%w: the load did not reach the fault: %s", servertest.ErrTooSlow, r.output)
		case f == silence && strings.Contains(r.output, "failed to open a session"): // only this fault has a short timeout
			return fmt.Errorf("%w: a handshake timed out: %s", servertest.ErrTooSlow, r.output)
		case strings.Contains(r.output, "did not handle any"):
			return fmt.Errorf("%w: the load ended before a write was sampled: %s", servertest.ErrTooSlow, r.output)
		case f == lateEvents && row(r.result(t), k.round).MaxUS < precision*us(pause):
			if r.firstEvent.Sub(r.began) >= d {
				return fmt.Errorf("%w: the first event may belong to a round after the end: %s", servertest.ErrTooSlow, r.output)
			}
			return stalls.Excuse(fmt.Errorf("no %s includes an event that was %v late: %s", k.round, pause, r.output))
		}
		return nil
	})
	t.Logf("the proxy counted %d requests, %d replies and %d refusals\n%s", r.requests, len(r.latencies), r.refused, r.output)
	return r, pause
}

func (r run) decode(t *testing.T, report any) {
	t.Helper()
	if err := json.Unmarshal(r.json, report); err != nil {
		t.Fatalf("no report was saved: %v", err)
	}
}
