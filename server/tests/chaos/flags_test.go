package chaos

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/testinput"
	"github.com/troupekeeper/troupe/server/servertest"
)

var (
	targetFlag    = flag.String("target", "troupe", "which servers: troupe or zookeeper")
	binaryFlag    = flag.String("binary", "", "absolute path of the binary for -target troupe; empty: build it from this source tree")
	seedFlag      = flag.Uint64("seed", 0, "where chance begins; 0: at the time")
	durationFlag  = flag.Duration("duration", 0, "how long TestChaos makes faults; 0: 2s, or 7s at full size")
	serversFlag   = flag.Int("servers", 3, "how many voters there are")
	observersFlag = flag.Int("observers", 0, "how many observers TestChaos has beside them")
	onlyFlag      = flag.String("faults", "", "the kinds of faults that TestChaos and TestSilentLeader have, with commas between; empty: all")
	killsFlag     = flag.Int("kills", 2, "how many times TestLeaderKilled kills the leader")
	silencesFlag  = flag.Int("silences", 0, "how many times TestSilentLeader silences the leader in each way; 0: once in two of the ways")
	sessionsFlag  = flag.Int("sessions", 100, "how many sessions TestSessionsOverLeaderChanges holds")
	changesFlag   = flag.Int("changes", 2, "how many leaders it takes away from them")
	cutsFlag      = flag.Int("cuts", 2, "how many first starts TestPowerAndDisk cuts off")
	failuresFlag  = flag.Int("failures", 0, "how many leaders TestMachineFailures silences; also makes it check its goals")
	soakFlag      = flag.Duration("soak", 0, "how long TestSoak holds each condition; also makes it check its goals")
	tickFlag      = flag.Duration("tick", 400*time.Millisecond, "tickTime; a silent peer is given up after five; see also -profile")
	loopbackFlag  = flag.Bool("loopback", false, "use this machine's loopback even if separate hosts can be had")
	_             = flag.Bool("long", false, "run the tests at full size, as any other flag of this package except -seed does")
)

var profileFlag servertest.Profile

func init() {
	flag.Var(&profileFlag, "profile", "plain, or production for the output of troupe init, with its timing unless -tick is set")
}

// hasShippedTiming reports whether an ensemble of this profile keeps the timing that troupe init writes.
func hasShippedTiming(profile servertest.Profile) bool {
	shipped := profile == servertest.Production
	flag.Visit(func(f *flag.Flag) { shipped = shipped && f.Name != "tick" })
	return shipped
}

// sized returns small for a plain go test, and full if a flag of this package other than -seed is set, as it is for a measurement.
func sized[T any](small, full T) T {
	size := small
	flag.Visit(func(f *flag.Flag) {
		if f.Name != "seed" && !strings.HasPrefix(f.Name, "test.") {
			size = full
		}
	})
	return size
}

func faultDuration() time.Duration { return cmp.Or(*durationFlag, sized(2*time.Second, 7*time.Second)) }

// settle lets the clients work for a moment without a fault.
func settle(ctx context.Context) { pause(ctx, sized(100*time.Millisecond, time.Second)) }

// startSeed is the seed of a test: the one that was asked for, or a new one.
func startSeed(t *testing.T) uint64 {
	seed := *seedFlag
	if seed == 0 {
		testinput.Uncached()
		seed = uint64(time.Now().UnixNano())
	}
	t.Logf("seed %d", seed)
	return seed
}

func testContext(t *testing.T, limit time.Duration) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	t.Cleanup(cancel)
	return ctx
}

// say prints a line at once: a long run shows how it gets on.
func say(format string, args ...any) { fmt.Printf(format+"\n", args...) }

// pause waits for d or the end of ctx.
func pause(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}
