package status

import (
	"fmt"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
)

// stages adds the findings about each member's stages, and about differences between the members.
func (a *assessment) stages() {
	var ids []string
	for i := range a.Members {
		if f := a.Members[i].Facts; f != nil {
			for n := range f.Stages {
				ids = append(ids, f.Stages[n].ID)
			}
		}
	}
	slices.Sort(ids)
	ids = slices.Compact(ids)
	for i := range a.Members {
		if m := &a.Members[i]; m.Facts != nil {
			for n := range m.Facts.Stages {
				a.checkStage(m, &m.Facts.Stages[n])
			}
		}
	}
	a.compareStages(ids)
}

// checkStage reports a stage that does not do its work. The text omits the stage's error, which may name nodes.
func (a *assessment) checkStage(m *Member, s *Stage) {
	const undo = "; if that is a new binary or configuration, put the previous one back and restart the member" // as troupe roll advises
	if s.NeverStarted && s.State == stageOff {
		a.find(StageFailed, Degraded, m.ID, "stage %s on %s could not start in an earlier role, which any election can bring back: "+
			"restart the member after fixing the cause of the last error%s", s.ID, m.name(), undo)
	}
	if s.broken() {
		what, remedy := "has failed", "fix the cause of its last error"
		switch s.State {
		case stageStuck:
			what, remedy = "is stuck in a call", "fix the cause, or restart the member"
		case stageUnstable:
			what = fmt.Sprintf("keeps failing (%d failures)", s.Failures)
		}
		a.find(StageFailed, Degraded, m.ID, "stage %s on %s %s%s: %s%s%s", s.ID, m.name(), what, s.consequence(), remedy, undo, s.skipAdvice())
	} else if s.LastMistake != nil { // Only a note, because the stage serves, and any client can make its writes fail.
		a.find(StageFailed, Note, m.ID, "stage %s on %s has a rule or call without effect: fix the cause of its last error", s.ID, m.name())
	}
	c := s.Consumer
	if c == nil {
		return
	}
	switch {
	case s.broken():
	case c.Failing:
		a.find(ConsumerFailing, Degraded, m.ID, "stage %s on %s cannot process commits and is retrying: fix the cause of its last error%s",
			s.ID, m.name(), s.skipAdvice())
	case c.LagSeconds >= int64(maxConsumerLag/time.Second):
		a.find(ConsumerBehind, Degraded, m.ID, "stage %s on %s is %s (%s) behind: speed up its receiver, or raise "+
			"stage.%s.batch", s.ID, m.name(), spanOfSeconds(c.LagSeconds), text.Plural(c.Lag, "commit"), s.ID)
	}
	if c.LastGap != nil {
		severity, age, expiry := Note, max(a.Time.Sub(*c.LastGap), 0), ""
		if age < recentGap && c.LastGapCause != custom.GapSkipped.String() {
			severity, expiry = Degraded, "; this finding becomes a note in "+Span(recentGap-age)
		}
		event := "missed commits %s ago, because they were not in the log"
		switch c.LastGapCause {
		case custom.GapRewound.String():
			event = "reported a gap %s ago, because a restore or a recovery may have undone commits"
		case custom.GapSkipped.String():
			event = "missed commits %s ago, because an admin skipped them"
		}
		a.find(ConsumerGap, severity, m.ID, "stage %s on %s %s: resynchronize its receiver%s",
			s.ID, m.name(), fmt.Sprintf(event, Span(age)), expiry)
	}
}

// skipAdvice returns a clause with the command that skips a consumer's failing batch, or "" if there is no such batch.
func (s *Stage) skipAdvice() string {
	if s.Consumer == nil || s.Consumer.FailingTo == "" {
		return ""
	}
	return fmt.Sprintf("; if the batch can never succeed, run `troupe consumer skip %s --to %s`", s.ID, s.Consumer.FailingTo)
}

// consequence describes what a failure of the stage means for clients, as a clause that follows a statement.
func (s *Stage) consequence() string {
	switch {
	case !s.Enforcing || s.Policy == "":
		return ""
	case s.Policy == "refuse":
		return ", so the requests that it checks are refused"
	}
	return ", so requests pass unchecked"
}

// servers formats a list of members as "server 1" or "servers 1, 2".
func servers(list []*Member) string {
	ids := make([]messages.ServerID, len(list))
	for i, m := range list {
		ids[i] = m.ID
	}
	return text.Servers(ids)
}
