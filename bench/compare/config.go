//go:build unix

package compare

import (
	"errors"
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/bench/keyspace"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/subject"
)

// Config specifies how to compare servers.
type Config struct {
	// Subjects are the servers under test, in the order in which they run.
	Subjects []subject.Subject
	// Rounds is the number of times each subject is measured.
	Rounds int
	// Warmup is how long each server runs under load before its measurements start; a JVM needs 15 s or more. Each measurement then warms
	// up for MeasureWarmup and lasts for Measure.
	Warmup, MeasureWarmup, Measure time.Duration
	// Keys are the znodes used by the measurements under load.
	Keys keyspace.Keyspace
	// IdleSessions is the number of idle sessions to hold for IdleHold. Zero skips this measurement.
	IdleSessions int
	IdleHold     time.Duration
	// FillKeys is the number of znodes for the fill and startup measurements. Zero skips both.
	FillKeys int
	// Ensemble is the number of servers per subject; 0 and 1 mean standalone. An ensemble is filled only to measure creates.
	Ensemble int
	// RoundTrip is added to the round trip between any two members of an ensemble. Unless it is zero, the steps of a session are timed too.
	RoundTrip time.Duration
	// Watchers is the number of sessions that watch one key. Kills is the number of times per round that an ensemble's leader is killed.
	// Zero skips the respective measurement.
	Watchers, Kills int
	// Freezes is the number of times per round that an ensemble's leader is suspended with SIGSTOP. Zero skips this measurement.
	Freezes int
	// Workloads lists bundled workloads by name, or workload files. Each is measured once per round, after the other loads, as a row.
	Workloads []string
	// WorkloadWarmups is the number of unmeasured runs before each measured run of a workload. Slow workloads get fewer; see [Warmup].
	WorkloadWarmups int
	// WorkloadsOnly skips all other measurements. The servers are still warmed up.
	WorkloadsOnly bool
	// KillsOnly skips all measurements except the leader kills and freezes, which require an ensemble. The servers are still warmed up.
	KillsOnly bool
	// Rows is a regular expression that selects rows by name; "" selects all. A row that the same measurement yields is included too.
	// The rows of a quiet client during a flood are measured only if the expression contains "neighbor", and the sets of large values
	// only if it contains "200 kB".
	Rows string
	// TLS secures all ports of the subjects and of the bare server. Nil means plaintext.
	TLS *subject.TLS
	// Dir holds the servers' data. Each run uses its own subdirectory, which is removed afterwards. LogDir receives the servers' output.
	Dir, LogDir string
	// Say is called with each status line. Progress has the same meaning as in [load.Config].
	Say      func(string)
	Progress func(load.Progress)
}

// DefaultConfig returns a configuration with three rounds.
func DefaultConfig() Config {
	return Config{
		Rounds: 3, Warmup: 15 * time.Second, MeasureWarmup: 5 * time.Second, Measure: 3 * time.Second, WorkloadWarmups: 5,
		Keys:         keyspace.Keyspace{Root: "/bench", Count: 10_000, ValueBytes: 100},
		IdleSessions: 5000, IdleHold: 10 * time.Second, FillKeys: 1_000_000, Watchers: 1000, Kills: 3, Freezes: 3,
		Say: func(string) {},
	}
}

// Validate returns an error that names the field and its allowed range.
func (c Config) Validate() error {
	switch {
	case len(c.Subjects) == 0:
		return errors.New("at least one server to measure is required")
	case c.Rounds == 0 && (c.FillKeys == 0 || c.Ensemble > 1 || c.WorkloadsOnly || c.KillsOnly):
		return errors.New("nothing to measure: 0 rounds leave only the fill, which is skipped too")
	case c.Rounds < 0 || c.Rounds > 100:
		return fmt.Errorf("invalid number of rounds %d: must be 0 to 100", c.Rounds)
	case c.Measure < 100*time.Millisecond:
		return fmt.Errorf("invalid measurement duration %v: must be at least 100ms", c.Measure)
	case c.Warmup < 0 || c.MeasureWarmup < 0:
		return fmt.Errorf("invalid warm-up %v: must not be negative", min(c.Warmup, c.MeasureWarmup))
	case c.WorkloadWarmups < 0:
		return fmt.Errorf("invalid number of workload warm-ups %d: must not be negative", c.WorkloadWarmups)
	case c.IdleSessions < 0 || c.IdleSessions > load.SessionsMax:
		return fmt.Errorf("invalid number of idle sessions %d: must be 0 to %d", c.IdleSessions, load.SessionsMax)
	case c.FillKeys < 0 || c.FillKeys > keyspace.KeysMax:
		return fmt.Errorf("invalid number of keys to fill %d: must be 0 to %d", c.FillKeys, keyspace.KeysMax)
	case c.Ensemble < 0 || c.Ensemble == 2 || c.Ensemble > subject.EnsembleMax:
		return fmt.Errorf("invalid ensemble size %d: must be 3 to %d, or 0 for standalone", c.Ensemble, subject.EnsembleMax)
	case c.RoundTrip != 0 && (c.RoundTrip < minRoundTrip || c.RoundTrip > maxRoundTrip):
		return fmt.Errorf("invalid round trip %v: must be %v to %v, or 0 for no delay", c.RoundTrip, minRoundTrip, maxRoundTrip)
	case c.RoundTrip != 0 && c.Ensemble < 3:
		return fmt.Errorf("invalid round trip %v: it delays the links between members, so it requires an ensemble of 3 or more", c.RoundTrip)
	case c.Watchers < 0 || c.Watchers >= load.SessionsMax:
		return fmt.Errorf("invalid number of watchers %d: must be 0 to %d", c.Watchers, load.SessionsMax-1)
	case c.Kills < 0 || c.Kills > 100:
		return fmt.Errorf("invalid number of kills %d: must be 0 to 100", c.Kills)
	case c.Freezes < 0 || c.Freezes > 100:
		return fmt.Errorf("invalid number of freezes %d: must be 0 to 100", c.Freezes)
	case c.KillsOnly && c.WorkloadsOnly:
		return errors.New("only leader kills and only workloads are requested: choose one of the two")
	case c.KillsOnly && (c.Ensemble < 3 || c.Kills+c.Freezes == 0):
		return errors.New("nothing to measure: only leader kills are requested, which require an ensemble and at least one kill or freeze")
	case c.WorkloadsOnly && len(c.Workloads) == 0:
		return errors.New("nothing to measure: only workloads are requested, but none is selected")
	}
	workloads, err := loadWorkloads(c.Workloads)
	if err != nil {
		return err
	}
	if _, err := selectRows(c.Rows, workloads, c.RoundTrip != 0); err != nil {
		return err
	}
	return c.Keys.Validate()
}
