package chaos

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// TestPowerAndDisk takes power and disks away. Members come back by themselves, or they say what to do.
func TestPowerAndDisk(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	t.Run("first start", testFirstStart)
	t.Run("garbled tail", testGarbledTail)
	t.Run("the leader's disk is full", func(t *testing.T) {
		testFullDisk(t, func(_ *ensemble, leader *servertest.Member) []*servertest.Member { return []*servertest.Member{leader} })
	})
	t.Run("a follower's disk is full", func(t *testing.T) {
		testFullDisk(t, func(e *ensemble, leader *servertest.Member) []*servertest.Member { return e.Running(leader)[:1] })
	})
	t.Run("all disks are full", func(t *testing.T) {
		testFullDisk(t, func(e *ensemble, _ *servertest.Member) []*servertest.Member { return e.Members })
	})
}

// testFirstStart cuts the power of all members at a random moment of their very first start, or of one of the next two. After that they
// must come up. It only kills them if power failures are not available.
func testFirstStart(t *testing.T) {
	t.Parallel()
	seed := startSeed(t)
	rng := rand.New(rand.NewPCG(seed, 0))
	e := newEnsemble(t, servertest.Options{Voters: *serversFlag, PowerFailures: strict()})
	ctx := testContext(t, time.Duration(*cutsFlag+1)*2*servertest.Timeout)
	for cut := range *cutsFlag {
		var moments []time.Duration
		for range 1 + rng.IntN(3) {
			for _, m := range e.Members {
				m.Start()
			}
			moment := time.Duration(rng.IntN(3000)) * time.Millisecond
			if strict() {
				moment /= 4 // it has no virtual machine to start first
			}
			moments = append(moments, moment)
			pause(ctx, moment)
			if e.PowerFailures() == nil {
				e.CutPower(e.Members...)
			}
			for _, m := range e.Members {
				m.Kill()
			}
		}
		t.Logf("the first starts were cut off after %v", moments)
		e.StartAll()
		e.must(e.writeOne(ctx, fmt.Sprintf("/cut%d", cut)))
		for _, m := range e.Members {
			e.wipe(m)
		}
	}
}

// writeOne creates a node.
func (e *ensemble) writeOne(ctx context.Context, path string) error {
	return e.create(ctx, strings.Repeat("\x00", 100), path)
}

// testGarbledTail flips bytes at the end of what a stopped member has written last: it comes back by itself and gets
// from the leader what it lost, or its last words name the file and what to do.
func testGarbledTail(t *testing.T) {
	t.Parallel()
	seed := startSeed(t)
	rng := rand.New(rand.NewPCG(seed, 0))
	if !strict() {
		t.Skip("only the project's own log format is known here")
	}
	e := newEnsemble(t, servertest.Options{Voters: *serversFlag})
	ctx := testContext(t, 4*servertest.Timeout)
	e.StartAll()
	for i := range 20 {
		if err := e.writeOne(ctx, fmt.Sprintf("/before%d", i)); err != nil {
			t.Fatal(err)
		}
	}
	m := e.Members[rng.IntN(len(e.Members))]
	m.Kill()
	file, err := garble(m, rng)
	e.must(err)
	t.Logf("garbled %s", file)
	e.must(e.writeOne(ctx, "/after"))
	earlier := len(m.Log())
	m.Start()
	servertest.Eventually(t, m.String()+" serves or exits", func() bool { return m.Exited() || m.Mode() != "" })
	if m.Exited() {
		_ = m.AwaitExit()
		if words := m.Log()[earlier:]; !strings.Contains(words, filepath.Base(file)) || !strings.Contains(words, "troupe log check") {
			t.Errorf("seed %d: %v doesn't start with garbled bytes in %s, and doesn't say what to do:\n%s", seed, m, file, words)
		}
		return
	}
	e.AwaitServing()
	if _, err := e.agree(ctx); err != nil {
		t.Errorf("seed %d: garbled %s: %v", seed, file, err)
	}
}

// garble flips some of the last bytes that aren't zero in the newest file of a member's log: behind them is space that
// was reserved.
func garble(m *servertest.Member, rng *rand.Rand) (file string, err error) {
	names, err := filepath.Glob(filepath.Join(m.DataDir(), "troupe", "log", "log.*"))
	if err != nil || len(names) == 0 {
		return "", fmt.Errorf("no log in %s: %w", m.DataDir(), err)
	}
	file = slices.Max(names)
	data, err := os.ReadFile(file)
	if err != nil {
		return "", err
	}
	end := len(strings.TrimRight(string(data), "\x00"))
	if end < 100 {
		return "", fmt.Errorf("%s holds only %d bytes", file, end)
	}
	for range 4 {
		data[end-1-rng.IntN(12)] ^= byte(1 + rng.IntN(255))
	}
	return file, os.WriteFile(file, data, 0o644)
}

// testFullDisk fills the disks of some members. With one of them full the others go on; with all of them full writes
// end. When there is room again all go on by themselves, or after a restart if they have ended and said why.
func testFullDisk(t *testing.T, pick func(e *ensemble, leader *servertest.Member) []*servertest.Member) {
	t.Parallel()
	if *loopbackFlag {
		t.Skip("-loopback: small disks need separate hosts")
	}
	e := newEnsemble(t, servertest.Options{Voters: *serversFlag, Faults: true, Keys: map[string]string{"preAllocSize": "1024"}})
	ctx := testContext(t, 6*servertest.Timeout)
	for _, m := range e.Members {
		m.LimitDisk(sized[int64](24<<20, 160<<20))
	}
	e.StartAll()
	if err := e.writeOne(ctx, "/before"); err != nil {
		t.Fatal(err)
	}
	full := pick(e, e.settledLeader())
	for _, m := range full {
		e.must(fill(m))
	}
	acknowledged := e.writeALot(ctx, len(full) == len(e.Members))
	if len(full) == len(e.Members) && acknowledged.failed == 0 {
		t.Error("all disks are full, but no write has failed")
	}
	if len(full) < len(e.Members) {
		if err := e.writeOne(ctx, "/meanwhile"); err != nil {
			t.Errorf("with the disk of one member full the others don't go on: %v", err)
		}
	}
	ended := e.emptyDisks()
	servertest.Await(t, "the members have noticed the free space", func() error { return e.writeOne(ctx, "/after") })
	v, err := e.agree(ctx)
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range append(acknowledged.paths, "/before", "/after") {
		if _, ok := v.nodes[path]; !ok {
			t.Errorf("%s was acknowledged and is missing", path)
		}
	}
	t.Logf("%d writes acknowledged on full disks, %d not; ended by themselves: %v", len(acknowledged.paths), acknowledged.failed, ended)
}

// emptyDisks makes room again, and starts those that have ended, which must have said why.
func (e *ensemble) emptyDisks() (ended []*servertest.Member) {
	for _, m := range e.Members {
		m.OnHost(func() { _ = os.Remove(filepath.Join(m.DataDir(), "filler")) })
		if !m.Exited() {
			continue
		}
		_ = m.AwaitExit()
		ended = append(ended, m)
		log := m.Log()
		if words := strings.ToLower(log[max(0, len(log)-4000):]); !strings.Contains(words, "no space left") && !strings.Contains(words, "full") {
			e.t.Errorf("%v has ended on a full disk without saying so:\n%s", m, words)
		}
	}
	e.StartAll()
	return ended
}

// fill takes all room on a member's disk.
func fill(m *servertest.Member) (err error) {
	m.OnHost(func() {
		f, openErr := os.Create(filepath.Join(m.DataDir(), "filler"))
		if err = openErr; err != nil {
			return
		}
		defer f.Close()
		for block := make([]byte, 1<<20); ; {
			if _, full := f.Write(block); full != nil {
				if len(block) == 1 {
					return
				}
				block = block[:len(block)/2]
			}
		}
	})
	return err
}

// written is what became of many writes.
type attempts struct {
	paths  []string // acknowledged
	failed int
}

// writeALot writes more than a log has reserved, until it is done or (untilRefused) writes don't get through any more.
func (e *ensemble) writeALot(ctx context.Context, untilRefused bool) (a attempts) {
	ctx, cancel := context.WithTimeout(ctx, servertest.Timeout/3)
	defer cancel()
	conn, err := e.connect(ctx, client.Options{Timeout: writerTimeout})
	if err != nil {
		a.failed++
		return a
	}
	defer conn.Abandon()
	block := make([]byte, 100<<10)
	for i := range 60 {
		waiting, stop := context.WithTimeout(ctx, requestTimeout)
		path := fmt.Sprintf("/lot%d", i)
		_, err := conn.Create(waiting, path, block, client.Persistent)
		stop()
		if err == nil {
			a.paths = append(a.paths, path)
			if _, err := conn.Set(ctx, path, nil, -1); err != nil && errors.Is(err, messages.ErrNoNode) {
				a.failed++
			}
			continue
		}
		if a.failed++; untilRefused && a.failed > 3 {
			return a
		}
	}
	return a
}
