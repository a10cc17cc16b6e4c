package status

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
)

// enable adds a stage to members. Server 1 is the leader.
func (w *world) enable(spec custom.Spec, ids ...messages.ServerID) {
	for _, id := range ids {
		s, f := describeStage(&spec), w.facts(id)
		if s.runsAs(f.State) {
			s.State = stageUp
		}
		s.settings = map[string]string{"path": "digest"}
		f.Stages = append(f.Stages, s)
	}
}

type stageCase struct {
	change   func(w *world)
	findings string
	text     string
}

func checkStageCases(t *testing.T, cases map[string]stageCase) {
	t.Helper()
	for name, c := range cases {
		w := newWorld(t, three+"server.4=zk4:2888:3888:observer;2181\n")
		for _, a := range w.answers {
			a.Facts.Stages = []Stage{}
		}
		c.change(w)
		r := w.assess(t)
		all, _ := json.Marshal(r.Findings)
		if codes(r) != c.findings || !strings.Contains(string(all), c.text) {
			t.Errorf("%s: got %s, want %q with %q", name, all, c.findings, c.text)
		}
		if public, _ := json.Marshal(r.Overview()); strings.Contains(string(public), "rule") || strings.Contains(string(public), "the finding") {
			t.Errorf("%s: the overview is %s", name, public)
		}
	}
}

var (
	rule     = custom.Spec{ID: "rule", Place: custom.BeforePrep}
	gate     = custom.Spec{ID: "gate", Place: custom.BeforeRequest, Policy: custom.PassOn}
	consumer = custom.Spec{ID: "hook", Place: custom.AfterCommit, Roles: []custom.Role{custom.RoleLeader}}
)

func TestStageDifferences(t *testing.T) {
	const differ = "degraded stages_differ 0"
	third := func(change func(*Stage)) func(*world) {
		return func(w *world) {
			w.enable(rule, 1, 2, 3)
			change(&w.facts(3).Stages[0])
		}
	}
	other := custom.Spec{ID: "other", Place: custom.BeforePrep}
	checkStageCases(t, map[string]stageCase{
		"an observer needs no leader's stage": {func(w *world) { w.enable(rule, 1, 2, 3); w.enable(consumer, 1, 2, 3) }, "", ""},
		"the leader lacks a rule": {func(w *world) { w.enable(rule, 2, 3) }, "degraded leader_lacks_stage 1",
			"stage rule is enabled on servers 2, 3 but not on server 1"},
		"a follower lacks a rule":     {func(w *world) { w.enable(rule, 1, 2) }, differ, "not on server 3, so it stops running"},
		"an observer lacks a gate":    {func(w *world) { w.enable(gate, 1, 2, 3) }, differ, "not on server 4"},
		"a follower lacks a consumer": {func(w *world) { w.enable(consumer, 1, 3) }, differ, "not on server 2"},
		"the leader lacks a consumer": {func(w *world) { w.enable(consumer, 2, 3) }, "degraded leader_lacks_stage 1", "no commits are"},
		"stages that only watch": {func(w *world) {
			w.enable(custom.Spec{ID: "feed", Place: custom.AfterCommit}, 1)
			w.enable(custom.Spec{ID: "audit", Place: custom.BeforeReply, Policy: custom.PassOn}, 2)
		}, "", ""},
		"a rule for replies": {func(w *world) { w.enable(custom.Spec{ID: "rule", Place: custom.BeforeReply}, 1, 2, 4) }, differ, "server 3"},
		"a stage for observers": {func(w *world) {
			w.enable(custom.Spec{ID: "gate", Place: custom.BeforeRequest, Roles: []custom.Role{custom.RoleObserver}}, 4)
		}, "", ""},
		"policy":           {third(func(s *Stage) { s.Policy = "pass" }), differ, "policy (refuse on servers 1, 2; pass on server 3)"},
		"version":          {third(func(s *Stage) { s.Version = "2" }), differ, "version (none on servers 1, 2; 2 on server 3)"},
		"hook point":       {third(func(s *Stage) { s.Place = "before-proposal" }), differ, "hook point"},
		"roles":            {third(func(s *Stage) { s.Roles = []string{"standalone"} }), differ, "roles"},
		"setting":          {third(func(s *Stage) { s.settings["path"] = "x" }), differ, "stage.rule.path (one value on servers 1, 2;"},
		"unknown settings": {third(func(s *Stage) { s.settings = nil }), "", ""},
		"setting of a codec": {func(w *world) {
			w.enable(rule, 1, 2, 3, 4)
			w.enable(custom.Spec{ID: "rule-replies", Place: custom.BeforeReply}, 1, 2, 3, 4)
			for _, s := range w.facts(3).Stages {
				s.settings["path"] = "x"
			}
		}, differ, "stage.rule.path"},
		"order": {func(w *world) { w.enable(rule, 1, 2); w.enable(other, 1, 2, 3); w.enable(rule, 3) }, differ,
			"rule first on servers 1, 2; other first on server 3"},
		"order across hook points": {func(w *world) { w.enable(rule, 1); w.enable(gate, 1, 2, 3, 4); w.enable(rule, 2, 3) }, "", ""},
		"an unreachable member":    {func(w *world) { w.enable(gate, 1, 2, 3); w.gone(4) }, "degraded member_away 4", ""},
		"builds":                   {func(w *world) { w.facts(2).Build = "example.com/x v2" }, "note releases_differ 0", "example.com/x v2: 2"},
	})
}

func TestStageHealth(t *testing.T) {
	state := func(state string) func(*world) {
		return func(w *world) {
			w.enable(rule, 1, 2, 3)
			w.facts(1).Stages[0].State = state
		}
	}
	progress := func(c Consumer) func(*world) {
		return func(w *world) {
			w.enable(consumer, 1, 2, 3)
			w.facts(1).Stages[0].Consumer = &c
		}
	}
	checkStageCases(t, map[string]stageCase{
		"starting": {state("starting"), "", ""},
		"failed":   {state(stageFailed), "degraded stage_failed 1", "stage rule on server 1 (zk1:2181) has failed, so the requests"},
		"stuck":    {state(stageStuck), "degraded stage_failed 1", "is stuck"},
		"unstable": {state(stageUnstable), "degraded stage_failed 1", "keeps failing"},
		"a mistake": {func(w *world) {
			w.enable(rule, 1, 2, 3)
			w.facts(1).Stages[0].LastMistake = new(w.assess(t).Time)
		}, "note stage_failed 1", "without effect"},
		"failed as the leader": {func(w *world) {
			w.enable(rule, 1, 2, 3)
			w.facts(2).Stages[0].State, w.facts(2).Stages[0].NeverStarted = stageOff, true
		}, "degraded stage_failed 2", "put the previous one back"},
		"a little lag":    {progress(Consumer{Lag: 5000, LagSeconds: 5}), "", ""},
		"far behind":      {progress(Consumer{Lag: 7, LagSeconds: 120}), "degraded consumer_behind 1", "2 min (7 commits)"},
		"retrying":        {progress(Consumer{Failing: true, LagSeconds: 120}), "degraded consumer_failing 1", "stage hook"},
		"a failing batch": {progress(Consumer{Failing: true, FailingTo: "0x5"}), "degraded consumer_failing 1", "consumer skip hook --to 0x5"},
		"a skipped batch": {progress(Consumer{Gaps: 1, LastGap: new(noon), LastGapCause: "skipped"}), "note consumer_gap 1", "an admin"},
		"a recovery":      {progress(Consumer{Gaps: 1, LastGap: new(noon), LastGapCause: "rewound"}), "degraded consumer_gap 1", "undone"},
		"a recent gap":    {progress(Consumer{Gaps: 1, LastGap: new(noon.Add(-time.Minute))}), "degraded consumer_gap 1", "a note in 59 min"},
		"an earlier gap":  {progress(Consumer{Gaps: 1, LastGap: new(noon.Add(-2 * time.Hour))}), "note consumer_gap 1", ""},
	})
}
