package status

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/troupekeeper/troupe/actors/engine"
)

// stallRounds is the number of rounds without a response after which the pipeline counts as stalled. Counting rounds instead of time
// ignores a suspension of the whole process.
const stallRounds = 5

// pipelineWatch logs when the loop that runs the pipeline stops responding. It runs on its own goroutine, and takes no lock.
type pipelineWatch struct {
	rt      *engine.Runtime
	pending atomic.Bool // the loop has not run the last probe
	missed  int
}

func (w *pipelineWatch) round(context.Context) {
	if w.pending.Swap(true) {
		if w.missed++; w.missed == stallRounds {
			w.rt.Log.Error().Msgf("pipeline stalled: it has not responded for %v, and this server answers no requests until it does; "+
				"to find the blocked actor, run troupe status --actors --admin HOST:PORT", stallRounds*sampleInterval)
		}
		return
	}
	if w.missed >= stallRounds { // an error too, so that a log that shows the start also shows the end
		w.rt.Log.Error().Msgf("pipeline stall ended after about %v", time.Duration(w.missed)*sampleInterval)
	}
	w.missed = 0
	w.rt.Dispatchers.Shared().Schedule(func() { w.pending.Store(false) })
}
