package words

import (
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/actors/custom"
)

// stagesCommand tells how the stages of somebody's own do.
var stagesCommand = command{run: runStages, Info: Info{
	Names: []string{"stages"}, Help: "The custom stages in this server's pipeline, with their state, held requests and failures.", idle: true,
}}

type stagesResult struct {
	Stages []stageReport `json:"stages"`
}

// stageReport is one stage. Times are milliseconds, last_failure_time since 1970.
type stageReport struct {
	ID          string           `json:"id"`
	Place       string           `json:"place"`
	State       string           `json:"state"`
	Stuck       bool             `json:"stuck"`
	Policy      string           `json:"policy"`
	Shown       int64            `json:"shown"`
	Refused     int64            `json:"refused"`
	Held        int              `json:"held"`
	OldestMs    int64            `json:"oldest_ms"`
	Failures    int64            `json:"failures"`
	StuckTimes  int64            `json:"stuck_times"`
	LastFailure string           `json:"last_failure"`
	LastTime    int64            `json:"last_failure_time"`
	Counters    map[string]int64 `json:"counters"`
	Rejections  []stageRejection `json:"last_rejections"` // the newest first
}

// stageRejection is a request that a stage has rejected.
type stageRejection struct {
	Time    int64  `json:"time"`
	Reason  string `json:"reason"` // the text of the error code
	Op      string `json:"operation"`
	Path    string `json:"path"`
	Session string `json:"session"`

	StageReason string `json:"stage_reason"` // the stage's own reason; empty if it gave none or if the caller may not see it
	source      custom.Rejection
}

func runStages(env *Environment, _ url.Values) (commandResult, error) {
	r := stagesResult{Stages: []stageReport{}}
	now := env.Runtime.Clock.MonoUs()
	for _, s := range custom.BoardOf(env.Runtime).All() {
		status := s.Status()
		report := stageReport{
			ID: status.ID, Place: status.Place, State: status.State, Stuck: status.Hangs, Policy: status.Policy,
			Shown: s.Shown.Load(), Refused: s.Refused.Load(), Held: status.Held, Failures: s.Failures.Load(), StuckTimes: s.Stuck.Load(),
			LastFailure: status.LastFailure, LastTime: status.LastFailureMs, Counters: status.Counters,
			Rejections: []stageRejection{},
		}
		for _, r := range status.Rejections {
			report.Rejections = append(report.Rejections, stageRejection{
				Time: r.TimeMs, Reason: r.Code.Error(), Op: r.Op.String(), Path: r.Path, Session: r.Session.String(),
				StageReason: r.Reason, source: r,
			})
		}
		if status.OldestUs != 0 {
			report.OldestMs = max(now-status.OldestUs, 0) / 1000
		}
		r.Stages = append(r.Stages, report)
	}
	return r, nil
}

// stageFields are the stages' numbers in mntr; none where no stage is configured.
func stageFields(board *custom.Board) (f fields) {
	for _, s := range board.All() {
		status, name := s.Status(), "stage_"+strings.ReplaceAll(s.ID, "-", "_")+"_"
		f = append(f,
			field{name + "state", status.State}, field{name + "shown", s.Shown.Load()}, field{name + "refused", s.Refused.Load()},
			field{name + "held", status.Held}, field{name + "failures", s.Failures.Load()}, field{name + "stuck", s.Stuck.Load()})
		for _, key := range slices.Sorted(maps.Keys(status.Counters)) {
			f = append(f, field{name + key, status.Counters[key]})
		}
	}
	return f
}
