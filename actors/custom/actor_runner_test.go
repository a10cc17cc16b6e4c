package custom

import (
	"testing"

	"github.com/troupekeeper/troupe/actors/engine"
)

// queuedTurns is a dispatcher whose turns the test runs.
type queuedTurns chan func()

func (q queuedTurns) Schedule(turn func()) { q <- turn }
func (q queuedTurns) Throughput() int      { return 1 }

// Env.Read waits for a large transaction, which cannot continue while the stage occupies the loop.
func TestCallLeavesTheLoopDuringALargeWrite(t *testing.T) {
	loops, stop := engine.NewLoops(0)
	defer stop()
	own, results := make(queuedTurns, 1), make(chan any, 1)
	r := &runner{
		dispatcher: own, loop: loops.Shared().(*engine.Loop), clock: engine.RealClock(),
		applying: func() bool { return true }, tell: func(result any) { results <- result },
	}
	r.handle(func() ([]Item, error) { return nil, nil })
	select {
	case <-results:
		t.Fatal("the stage was called on the loop")
	case turn := <-own:
		turn()
	}
	if len(results) != 1 || r.running {
		t.Errorf("%d results; the runner is still busy: %v", len(results), r.running)
	}
}
