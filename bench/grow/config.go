//go:build unix

package grow

import (
	"errors"
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/bench/internal/socket"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/subject"
)

// Config specifies which curves to measure and their maximum sizes.
type Config struct {
	// Subjects are the servers under test, in the order in which they run.
	Subjects []subject.Subject
	// Largest maps the name of each of the [Curves] to its maximum size. A curve is measured at the powers of ten below that size and at
	// the size itself. A curve whose entry is missing or 0 is skipped.
	Largest map[string]int
	// LargestSync is the maximum size at which the curve "large" includes a follower's first synchronization, which needs memory for two
	// servers. Zero means no maximum.
	LargestSync int
	// Each measurement under load warms up for Warmup and lasts for Measure. The first time that a server receives a load, the
	// warm-up is 20 times as long, up to 10 s.
	Warmup, Measure time.Duration
	// Patience is the timeout for measuring one point. If a subject exceeds it, the subject's curve ends at that point. Zero means no
	// timeout.
	Patience time.Duration
	// Dir holds the servers' data. LogDir receives their output.
	Dir, LogDir string
	// Say is called with each status line. Progress has the same meaning as in [load.Config].
	Say      func(string)
	Progress func(load.Progress)
}

// DefaultConfig returns a configuration with all curves at their default sizes.
func DefaultConfig() Config {
	cfg := Config{
		Largest: make(map[string]int), Warmup: 500 * time.Millisecond, Measure: 2 * time.Second, Patience: 3 * time.Minute,
		Say: func(string) {},
	}
	for _, c := range Curves() {
		cfg.Largest[c.Name] = c.Usual
	}
	return cfg
}

// Validate returns an error that names the field and its allowed range.
func (c Config) Validate() error {
	if len(c.Subjects) == 0 {
		return errors.New("at least one server to measure is required")
	}
	if c.Measure < 50*time.Millisecond {
		return fmt.Errorf("invalid measurement duration %v: must be at least 50ms", c.Measure)
	}
	if c.Patience < 0 {
		return fmt.Errorf("invalid timeout %v: must not be negative", c.Patience)
	}
	if c.LargestSync < 0 {
		return fmt.Errorf("invalid large-sync %d: must not be negative", c.LargestSync)
	}
	known := 0
	for _, curve := range Curves() {
		largest, ok := c.Largest[curve.Name]
		if ok {
			known++
		}
		if largest != 0 && (largest < curve.First || largest > curve.Most) {
			return fmt.Errorf("invalid %s %d: must be %d to %d, or 0 to skip the curve", curve.Name, largest, curve.First, curve.Most)
		}
	}
	if known != len(c.Largest) {
		return fmt.Errorf("unknown curve in %v", c.Largest)
	}
	// Check the open file limit now, so that the run does not fail later at its largest point.
	return socket.EnoughFiles(c.Largest["connections"])
}

// firstWarmup returns how long a load runs unmeasured on a server that has not received it before, so that a JVM can compile its code.
func (c Config) firstWarmup() time.Duration { return max(c.Warmup, min(20*c.Warmup, 10*time.Second)) }
