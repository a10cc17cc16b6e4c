package words

import (
	"net/url"
)

// actorsCommand reports how busy the actors are.
var actorsCommand = command{run: runActors, Info: Info{
	Names: []string{"actors"}, idle: true,
	Help: "Busy time of each kind of actor. Actors that run on the same event loop share one CPU core.",
}}

// actorsResult holds times in microseconds. The Now field is a reading of a monotonic clock. If an event loop is saturated, its busy
// time increases between two responses by the same amount as Now.
type actorsResult struct {
	Now    int64         `json:"now_us"`
	Fsync  int64         `json:"fsync_us"` // the part of the sync actor's time spent waiting for the disk
	Writes int64         `json:"writes"`   // transactions that this server has applied
	Actors []actorReport `json:"actors"`
}

// actorReport sums up all actors of one kind.
type actorReport struct {
	Actor string `json:"actor"`
	Loop  string `json:"loop"`  // stages, connections, or own (one loop per actor)
	Loops int    `json:"loops"` // number of loops that share the work; 1 if each actor has its own
	Busy  int64  `json:"busy_us"`
}

func runActors(env *Environment, _ url.Values) (commandResult, error) {
	m := env.Runtime.Metrics
	r := actorsResult{
		Now: env.Runtime.Clock.MonoUs(), Fsync: m.FsyncTime.Values().Sum, Writes: m.Commits.Load(), Actors: []actorReport{},
	}
	for kind, busy := range m.Busy.Each() {
		r.Actors = append(r.Actors, actorReport{Actor: kind, Loop: busy.Loop, Loops: m.Busy.Loops(busy), Busy: busy.Load()})
	}
	return r, nil
}
