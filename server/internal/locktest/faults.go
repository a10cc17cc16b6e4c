package locktest

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"
)

const (
	// progressTimeout limits each wait for the contenders.
	progressTimeout = time.Minute
	// maxAttempts limits how often a fault is repeated because its victim had already released the lock.
	maxAttempts = 20
	// successors is the number of holds that must begin during a fault. The second gives the victim time to observe its own hold while
	// the first lasts.
	successors = 2
)

// Fault is a kind of failure that affects one contender, the victim.
type Fault struct {
	Name   string
	Victim func() (int, error) // selects the victim
	Start  func(victim int) error
	End    func(victim int) error // returns when all servers serve again
	// Survivable is set if the victim may keep its hold. Any other fault is repeated until it has ended a hold.
	Survivable bool
}

// Inject runs each fault in a random order, and then waits until each of the contenders has acquired each lock again. A fault starts when
// its victim has acquired a lock, and ends after other contenders have acquired that lock.
func (r *Recorder) Inject(ctx context.Context, rng *rand.Rand, contenders int, faults []Fault) error {
	for _, i := range rng.Perm(len(faults)) {
		if err := r.injectUntilEffective(ctx, faults[i], []string{mutex, rwMutex, election}[rng.IntN(3)]); err != nil {
			return fmt.Errorf("%s: %w", faults[i].Name, err)
		}
	}
	start := r.cursor()
	for contender := range contenders {
		for _, lock := range locks {
			reports := start
			_, err := reports.await(ctx, fmt.Sprintf("contender %d uses the %s after the faults", contender, lock), func(h Hold) bool {
				return h.Contender == contender && h.Lock == lock && h.has(Accepted)
			})
			if err != nil {
				return err
			}
		}
	}
	return nil
}

func (r *Recorder) injectUntilEffective(ctx context.Context, f Fault, lock string) error {
	for range maxAttempts {
		if lost, err := r.injectOnce(ctx, f, lock); err != nil || lost || f.Survivable {
			return err
		}
	}
	return fmt.Errorf("the fault ended no hold in %d attempts", maxAttempts)
}

// injectOnce reports whether the victim has lost its hold.
func (r *Recorder) injectOnce(ctx context.Context, f Fault, lock string) (lost bool, err error) {
	victim, err := f.Victim()
	if err != nil {
		return false, err
	}
	reports := r.cursor()
	held, err := reports.await(ctx, fmt.Sprintf("contender %d acquires the %s", victim, lock), func(h Hold) bool {
		return h.Contender == victim && h.Lock == lock && !h.Shared && !h.Finished
	})
	if err != nil {
		return false, err
	}
	if err := f.Start(victim); err != nil {
		return false, err
	}
	duringFault, count := r.cursor(), 0
	_, err = duringFault.await(ctx, fmt.Sprintf("other contenders acquire the %s after contender %d", lock, victim), func(h Hold) bool {
		if h.Lock == lock && h.Token > held.Token && !h.Finished {
			count++
		}
		return count == successors
	})
	if err := errors.Join(err, f.End(victim)); err != nil {
		return false, err
	}
	held, err = reports.await(ctx, fmt.Sprintf("contender %d gives up the %s", victim, lock), func(h Hold) bool {
		return h.Lock == lock && h.Token == held.Token && h.Finished
	})
	return held.Lost, err
}
