package custom

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"time"
)

// errStillRunning means that the call of an earlier leadership ignores its context.
var errStillRunning = errors.New("an earlier call has not returned although its context was canceled")

// maxRetryAfter limits RetryError.After, so that a wrong value cannot stop a consumer for long.
const maxRetryAfter = 10 * time.Minute

// process passes the current batch to the consumer, on the runner's goroutine.
func (p *consumerPlace) process() {
	r, runner, stats, limit, notify := p.run, p.a.runner, p.a.stats, p.a.stage.Limit, p.notifier()
	if r.batch == nil {
		r.batch = r.queue.batch(int(p.a.stage.Settings.Whole(batchKey)))
		if gap := r.batch[0].Gap; gap != nil {
			p.reportGap(*gap, r.batch[0].GapCause)
		}
	}
	batch := slices.Clone(r.batch)
	ctx, cancel := context.WithCancelCause(r.ctx)
	returned := false
	r.busy = true
	r.timer = p.after(limit, func() {
		if !returned {
			err := fmt.Errorf("the call did not return within %v (stage.%s.limit)", limit, p.a.stage.ID)
			cancel(err)
			p.setFailing(r.batch)
			p.report(p.batchError(err))
		}
	})
	stats.Shown.Add(int64(len(batch)))
	runner.do(callOther, func() ([]Item, error) {
		defer cancel(nil)
		size, err := len(batch), errStillRunning
		if ctx.Err() == nil && stats.processing.CompareAndSwap(false, true) {
			defer stats.processing.Store(false)
			stats.load.processing(runner.clock.MonoUs())
			defer stats.load.processing(0)
			size, err = callConsumer(ctx, runner, batch, limit)
		}
		var retry RetryError
		if e, ok := errors.AsType[*RetryError](err); ok && e != nil {
			retry = *e
		}
		if retry.Err = err; err != nil && ctx.Err() != nil {
			retry.Err = context.Cause(ctx)
		}
		notify(func() {
			returned, r.batch = true, r.batch[:size]
			p.processed(retry)
		})
		return nil, nil
	})
}

// callConsumer returns the number of commits that its result concerns; the others remain queued. It adds the range of the batch to a
// panic, so that an operator can skip the batch.
func callConsumer(ctx context.Context, r *runner, batch []Commit, limit time.Duration) (size int, err error) {
	first, last := batch[0].Zxid, batch[len(batch)-1].Zxid
	defer func() {
		if reason := recover(); reason != nil {
			panic(fmt.Sprintf("%v (while processing the commits from %v to %v)", reason, first, last))
		}
	}()
	for i := range batch { // a retry needs the originals
		c := &batch[i]
		c.Changes = copyData(slices.Clone(c.Changes))
		if c.Gap != nil {
			c.Gap = new(*c.Gap)
		}
	}
	if r.decoder != nil {
		if batch, err = r.decoder.plainCommits(ctx, batch, limit); err != nil {
			return 1, err
		}
	}
	return len(batch), r.process(ctx, batch)
}

// processed continues after a call, which has succeeded if result.Err is nil.
func (p *consumerPlace) processed(result RetryError) {
	r := p.run
	stopTimer(&r.timer)
	if result.Err != nil {
		if done := min(result.Done, len(r.batch)-1); done > 0 {
			r.queue.finish(done) // the position is stored with the rest of the batch
			r.batch, r.backoff = r.batch[done:], 0
		}
		if result.Failed > 0 {
			r.batch = r.batch[:min(result.Failed, len(r.batch))]
		}
		p.setFailing(r.batch)
		p.retry(p.batchError(result.Err), min(result.After, maxRetryAfter))
		return
	}
	p.forgetFailure()
	position := r.queue.finish(len(r.batch))
	switch first := r.batch[0]; {
	case first.SnapshotEnd:
		r.snapshot = nil
	case first.Gap != nil && first.GapCause != GapSkipped && p.a.stage.consumer.Snapshot:
		r.snapshot, r.cursor = &consumerSnapshot{}, logCursor{}
		r.queue = commitQueue{root: p.root, end: r.queue.end, timelines: r.queue.timelines}
	}
	r.batch, r.busy, r.backoff = nil, false, 0
	p.recovered()
	p.store(position)
}

// batchError adds the range of the batch to an error, so that an operator can skip the batch.
func (p *consumerPlace) batchError(err error) error {
	batch := p.run.batch
	if gap := batch[0].Gap; gap != nil {
		return fmt.Errorf("failed to process the notice of the gap from %v to %v: %w", gap.After, gap.To, err)
	}
	if p.run.snapshot != nil {
		return fmt.Errorf("failed to process a part of the snapshot: %w; %s", err, p.snapshotRemedy())
	}
	return fmt.Errorf("failed to process the commits from %v to %v: %w", batch[0].Zxid, batch[len(batch)-1].Zxid, err)
}

// retry reports an error and pauses the run for between half the backoff and the full backoff, but at least for minDelay.
func (p *consumerPlace) retry(err error, minDelay time.Duration) {
	r := p.run
	p.report(err)
	r.backoff = min(max(2*r.backoff, minPause), maxPause)
	var random [8]byte
	p.a.env.FillRandom(random[:])
	p.pause(max(minDelay, r.backoff-time.Duration(binary.BigEndian.Uint64(random[:])%uint64(r.backoff/2))))
}

func (p *consumerPlace) pause(d time.Duration) {
	r := p.run
	r.busy = true
	r.timer = p.after(d, func() { r.busy = false })
}
