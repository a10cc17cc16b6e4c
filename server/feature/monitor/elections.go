package monitor

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"sync/atomic"
	"time"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/members"
)

const (
	// minElections unplanned elections within electionWindow are reported. One or two are normal when a machine fails or is replaced.
	minElections   = 3
	electionWindow = 10 * time.Minute

	checkInterval = 250 * time.Millisecond
	// callElections returns a member's elections. A member that restarts forgets them, and the failure of the leader often is a restart, so
	// members copy each other's records in the copyRounds checks after each election.
	callElections = "status-elections"
	copyRounds    = 4
	copyTimeout   = time.Second
)

// election is the start of an epoch.
type election struct {
	Us      int64 `json:"us"`      // the monotonic time; in a call, the time relative to the response
	Planned bool  `json:"planned"` // the previous leader has transferred its leadership, or restored a backup
	Fault   bool  `json:"fault"`   // that leader has reported a fault as the cause of the transfer, which overrules Planned
}

// elections holds the elections within electionWindow by their epochs.
type elections map[uint32]election

// merge adds the records of another member, whose times are relative to nowUs. A member that was disconnected during a transfer
// mistakes it for an unplanned election, and notices any election late.
func (e elections) merge(other elections, nowUs int64) {
	for epoch, theirs := range other {
		theirs.Us = nowUs + min(theirs.Us, 0)
		if ours, known := e[epoch]; known {
			theirs = election{min(ours.Us, theirs.Us), ours.Planned || theirs.Planned, ours.Fault || theirs.Fault}
		}
		e[epoch] = theirs
	}
}

// finding reports repeated unplanned elections.
func (e elections) finding(nowUs int64) []feature.Finding {
	count, age := 0, electionWindow
	for _, one := range e {
		if since := time.Duration(nowUs-one.Us) * time.Microsecond; (!one.Planned || one.Fault) && since < electionWindow {
			count, age = count+1, min(age, since)
		}
	}
	if count < minElections {
		return nil
	}
	return []feature.Finding{{
		Code: "repeated_elections",
		Text: fmt.Sprintf("the ensemble has had %d unplanned elections in the last %.0f minutes, the latest %v ago: check the members' logs "+
			"for crashes, slow disks and network failures", count, electionWindow.Minutes(), age.Round(time.Second)),
	}}
}

// electionWatch records the elections of the ensemble.
type electionWatch struct {
	env      *feature.Env
	restores func() int64
	task     *feature.Task
	known    atomic.Pointer[elections] // is replaced, never modified

	// Only the task uses these.
	epoch   uint32 // of the last established leader; 0 if there was none
	planned int64  // the count of leadership transfers and restores when that leader was first seen
	copies  int    // rounds in which to copy the other members' records
}

func watchElections(env *feature.Env, restores func() int64) *electionWatch {
	w := &electionWatch{env: env, restores: restores}
	w.known.Store(&elections{})
	env.Members.Handle(callElections, w.serve)
	w.task = feature.StartTask(env.Runtime, feature.TaskOptions{Name: "election-watch", Interval: checkInterval, Run: w.check})
	return w
}

func established(s cluster.Status) bool {
	return s.Phase == zab.PhaseBroadcast && s.Leader != 0 && !s.FollowsZooKeeper()
}

func (w *electionWatch) check(ctx context.Context) {
	s, now := w.env.Board.Status(), w.env.Runtime.Clock.MonoUs()
	if !established(s) || s.Epoch == w.epoch && w.copies == 0 {
		return
	}
	known := maps.Clone(*w.known.Load())
	if s.Epoch != w.epoch {
		planned := s.Transfers + w.restores()
		if w.epoch != 0 { // a server that has just started cannot tell when or why its leader was elected
			known.merge(elections{s.Epoch: {Planned: planned != w.planned, Fault: planned != w.planned && s.TransferFault != ""}}, now)
		}
		w.epoch, w.planned, w.copies = s.Epoch, planned, copyRounds
	} else {
		w.copies--
		ctx, cancel := context.WithTimeout(ctx, copyTimeout)
		defer cancel()
		for _, a := range members.AskAll[elections](ctx, w.env.Members, callElections, nil) {
			known.merge(a.Value, w.env.Runtime.Clock.MonoUs()) // it is empty if the member is down
		}
	}
	maps.DeleteFunc(known, func(_ uint32, e election) bool { return now-e.Us >= electionWindow.Microseconds() })
	w.known.Store(&known)
}

// serve handles callElections.
func (w *electionWatch) serve(_ context.Context, _ *members.Request, response io.Writer) error {
	relative, now := elections{}, w.env.Runtime.Clock.MonoUs()
	for epoch, e := range *w.known.Load() {
		relative[epoch] = election{e.Us - now, e.Planned, e.Fault}
	}
	return json.NewEncoder(response).Encode(relative)
}

// findings leaves the report to the leader, if there is one, so that the status shows it once.
func (w *electionWatch) findings() []feature.Finding {
	if s := w.env.Board.Status(); s.State != messages.Leading && s.State != messages.Looking {
		return nil
	}
	return w.known.Load().finding(w.env.Runtime.Clock.MonoUs())
}
