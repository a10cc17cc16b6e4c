package chaos

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/cluster/guarantees"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/feature/status"
	"github.com/troupekeeper/troupe/server/servertest"
)

const (
	// probeBackoff is the time between two probe writes at one member.
	probeBackoff = 300 * time.Millisecond
	// questionTimeout exceeds the time for which a member waits for the others.
	questionTimeout = 10 * time.Second
)

// deployment implements guarantees.Deployment with the client port, the admin port and the status command.
type deployment struct {
	t            *testing.T
	e            *servertest.Ensemble
	binary       string
	http         *http.Client
	began        time.Time
	probeTimeout time.Duration
	stopProbes   func()

	mu           sync.Mutex
	acknowledged map[int]bool // since the last call of Probe
}

func newDeployment(t *testing.T, e *servertest.Ensemble, probeTimeout time.Duration) *deployment {
	d := &deployment{t: t, e: e, binary: troupeBinary(t), began: time.Now(), probeTimeout: probeTimeout}
	d.http = &http.Client{Timeout: questionTimeout, Transport: &http.Transport{
		DisableKeepAlives: true,
		DialContext:       func(ctx context.Context, _, address string) (net.Conn, error) { return e.Dial(ctx, address) },
	}}
	d.startProbes()
	return d
}

// close kills the members, so that they do not load the machine during a retry.
func (d *deployment) close() {
	d.stopProbes()
	for _, m := range d.e.Running() {
		m.Kill()
	}
}

func (d *deployment) startProbes() {
	d.acknowledged = map[int]bool{}
	ctx, cancel := context.WithCancel(d.t.Context())
	var probes sync.WaitGroup
	d.stopProbes = func() { cancel(); probes.Wait() }
	for _, m := range d.e.Running() {
		probes.Go(func() {
			for ; ctx.Err() == nil; pause(ctx, probeBackoff) {
				d.write(ctx, m)
			}
		})
	}
}

// write makes one attempt to open a session with a member and to write in it.
func (d *deployment) write(ctx context.Context, m *servertest.Member) {
	ctx, cancel := context.WithTimeout(ctx, d.probeTimeout)
	defer cancel()
	c, err := client.Connect(ctx, client.Options{Servers: []string{m.Address()}, Timeout: d.probeTimeout, Dial: d.e.Dial})
	if err != nil {
		return
	}
	defer c.Abandon()
	if _, err := c.Create(ctx, "/probe-", nil, client.EphemeralSequential); err != nil {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.acknowledged[m.ID] = true
}

func (d *deployment) Now() time.Duration { return time.Since(d.began) }

func (d *deployment) Probe(wait time.Duration) []int {
	pause(d.t.Context(), wait)
	d.mu.Lock()
	defer d.mu.Unlock()
	defer clear(d.acknowledged)
	return slices.Sorted(maps.Keys(d.acknowledged))
}

func (d *deployment) Stop(servers []int, crash bool) {
	d.stopProbes()
	for _, id := range servers {
		if m := d.e.Members[id-1]; crash {
			m.Kill()
		} else {
			m.Stop()
		}
	}
	d.startProbes()
}

// Ask sends all questions concurrently, so that the answers describe about the same moment.
func (d *deployment) Ask() []guarantees.Answer {
	running := d.e.Running()
	answers := make([]guarantees.Answer, len(running))
	var all sync.WaitGroup
	for i, m := range running {
		all.Go(func() { answers[i] = d.ask(m) })
	}
	all.Wait()
	return answers
}

func (d *deployment) ask(m *servertest.Member) guarantees.Answer {
	a := guarantees.Answer{Server: m.ID}
	var all sync.WaitGroup
	var headline string
	approved := make([]bool, len(d.e.Members))
	for i, other := range d.e.Members {
		query := fmt.Sprint("?member=", other.ID)
		if other == m {
			query = ""
		}
		all.Go(func() { approved[i], _ = d.get(m, "/safe-to-stop"+query) })
	}
	all.Go(func() { a.Ready, _ = d.get(m, "/readyz") })
	all.Go(func() { a.Printed, headline = d.runStatus(m) })
	all.Go(func() {
		var r status.Report
		if _, body := d.get(m, "/status"); json.Unmarshal(body, &r) == nil {
			readReport(&a, &r)
		}
	})
	all.Wait()
	for i, ok := range approved {
		if ok {
			a.Approvals = append(a.Approvals, i+1)
		}
	}
	a.Text = fmt.Sprintf("/status: %s; troupe status: %s", a.Text, headline)
	return a
}

// get reports whether the member's admin port responds with 200, and returns the body of any response.
func (d *deployment) get(m *servertest.Member, path string) (bool, []byte) {
	response, err := d.http.Get("http://" + m.AdminAddress() + path)
	if err != nil {
		return false, nil
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	return err == nil && response.StatusCode == http.StatusOK, body
}

// runStatus runs the status command on the member's host, and returns the verdict and the line that starts with it.
func (d *deployment) runStatus(m *servertest.Member) (verdict, headline string) {
	ctx, cancel := context.WithTimeout(d.t.Context(), questionTimeout)
	defer cancel()
	var out strings.Builder
	cmd := exec.CommandContext(ctx, d.binary, "status", "--server", m.Address(), "--admin", m.AdminAddress())
	cmd.Env, cmd.Stdout, cmd.Stderr = []string{"HOME=" + m.Dir()}, &out, &out
	err := m.StartCommand(cmd)
	if err == nil {
		_ = cmd.Wait() // the exit code is checked below
	} else if ctx.Err() == nil {
		d.t.Errorf("run the status command: %v", err)
		return "", ""
	}
	if ctx.Err() != nil { // on a stalled machine, this can happen even before the command starts
		return "unknown", "timed out"
	}
	headline, _, _ = strings.Cut(out.String(), "\n")
	verdict, _, _ = strings.Cut(headline, ":")
	want, known := map[string]int{"ok": 0, "degraded": 1, "down": 2, "unknown": 2}[verdict]
	if !known || cmd.ProcessState.ExitCode() != want {
		d.t.Errorf("the status command for %v ended with %v and printed %q", m, cmd.ProcessState, &out)
	}
	return verdict, headline
}

func readReport(a *guarantees.Answer, r *status.Report) {
	if a.Verdict, a.Text = string(r.Verdict), fmt.Sprintf("%s: %s", r.Verdict, r.Summary); r.Uncertain {
		a.Verdict = "unknown"
	}
	a.Writable, a.Survives, a.Leader, a.HeardAll = r.Writable, r.Writable && !r.OneMoreLoss, int(r.Leader), true
	for _, m := range r.Members {
		if m.Role == messages.Participant.String() {
			a.Voters, a.HeardAll = append(a.Voters, int(m.ID)), a.HeardAll && m.Answered
		}
	}
}
