package locktest

import (
	"context"
	"errors"
	"fmt"
	"slices"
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
	// changeInterval is the time between two changes of the watched node during a fault.
	changeInterval = 50 * time.Millisecond
)

// Fault is a kind of failure that affects one contender, the victim.
type Fault struct {
	Name   string
	Victim func() (int, error) // selects the victim
	Start  func(victim int) error
	End    func(victim int) error // returns when all servers serve again
	// Survivable is set if the victim may keep its hold. Any other fault is repeated until it has ended a hold on a lock, and until
	// the run has seen an item pass to another consumer.
	Survivable bool
}

// Outage is a failure of the whole ensemble.
type Outage struct {
	Start   func() // returns when all members are down
	Prepare func() // does the slow part of the restart, but lets no member become the leader
	End     func() // returns when all servers serve again
}

// A step is a fault or an action of the operator, including its repair.
type step struct {
	name string
	do   func(context.Context) error
}

// Inject runs each fault, each outage and each action of the operator in a random order. After each of them, all views must converge. At
// the end, each contender must use each lock and the queue again, and the queue must drain.
func (r *Run) Inject(ctx context.Context, faults []Fault, outages ...Outage) error {
	defer r.revokeCensuses() // the caller may stop the providers
	steps := slices.Concat(r.queueSteps(), r.viewSteps())
	for _, f := range faults {
		lock := []string{mutex, rwMutex, election}[r.rng.IntN(3)]
		steps = append(steps, step{f.Name, untilEffective(func(ctx context.Context) (bool, error) { return r.injectFault(ctx, f, lock) })})
	}
	for _, o := range outages {
		steps = append(steps, step{"outage", untilEffective(func(ctx context.Context) (bool, error) { return r.injectOutage(ctx, o) })})
	}
	r.rng.Shuffle(len(steps), func(i, j int) { steps[i], steps[j] = steps[j], steps[i] })
	progress := step{"use all recipes", func(ctx context.Context) error { return r.awaitProgress(ctx, append([]string{queue}, locks...)...) }}
	for _, s := range slices.Concat([]step{progress}, steps, []step{progress, {"drain the queue", r.drain}}) {
		start := r.Now()
		if err := inTurn(ctx, s.do, r.converge); err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
		r.Logf("%s: %v", s.name, (r.Now() - start).Round(time.Millisecond))
	}
	return nil
}

// inTurn calls the functions until one fails.
func inTurn(ctx context.Context, functions ...func(context.Context) error) error {
	for _, f := range functions {
		if err := f(ctx); err != nil {
			return err
		}
	}
	return nil
}

// awaitProgress waits until each contender has acquired each of the locks, and has written under it.
func (r *Run) awaitProgress(ctx context.Context, locks ...string) error {
	start, now := r.cursor(), r.Now()
	for contender := range r.Contenders {
		for _, lock := range locks {
			reports := start
			_, err := reports.await(ctx, fmt.Sprintf("contender %d uses the %s", contender, lock), func(h Hold) bool {
				return h.Contender == contender && h.Lock == lock && h.Began > now && h.has(Accepted)
			})
			if err != nil {
				return err
			}
		}
	}
	return nil
}

func untilEffective(attempt func(context.Context) (effective bool, err error)) func(context.Context) error {
	return func(ctx context.Context) error {
		for range maxAttempts {
			if effective, err := attempt(ctx); err != nil || effective {
				return err
			}
		}
		return fmt.Errorf("no effect in %d attempts", maxAttempts)
	}
}

// injectFault starts a fault when its victim has the lock and a queue item, and ends it after both have passed to other contenders. The
// operator is active meanwhile.
func (r *Run) injectFault(ctx context.Context, f Fault, lock string) (effective bool, err error) {
	victim, err := f.Victim()
	if err != nil {
		return false, err
	}
	reports := r.cursor()
	var item Hold
	held, err := reports.await(ctx, fmt.Sprintf("contender %d has an item and acquires the %s", victim, lock), func(h Hold) bool {
		if h.Contender == victim && h.Lock == queue {
			item = h
		}
		return h.Contender == victim && h.Lock == lock && !h.Shared && !h.Finished && item.isNewDelivery()
	})
	if err != nil {
		return false, err
	}
	if err := f.Start(victim); err != nil {
		return false, err
	}
	ending, interfered := make(chan struct{}), make(chan error, 1)
	go func() { interfered <- r.interfere(ctx, ending) }()
	err = r.awaitSuccessors(ctx, held, item)
	close(ending)
	if err := errors.Join(err, f.End(victim), <-interfered); err != nil {
		return false, err
	}
	itemReports := reports
	lost, lockErr := reports.awaitEnd(ctx, held)
	_, itemErr := itemReports.awaitEnd(ctx, item)
	history := r.reported()
	history.journal = r.journal
	return f.Survivable || lost && history.redeliveryCoverage() == nil, errors.Join(lockErr, itemErr)
}

func (h *Hold) isNewDelivery() bool { return h.Lock == queue && !h.Finished && h.Ack.Sent == 0 }

// awaitEnd waits until the record of a hold is complete, and reports whether the hold was lost.
func (c *cursor) awaitEnd(ctx context.Context, held Hold) (lost bool, err error) {
	held, err = c.await(ctx, fmt.Sprintf("this hold ends: %v", &held), func(h Hold) bool {
		return h.Lock == held.Lock && h.Token == held.Token && h.Finished
	})
	return held.Lost, err
}

func (r *Run) awaitSuccessors(ctx context.Context, held, item Hold) error {
	duringFault, count := r.cursor(), 0
	_, err := duringFault.await(ctx, fmt.Sprintf("others acquire the %s after contender %d", held.Lock, held.Contender), func(h Hold) bool {
		if h.Lock == held.Lock && h.Token > held.Token && !h.Finished {
			count++
		}
		return count == successors
	})
	if _, deleted := r.deleted[item.Item]; err != nil || deleted {
		return err
	}
	reports := cursor{recorder: &r.recorder} // a slow victim may have reported its delivery after the next one
	_, err = reports.await(ctx, fmt.Sprintf("%s is acknowledged or delivered again", item.Item), func(h Hold) bool {
		return h.Item == item.Item && (h.Token > item.Token || h.Token == item.Token && h.Ack.Sent != 0 && !h.Lost)
	})
	return err
}

// interfere changes the watched node until a fault is ending, and then sometimes purges the queue while the victim returns.
func (r *Run) interfere(ctx context.Context, ending <-chan struct{}) error {
	for {
		if err := r.changeAtRandom(ctx); err != nil {
			return err
		}
		select {
		case <-time.After(changeInterval):
		case <-ending:
			if r.choices.IntN(3) == 0 {
				return r.purge(ctx)
			}
			return nil
		}
	}
}

// injectOutage keeps the ensemble down until all clients have given up their sessions. It is effective if the session of a provider has
// certainly survived on the servers.
func (r *Run) injectOutage(ctx context.Context, o Outage) (effective bool, err error) {
	if err := inTurn(ctx, r.converge, r.changeAtRandom); err != nil {
		return false, err
	}
	o.Start()
	down := r.Now()
	o.Prepare()
	pause(ctx, down+longSession*r.Options.Timeout-r.Now())
	r.outages = append(r.outages, Interval{down, r.Now()})
	o.End()
	for _, session := range r.censuses[len(r.censuses)-1].owners {
		effective = effective || r.leasedUntil(session) > down
	}
	return effective, nil
}
