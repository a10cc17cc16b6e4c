package sim_test

import (
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/cluster/sim"
	"github.com/troupekeeper/troupe/messages"
)

var (
	seed  = flag.Uint64("seed", 0, "run only this seed")
	moves = flag.Int("steps", 0, "number of moves per run (0 for the default)")
	seeds = flag.Uint64("seeds", 0, "number of seeds to run")
	from  = flag.Uint64("from", 1, "first seed to run with -seeds")
	twice = flag.Bool("twice", false, "run each seed twice: both runs must be the same")
	all   = flag.String("log", "", "write every event to this file")
	tail  = flag.Int("tail", 0, "number of events to print for a failure (0 for the default)")

	faults = flag.String("faults", "", "comma-separated names of the faults of TestLiveness, TestSharedFaults or TestDoubts (empty for all)")
)

// figures are what many runs came to.
type figures struct {
	began               time.Time
	stats               sim.Stats
	seeds, failed       uint64
	steps, transactions int64
	virtual             time.Duration
}

func (f *figures) add(r *sim.Result) {
	f.stats.Add(r.Stats)
	f.seeds++
	f.steps += r.Steps
	f.transactions += int64(r.Txns)
	f.virtual += r.Elapsed
	if r.Property != "" {
		f.failed++
	}
}

func (f *figures) String() string {
	took := time.Since(f.began)
	return fmt.Sprintf("%d seeds, %d failed, %.2f virtual hours, %d steps, %d transactions, %v, %.0f steps a second", f.seeds, f.failed,
		f.virtual.Hours(), f.steps, f.transactions, took.Round(time.Second), float64(f.steps)/took.Seconds())
}

// TestEnsembles runs a few seeds, one, or as many as asked for. A run that fails is played again by
//
//	go test ./cluster/sim -run TestEnsembles -seed N -v
//
// and this runs for hours, says every 50 seeds how far it is, and when it is interrupted what it has come to:
//
//	go test ./cluster/sim -run TestEnsembles -seeds 1000000 -from N -timeout 0 -v
func TestEnsembles(t *testing.T) {
	runSeeds(t, 8, func(o sim.Options) sim.Options { return o }, 1, 2, 3, 4, 3642422387421)
}

// TestOperator runs seeds with operator actions, and takes the same flags. The statistics show how often each action took effect. One
// process uses one core, so 5,000 fresh seeds on two cores are
//
//	go test -c -o sim.test ./cluster/sim
//	first=$(date +%s)000
//	for from in $first $((first + 2500)); do
//		GOMAXPROCS=1 ./sim.test -test.run '^TestOperator$' -test.v -seeds 2500 -from $from >sim.$from.out &
//	done; wait
func TestOperator(t *testing.T) {
	slowtest.Mark(t)
	runSeeds(t, 24, func(o sim.Options) sim.Options { return sim.WithStatusCheck(sim.WithOperator(o)) }, 1, 2, 3, 5, 8, 9, 13, 15, 19, 21,
		47500697, 1798754365450)
}

// In this run, the successor of a partitioned leader ends its own term, and then joins the old leader. It must not renew that one's lease.
func TestReplacedLeaderGetsNoLease(t *testing.T) {
	slowtest.Mark(t)
	r := sim.Run(sim.Placed(sim.WithStatusCheck(sim.WithOperator(sim.Options{Seed: 7001853})), true))
	if r.Property != "" {
		t.Errorf("the run violates %s; replay it with -run TestOperator -distant -seed 7001853", r.Property)
	}
}

// In this run, a member has lost its leader twice. The epoch then changes every few seconds, which must not keep it out of sync.
func TestNewEpochsProlongNoDistrust(t *testing.T) {
	slowtest.Mark(t)
	if r := sim.Run(sim.Placed(sim.WithStatusCheck(sim.WithOperator(sim.Options{Seed: 8000969})), true)); r.Property != "" {
		report(t, &r)
	}
}

// In this run, a member's format file is damaged. Its only snapshot is then the last file that shows the format, and must be spared.
func TestDamageSparesTheLastFileWithTheFormat(t *testing.T) {
	slowtest.Mark(t)
	if r := sim.Run(sim.Placed(sim.WithDamage(sim.Options{Seed: 9000748}), true)); r.Property != "" {
		report(t, &r)
	}
}

// In this run, an edited list adds new members, which receive a history with an earlier membership. All lose power before they serve.
func TestNewMembersOfAnEditedListSurviveAPowerFailure(t *testing.T) {
	slowtest.Mark(t)
	if r := sim.Run(sim.Placed(sim.WithProcedures(sim.Options{Seed: 9001004}), true)); r.Property != "" {
		report(t, &r)
	}
}

// In this run, the first term of five empty servers fails, and they disagree about whom to suspect.
func TestBootstrapContinuesAfterAFailedFirstTerm(t *testing.T) {
	slowtest.Mark(t)
	if r := sim.Run(sim.Placed(sim.WithProcedures(sim.Options{Seed: 9001652}), true)); r.Property != "" {
		report(t, &r)
	}
}

// TestLiveness runs seeds in which a healthy majority must serve while the other machines stay faulty. It takes the same flags, and
// -faults selects the permanent faults. The statistics show how often each fault took effect.
func TestLiveness(t *testing.T) {
	runSeeds(t, 8, func(o sim.Options) sim.Options { return sim.WithStatusCheck(sim.WithLiveness(o, *faults)) }, 1, 2, 3, 16606414953775)
}

// TestSharedFaults runs seeds in which most or all disks are full, stalled or slow. It takes the same flags as TestLiveness.
func TestSharedFaults(t *testing.T) {
	runSeeds(t, 40, func(o sim.Options) sim.Options { return sim.WithSharedFault(o, *faults) },
		1, 2, 3, 4, 1798666716154, 1798666716548, 1798668071424)
}

// TestFailover runs seeds in which the leader fails while requests are in flight, and takes the same flags. The statistics show how many
// connections were kept, and why the others were closed.
func TestFailover(t *testing.T) { runSeeds(t, 60, sim.WithFailover, 1, 2, 3, 4, 5, 6, 84000111) }

// TestDamage runs seeds in which files are damaged, and takes the same flags. The statistics count each kind of damage.
func TestDamage(t *testing.T) {
	slowtest.Mark(t)
	runSeeds(t, 20, sim.WithDamage,
		1, 1798666715031, 1798666715742, 1798667663148, 1798673297683, 1798673298498, 1798674121802, 1798675166744,
		1798773368089, 1798773368574, 1798773368688)
}

// TestDoubts runs seeds in which several members doubt their files at once. It takes the same flags as TestLiveness.
func TestDoubts(t *testing.T) {
	slowtest.Mark(t)
	runSeeds(t, 12, func(o sim.Options) sim.Options { return sim.WithDoubts(o, *faults) }, 1, 5, 12, 49, 126)
}

// TestGrowth runs seeds in which a standalone server grows to an ensemble, and takes the same flags. A third of the seeds of TestOperator
// start in the same way.
func TestGrowth(t *testing.T) {
	slowtest.Mark(t)
	runSeeds(t, 40, sim.WithGrowth, 3, 4, 5, 9, 12, 18, 38, 1798761508114)
}

// TestProcedures runs seeds in which the operator only works on data directories and server.N lines, and takes the same flags. TestOperator
// mixes these procedures with the others.
func TestProcedures(t *testing.T) {
	slowtest.Mark(t)
	runSeeds(t, 40, sim.WithProcedures, 1, 2, 3, 4)
}

// TestKeeperOperations runs seeds with the full API and Keeper's operations, and takes the same flags.
func TestKeeperOperations(t *testing.T) {
	slowtest.Mark(t)
	runSeeds(t, 4, sim.WithKeeper)
}

// TestDeadlines runs seeds in which requests often meet the expiry of a session or a node, and takes the same flags.
func TestDeadlines(t *testing.T) {
	slowtest.Mark(t)
	runSeeds(t, 8, sim.WithBusyClients)
}

// The load reaches the model with every operation that succeeds, and with every error that depends on the tree.
func TestModelSeesEveryOperation(t *testing.T) {
	var missing []string
	for _, op := range messages.OpCodes() {
		switch op {
		case messages.OpPing, messages.OpAuth, messages.OpSASL, messages.OpCreateSession, messages.OpCloseSession: // they have no result
		case messages.OpReconfig, messages.OpDeleteContainer, messages.OpCheck, messages.OpPut, messages.OpChildrenPage, messages.OpWalk:
		default:
			missing = append(missing, "recomputed: "+op.String()+": ok")
		}
	}
	for _, code := range []messages.ErrCode{
		messages.ErrNoNode, messages.ErrNodeExists, messages.ErrBadVersion, messages.ErrNotEmpty, messages.ErrNoAuth, messages.ErrInvalidACL,
		messages.ErrNoChildrenForEphemerals, messages.ErrQuotaExceeded, messages.ErrBadArguments,
	} {
		missing = append(missing, "recomputed: multi: "+code.Error())
	}
	for seed := uint64(1); len(missing) > 0; seed++ {
		r := sim.Run(sim.WithBusyClients(sim.Options{Seed: seed}))
		if r.Property != "" || seed > 50 {
			t.Fatalf("after seed %d, the model has not seen %q; %s %s", seed, missing, r.Property, r.Reason)
		}
		missing = slices.DeleteFunc(missing, func(name string) bool { return r.Stats.Counts[name] > 0 })
	}
}

// TestLargeWrites lets reads and faults arrive between the steps of a write. In the third and fourth seeds, a learner starts to serve
// then. In the fifth, a member with waiting clients reaches a leader whose epoch is outdated.
func TestLargeWrites(t *testing.T) {
	slowtest.Mark(t)
	runSeeds(t, 8, sim.WithLargeWrites, 1, 2, 9438946725502, 16116232328878, 10932876196065)
}

// TestHeldRequests runs seeds with the smallest globalOutstandingLimit, and takes the same flags.
func TestHeldRequests(t *testing.T) {
	slowtest.Mark(t)
	runSeeds(t, 8, sim.WithHeldRequests, 2, 4)
}

// runSeeds runs the seeds that the flags specify. The default is the usual number, or half of it with -short. A sample replaces that
// default unless -long is set, as it is in the CI step "sim". Choose its seeds so that they cover many of the events in the statistics.
// The seeds of a sample have neither followerCommit nor distant members without -distant, because some of them reproduce a particular run.
func runSeeds(t *testing.T, usual uint64, kind func(sim.Options) sim.Options, sample ...uint64) {
	t.Helper()
	n, seedAt := *seeds, func(i uint64) uint64 { return *from + i }
	switch {
	case *seed != 0:
		n, seedAt = 1, func(uint64) uint64 { return *seed }
	case n == 0 && len(sample) > 0 && !*sim.LongFlag:
		n, seedAt = uint64(len(sample)), func(i uint64) uint64 { return sample[i] }
	case n == 0 && testing.Short():
		n = usual / 2
	case n == 0:
		n = usual
	}
	var log io.Writer
	if *all != "" {
		f, err := os.Create(*all)
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		log = f
	}
	if *seeds != 0 {
		// The servers' sync.Pools keep a finished world alive for two more collections. Paced by the live heap, each interval would
		// therefore be longer than the last, and the process would grow to gigabytes. So the loop collects after a fixed number of seeds.
		defer debug.SetGCPercent(debug.SetGCPercent(-1))
		defer debug.SetMemoryLimit(debug.SetMemoryLimit(2 << 30))
	}
	stop := make(chan os.Signal, 1)
	signal.Notify(stop, os.Interrupt, syscall.SIGTERM)
	defer signal.Stop(stop)
	sum := figures{began: time.Now()}
	for i := uint64(0); i < n && len(stop) == 0; i++ {
		o := kind(sim.Options{Seed: seedAt(i), Moves: *moves, Tail: *tail, Log: log})
		if *sim.DistantFlag || !slices.Contains(sample, o.Seed) {
			o = sim.Placed(o, *sim.DistantFlag)
		}
		r := sim.Run(o)
		sum.add(&r)
		if r.Property != "" {
			report(t, &r)
		}
		if *twice {
			sameAgain(t, o, &r)
		}
		if *seed != 0 {
			t.Logf("%s\n%d steps, %d transactions, %v, hash %#x", r.Plan, r.Steps, r.Txns, r.Elapsed, r.Hash)
		}
		if *seeds != 0 && sum.seeds%4 == 0 {
			runtime.GC()
		}
		if *seeds != 0 && sum.seeds%50 == 0 {
			fmt.Println(&sum)
		}
	}
	if len(stop) > 0 {
		fmt.Printf("interrupted: %v\n%s", &sum, sum.stats.String())
	}
	t.Logf("%v\n%s", &sum, sum.stats.String())
}

func report(t *testing.T, r *sim.Result) {
	t.Helper()
	events := r.Events
	if *seeds != 0 && *tail == 0 {
		events = nil
	}
	t.Errorf("seed %d violates %s: %s\n%s\n%s", r.Seed, r.Property, r.Reason, r.Plan, strings.Join(events, "\n"))
}

// TestSameSeedSameRun: without it no failure could be played again. For more seeds than these there is -twice.
func TestSameSeedSameRun(t *testing.T) {
	seeds := []uint64{1}
	if *sim.LongFlag {
		seeds = []uint64{1, 2, 3}
	}
	for _, n := range seeds {
		o := sim.Options{Seed: n, Moves: 300}
		r := sim.Run(o)
		sameAgain(t, o, &r)
		o = sim.WithOperator(o)
		r = sim.Run(o)
		sameAgain(t, o, &r)
	}
}

func sameAgain(t *testing.T, o sim.Options, a *sim.Result) {
	t.Helper()
	if b := sim.Run(o); a.Hash != b.Hash || a.Steps != b.Steps {
		t.Errorf("seed %d: %d steps with hash %#x, then %d with hash %#x", o.Seed, a.Steps, a.Hash, b.Steps, b.Hash)
	}
}
