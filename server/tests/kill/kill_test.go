package kill

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/testinput"
	"github.com/troupekeeper/troupe/server/servertest"
)

var (
	roundsFlag = flag.Int("rounds", 0, "how many times TestKill kills the server; 0: twice, or five times with -long")
	longFlag   = flag.Bool("long", false, "run more rounds, and fill larger disks; the CI step long sets it")
	seedFlag   = flag.Uint64("seed", 0, "where chance begins; 0: at the time")
)

func TestMain(m *testing.M) { servertest.Main(m) }

// sized returns full with the flag -long, and small without it.
func sized(small, full int) int {
	if *longFlag {
		return full
	}
	return small
}

func killRounds() int { return cmp.Or(*roundsFlag, sized(2, 5)) }

// startSeed is the seed of a test: the one that was asked for, or a new one.
func startSeed() uint64 {
	if *seedFlag != 0 {
		return *seedFlag
	}
	testinput.Uncached()
	return uint64(time.Now().UnixNano())
}

// The moments at which the server is killed.
const (
	underLoad  = "load"
	inSnapshot = "snapshot"
	inRoll     = "roll"
	inStart    = "start"
	twice      = "twice"
	terminated = "term"
)

// killer runs one server process through its crashes.
type killer struct {
	*campaign
	kills map[string]int
}

// TestKill repeatedly kills the real binary while many clients work.
func TestKill(t *testing.T) {
	t.Parallel()
	k := &killer{campaign: newCampaign(newServer(t, servertest.Troupe(t)), 10), kills: map[string]int{}}
	if err := k.ensemble.PowerFailures(); err != nil {
		t.Logf("power failures are omitted: %v", err)
	}
	k.start(k.drawSettings())
	k.prepare(4000)
	for range killRounds() {
		k.play(servertest.Context(t))
	}
	k.finish()
	k.must(k.terminate())
	var kills []string
	for _, phase := range slices.Sorted(maps.Keys(k.kills)) {
		kills = append(kills, fmt.Sprintf("%s %d", phase, k.kills[phase]))
	}
	t.Logf("%s; ends by phase: %s", k.summary(), strings.Join(kills, ", "))
}

// drawSettings returns the settings for a start. Small numbers make snapshots, new segments and purges come often.
func (k *killer) drawSettings() settings {
	snapCount := [...]string{"50", "200", "1000", "5000", "100000"}[k.rng.IntN(5)]
	segmentKB := [...]string{"4", "16", "64", "1024", "65536"}[k.rng.IntN(5)]
	return settings{
		"snapCount": snapCount, "preAllocSize": segmentKB, "txnLogSizeLimitInKb": segmentKB,
		"snapshot.compression.method": [...]string{"zstd", ""}[k.rng.IntN(2)],
	}
}

// kill cuts the power or sends SIGKILL. It fails if the process has exited for another reason.
func (k *killer) kill() error {
	if k.rng.IntN(3) > 0 && k.ensemble.PowerFailures() == nil {
		k.kills["with a power failure"]++
		k.cutPower(nil)
		return nil
	}
	k.Signal(os.Kill)
	var exit *exec.ExitError
	if err := k.AwaitExit(); !errors.As(err, &exit) || exit.Sys().(syscall.WaitStatus).Signal() != syscall.SIGKILL {
		return errors.Join(errors.New("the server did not exit because of SIGKILL"), err)
	}
	return nil
}

// terminate sends SIGTERM, and returns an error unless the process exits with 0.
func (k *killer) terminate() error {
	k.Signal(syscall.SIGTERM)
	if err := k.AwaitExit(); err != nil {
		return fmt.Errorf("stop the server with SIGTERM: %w", err)
	}
	return nil
}

// play is one round: load, an end of some kind, a start, the comparison.
func (k *killer) play(ctx context.Context) {
	phase := [...]string{
		underLoad, underLoad, underLoad, underLoad, inSnapshot, inSnapshot, inRoll, inStart, inStart, twice, terminated,
	}[k.rng.IntN(11)]
	var ended error
	k.load(ctx, func(<-chan struct{}) { ended = k.end(ctx, phase) })
	k.must(ended)
	if phase == inStart || phase == twice {
		k.killStarts(ctx, phase)
	}
	k.start(k.drawSettings())
	k.check(ctx)
}

// end waits for the moment and ends the server.
func (k *killer) end(ctx context.Context, phase string) error {
	moment := time.Duration(20+k.rng.IntN(400)) * time.Millisecond
	switch phase {
	case inSnapshot, inRoll:
		if !k.spot(ctx, phase) {
			phase = underLoad
		}
	case terminated:
		pause(ctx, moment)
		k.kills[phase]++
		return k.terminate()
	default:
		pause(ctx, moment)
	}
	k.kills[phase]++
	return k.kill()
}

// killStarts kills the server while it starts: twice at a random moment, or once just after it has begun to serve.
func (k *killer) killStarts(ctx context.Context, phase string) {
	for range 2 {
		k.configure(k.drawSettings()).Start()
		if phase == twice {
			k.AwaitServing()
		} else {
			pause(ctx, time.Duration(k.rng.IntN(40_000))*time.Microsecond)
		}
		k.kills[phase]++
		k.must(k.kill())
	}
}

// spot waits for the sign of a phase in the data folder: a snapshot that is being written, or a new segment.
func (k *killer) spot(ctx context.Context, phase string) bool {
	limit := time.NewTimer(700 * time.Millisecond)
	defer limit.Stop()
	look := time.NewTicker(100 * time.Microsecond)
	defer look.Stop()
	before := k.newestFile("log/log.*")
	for {
		if phase == inRoll && k.newestFile("log/log.*") != before {
			return true
		}
		if phase == inSnapshot && k.newestFile("snapshots/*.tmp") != "" {
			pause(ctx, time.Duration(k.rng.IntN(4000))*time.Microsecond)
			return true
		}
		select {
		case <-look.C:
		case <-limit.C:
			return false
		case <-ctx.Done():
			return false
		}
	}
}

// newestFile returns the last of the server's files that match a pattern, or "".
func (k *killer) newestFile(pattern string) string {
	var names []string
	k.OnHost(func() { names, _ = filepath.Glob(filepath.Join(k.DataDir(), "troupe", pattern)) })
	if len(names) == 0 {
		return ""
	}
	return slices.Max(names)
}

func pause(ctx context.Context, d time.Duration) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	}
}
