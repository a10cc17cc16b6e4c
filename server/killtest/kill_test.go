package killtest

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

// killer runs one server process through its lives.
type killer struct {
	*campaign
	*servertest.Member
	t       *testing.T
	started time.Time // before the last start
	kills   map[string]int
}

// TestKill kills the real program again and again while many clients write, and compares everything after each start.
func TestKill(t *testing.T) {
	t.Parallel()
	c := newCampaign(startSeed(), strength{keepers: 5, clerks: 3, tellers: 3})
	t.Logf("seed %d, %d rounds", c.seed, killRounds())
	k := &killer{campaign: c, Member: newServer(t, servertest.Troupe(t)), t: t, kills: map[string]int{}}
	if err := k.run(); err != nil {
		t.Fatal(err)
	}
	t.Log(k.report())
}

func (k *killer) report() string {
	var kills []string
	for _, phase := range slices.Sorted(maps.Keys(k.kills)) {
		kills = append(kills, fmt.Sprintf("%s %d", phase, k.kills[phase]))
	}
	return k.summary() + "; ends by phase: " + strings.Join(kills, ", ")
}

func (k *killer) run() error {
	begun := time.Now()
	k.launch()
	k.AwaitServing()
	if err := k.prepare(servertest.Context(k.t), k.Address(), 4000); err != nil {
		return err
	}
	for round := range killRounds() {
		ctx := servertest.Context(k.t)
		if err := k.play(ctx); err != nil {
			return err
		}
		if round%10 == 9 {
			if err := k.awaitGhosts(ctx); err != nil {
				return err
			}
			fmt.Printf("kill, %v: %s\n", time.Since(begun).Round(time.Second), k.report())
		}
	}
	k.leave()
	return k.terminate()
}

// launch starts the process with new settings: small numbers make snapshots, new segments and purges come often.
func (k *killer) launch() {
	snapCount := [...]string{"50", "200", "1000", "5000", "100000"}[k.rng.IntN(5)]
	segmentKB := [...]string{"4", "16", "64", "1024", "65536"}[k.rng.IntN(5)]
	settings{
		"snapCount": snapCount, "preAllocSize": segmentKB, "txnLogSizeLimitInKb": segmentKB,
		"snapshot.compression.method": [...]string{"zstd", ""}[k.rng.IntN(2)],
	}.apply(k.Member)
	k.started = time.Now()
	k.Start()
}

// kill sends SIGKILL, and returns an error if the process has exited for another reason.
func (k *killer) kill() error {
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
func (k *killer) play(ctx context.Context) error {
	phase := [...]string{
		underLoad, underLoad, underLoad, underLoad, inSnapshot, inSnapshot, inRoll, inStart, inStart, twice, terminated,
	}[k.rng.IntN(11)]
	var ended error
	k.load(ctx, func(<-chan struct{}) { ended = k.end(ctx, phase) })
	if ended != nil {
		return k.failed(ended)
	}
	if phase == inStart || phase == twice {
		if err := k.killStarts(ctx, phase); err != nil {
			return err
		}
	}
	k.launch()
	k.AwaitServing()
	return k.check(ctx, k.Address(), k.started)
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
	defer k.ghosts.mark()
	return k.kill()
}

// killStarts kills the server while it starts: twice at a random moment, or once just after it has begun to serve.
func (k *killer) killStarts(ctx context.Context, phase string) error {
	for range 2 {
		k.launch()
		if phase == twice {
			k.AwaitServing()
		} else {
			pause(ctx, time.Duration(k.rng.IntN(40_000))*time.Microsecond)
		}
		k.kills[phase]++
		if err := k.kill(); err != nil {
			return err
		}
		k.ghosts.unmark(time.Since(k.started))
	}
	return nil
}

// spot waits for the sign of a phase in the data folder: a snapshot that is being written, or a new segment.
func (k *killer) spot(ctx context.Context, phase string) bool {
	limit := time.NewTimer(700 * time.Millisecond)
	defer limit.Stop()
	look := time.NewTicker(100 * time.Microsecond)
	defer look.Stop()
	before := newestName(filepath.Join(k.DataDir(), "troupe", "log"))
	for {
		if phase == inRoll && newestName(filepath.Join(k.DataDir(), "troupe", "log")) != before {
			return true
		}
		if temps, _ := filepath.Glob(filepath.Join(k.DataDir(), "troupe", "snapshots", "*.tmp")); phase == inSnapshot && len(temps) > 0 {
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

// newestName is the last name of a folder that begins with log.
func newestName(folder string) string {
	names, _ := filepath.Glob(filepath.Join(folder, "log.*"))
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
