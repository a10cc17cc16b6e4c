package metric

import (
	"iter"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
)

// BusyTimes holds the BusyTime of each kind of actor.
type BusyTimes struct {
	mu  sync.Mutex
	all map[string]*BusyTime
}

// BusyTime is how long the actors of one kind have occupied their loops, in microseconds. It covers whole turns (runs of an actor on
// its loop), including any time that a turn spends waiting, for example for the disk.
type BusyTime struct {
	Counter
	Loop  string       // the loop they run on: LoopStages, LoopConnections or LoopOwn
	clock func() int64 // monotonic microseconds
	each  uint32       // sampling rate: one in this many turns is measured
	draws atomic.Uint32
	loops map[any]struct{}
}

// Values of BusyTime.Loop. Actors that share a loop share one CPU.
const (
	LoopStages      = "stages"
	LoopConnections = "connections"
	LoopOwn         = "own" // each actor of the kind has its own loop
)

// busySample is the sampling rate for short turns. Only one in busySample turns is measured, because reading the clock would take a
// significant part of a turn. Actors that may block have long turns, so all their turns are measured.
const busySample = 32

// Of returns the BusyTime of a kind of actor, creating it if necessary. `loop` identifies the loop that this actor runs on, and `sort`
// is the value for BusyTime.Loop. If `all` is true, every turn is measured. `clock` returns monotonic microseconds.
func (b *BusyTimes) Of(kind, sort string, loop any, all bool, clock func() int64) *BusyTime {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.all == nil {
		b.all = map[string]*BusyTime{}
	}
	one := b.all[kind]
	if one == nil {
		one = &BusyTime{Loop: sort, clock: clock, each: busySample, loops: map[any]struct{}{}}
		if all {
			one.each = 1
		}
		b.all[kind] = one
	}
	if sort == LoopConnections {
		one.loops[loop] = struct{}{}
	}
	return one
}

// Loops returns the number of loops that the actors of a kind run on.
func (b *BusyTimes) Loops(t *BusyTime) int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return max(len(t.loops), 1)
}

// Each iterates over all kinds in sorted order.
func (b *BusyTimes) Each() iter.Seq2[string, *BusyTime] {
	b.mu.Lock()
	all := maps.Clone(b.all)
	b.mu.Unlock()
	return func(yield func(string, *BusyTime) bool) {
		for _, kind := range slices.Sorted(maps.Keys(all)) {
			if !yield(kind, all[kind]) {
				return
			}
		}
	}
}

// draw chooses which of the next turns to measure. It uses multiples of the golden ratio, which are spread evenly, so no random source
// is needed.
func (t *BusyTime) draw() uint32 { return t.draws.Add(1) * 0x9e3779b9 >> 16 % t.each }

// Ended finishes a turn that was started with BusyMeter.Begin.
func (t *BusyTime) Ended(began int64) {
	if began != 0 {
		t.Add(int64(t.each) * (t.clock() - began))
	}
}

// BusyMeter measures a sample of an actor's turns, and varies which turn it picks from each group of turns. Every turn is therefore
// equally likely to be measured, even if two kinds of turn alternate or the actor has only a few turns. Over many turns, the sum
// approximates the true total.
type BusyMeter struct {
	Kind           *BusyTime // nil disables measuring
	turn, measured uint32
}

// Begin starts a turn and returns the current time, or 0 if this turn is not sampled.
func (b *BusyMeter) Begin() int64 {
	if b.Kind == nil {
		return 0
	}
	if b.turn == 0 {
		b.measured = b.Kind.draw()
	}
	measured := b.turn == b.measured
	if b.turn++; b.turn == b.Kind.each {
		b.turn = 0
	}
	if !measured {
		return 0
	}
	return b.Kind.clock()
}
