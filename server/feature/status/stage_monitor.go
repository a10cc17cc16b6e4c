package status

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
)

// The members' stages are compared after each change of the leader or its learners, and every compareInterval. The warning about an
// unchanged difference is repeated every warnInterval.
const compareInterval, warnInterval = 30 * time.Second, time.Hour

// stageMonitor notices differences in stages even if no operator requests the status. The leader compares all members, and every other
// member compares itself with the leader. Only the periodic task uses the fields that are not atomic.
type stageMonitor struct {
	situation  string // the leader, epoch and learners at the last complete comparison
	comparedUs int64
	warnedUs   map[string]int64 // when each current difference was last logged, by its text

	differences, leaderLacks atomic.Int64
}

// StageDifferences returns how many differences in stages this server found in its last comparison with other members, and how many of
// them are stages that the leader lacks.
func (c *Collector) StageDifferences() (all, leaderLacks int64) {
	return c.monitor.differences.Load(), c.monitor.leaderLacks.Load()
}

// monitorStages compares the stages if a comparison is due.
func (c *Collector) monitorStages(ctx context.Context) {
	s, _ := c.env.Ensemble()
	if s.Phase != zab.PhaseBroadcast || s.Leader == 0 || s.Alone || c.env.View() == nil {
		return
	}
	m, self, now := &c.monitor, c.env.Members.Self(), c.env.Runtime.Clock.MonoUs()
	followers, _, observers := s.Synced()
	situation := fmt.Sprint(s.Leader, s.Epoch, s.SinceUs, s.Members.Version, followers, observers)
	if situation == m.situation && now-m.comparedUs < compareInterval.Microseconds() {
		return
	}
	ids := []messages.ServerID{self, s.Leader}
	if s.Leader == self {
		ids = c.env.Members.IDs()
	}
	var answers []Answer
	if s.Leader == self || len(c.env.Stages) > 0 { // a follower without stages leaves the comparison to the leader
		answers = c.gather(ctx, ids)
	}
	if ctx.Err() != nil {
		return
	}
	m.situation, m.comparedUs = situation, now
	if slices.ContainsFunc(answers, func(a Answer) bool { return a.Facts != nil && (!a.Facts.established() || !a.Facts.Serving) }) {
		m.comparedUs -= (compareInterval - 2*sampleInterval).Microseconds() // a member is still syncing, so retry soon
	}
	c.warn(Assess(Question{Asked: self, Members: s.Members}, answers).Findings, now)
}

// warn logs the differences among the findings and updates the metrics.
func (c *Collector) warn(findings []Finding, nowUs int64) {
	m := &c.monitor
	log := c.env.Log("status")
	warned, leaderLacks := map[string]int64{}, int64(0)
	for _, f := range findings {
		message := "the members run different stages"
		switch f.Code {
		case LeaderLacksStage:
			message = "the leader lacks a stage that other members have"
			leaderLacks++
		case StagesDiffer:
		default:
			continue
		}
		at, known := m.warnedUs[f.Text]
		if !known || nowUs-at >= warnInterval.Microseconds() {
			at = nowUs
			log.Warn().Str("difference", f.Text).Msg(message)
		}
		warned[f.Text] = at
	}
	if len(warned) == 0 && len(m.warnedUs) > 0 {
		log.Info().Msg("the stages of the responding members no longer differ")
	}
	m.warnedUs = warned
	m.differences.Store(int64(len(warned)))
	m.leaderLacks.Store(leaderLacks)
}
