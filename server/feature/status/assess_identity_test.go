package status

import (
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature/recovery"
)

const ourID, theirID = "00000000000000aa", "00000000000000bb"

// identifiedWorld is a healthy ensemble of three whose members have an id.
func identifiedWorld(t *testing.T) *world {
	t.Helper()
	w := newWorld(t, three)
	for id := range w.answers {
		w.facts(id).EnsembleID = ourID
	}
	return w
}

// looks puts a member into leader election.
func (w *world) looks(id messages.ServerID, seconds int64) *Facts {
	f := w.facts(id)
	f.State, f.Phase, f.Leader, f.StateSeconds, f.Serving = Looking, "election", 0, seconds, false
	return f
}

// survivor leaves only server 2, which has been without a leader for some seconds.
func (w *world) survivor(seconds int64) {
	w.gone(1, 3)
	w.looks(2, seconds)
}

func texts(r *Report) (all string) {
	for _, f := range r.Findings {
		all += f.Text + "\n" + f.Next + "\n"
	}
	return all
}

func TestFindingsOfIdentityAndSize(t *testing.T) {
	for name, c := range map[string]struct {
		change   func(w *world)
		findings string
		text     string
	}{
		"a member without an id yet": {func(w *world) { w.facts(3).EnsembleID = "" }, "", ""},
		"a leader of another ensemble": {func(w *world) {
			f := w.facts(3)
			f.EnsembleID, f.State, f.Leader, f.Epoch = theirID, Leader, 3, 9
			f.Refusals, w.facts(1).Refusals = []Refusal{{Server: 1}}, []Refusal{{Server: 3}}
		}, "degraded ensemble_ids_differ 3, degraded one_more_loss 0", "belongs to ensemble " + theirID + ", not to " + ourID},
		"the queried server has the wrong volume": {func(w *world) { w.looks(2, 5).EnsembleID = theirID },
			"degraded ensemble_ids_differ 2, degraded one_more_loss 0", "its own data directory"},
		"a replaced machine returns": {func(w *world) {
			w.facts(1).Refusals = []Refusal{{Server: 3, Reason: "it was replaced"}}
			w.facts(2).Refusals = w.facts(1).Refusals
		}, "degraded peer_refused 3", "it was replaced"},
		"a second leader after a recovery": {func(w *world) {
			w.facts(3).SecondLeaders = []recovery.SecondLeader{{Server: 5, Address: "zk5:3888"}}
		}, "degraded second_leader 5", "zk5:3888"},
		"two leaders with their own members": {func(w *world) {
			f := w.facts(3)
			f.State, f.Leader, f.Epoch, f.Membership = Leader, 3, 6, "server.3=zk3:2888:3888:participant;2181\nversion=5"
		}, "degraded two_leaders 3, degraded one_more_loss 0, degraded memberships_differ 3", "both may accept writes"},
		"a digest differs": {func(w *world) { w.looks(3, 5).Excluded = &Exclusion{Kind: "digest_mismatch", Reason: "the remedy"} },
			"degraded digest_mismatch 3, degraded one_more_loss 0",
			"server 3 (zk3:2181) has a different tree digest and serves no clients: the remedy"},
		"a follower that is not admitted": {func(w *world) { w.facts(3).Excluded = &Exclusion{Kind: "new_directory", Reason: "the remedy"} },
			"degraded one_more_loss 0, degraded member_excluded 3", "does not vote: the remedy"},
		"as many voters as expected": {func(w *world) { w.facts(3).ExpectedVoters = 3 }, "", ""},
		"too few voters":             {func(w *world) { w.facts(3).ExpectedVoters = 5 }, "degraded few_voters 0", "3 of 5 expected voters"},
		"a full follower":            {func(w *world) { w.facts(2).LogFull = true }, "degraded log_full 2", "one more failure would stop writes"},
		"two full followers": {func(w *world) { w.facts(2).LogFull, w.facts(3).LogFull = true, true },
			"down log_full 2, down log_full 3", "is full"},
		"no backup of its own": {func(w *world) {
			w.facts(2).Backup, w.facts(2).UptimeSeconds = Backup{Configured: true, EverySeconds: 86400}, 600
		}, "degraded no_backup 0", "backup.dir"},
		"bootstrap": {func(w *world) {
			w.survivor(3600)
			w.facts(2).AwaitsBootstrap, w.facts(2).ExpectedVoters = true, 3
		}, "down awaits_bootstrap 0, degraded member_silent 1, degraded member_silent 3", "found 1 of 3 servers"},
	} {
		t.Run(name, func(t *testing.T) {
			w := identifiedWorld(t)
			c.change(w)
			r := w.assess(t)
			if codes(r) != c.findings || !strings.Contains(texts(r), c.text) || (r.Verdict == OK) != (c.findings == "") {
				t.Errorf("%s: %s\n%swant %s with %q", r.Verdict, codes(r), texts(r), c.findings, c.text)
			}
			if r.EnsembleID != ourID || r.Writable != (r.Verdict != Down) {
				t.Errorf("ensemble id %q, writable %v", r.EnsembleID, r.Writable)
			}
		})
	}
}

func TestWhenRecoveryIsSuggested(t *testing.T) {
	for name, c := range map[string]struct {
		change func(w *world)
		want   bool
	}{
		"the majority has been gone for a while": {func(w *world) { w.survivor(90) }, true},
		"it has just gone":                       {func(w *world) { w.survivor(10) }, false},
		"a member was seen lately":               {func(w *world) { w.survivor(90); w.answers[3].RecentContact = true }, false},
		"a leader answers":                       {func(w *world) { w.gone(2, 3); w.facts(1).StateSeconds = 3600 }, false},
		"a server is being refused":              {func(w *world) { w.survivor(90); w.facts(2).Refusals = []Refusal{{Server: 1}} }, false},
		"one member has just stopped, and one is damaged": {func(w *world) {
			w.gone(1)
			w.answers[1].RecentContact = true
			w.looks(2, 2)
			w.looks(3, 90).Excluded = &Exclusion{Kind: "damaged"}
		}, false},
		"a majority is damaged": {func(w *world) {
			w.gone(1)
			w.looks(2, 2).Excluded, w.looks(3, 2).Excluded = &Exclusion{Kind: "damaged"}, &Exclusion{Kind: "damaged"}
		}, true},
		"all are damaged, and a history loads": {func(w *world) {
			for id := range w.answers {
				w.looks(id, 90).Excluded = &Exclusion{Kind: "damaged"}
			}
			w.facts(3).Recoverable = true
		}, true},
		"a volume is not mounted": {func(w *world) {
			w.allLook()
			w.looks(2, 90).Excluded, w.looks(3, 90).Excluded = &Exclusion{Kind: "damaged"}, &Exclusion{Kind: "damaged"}
			w.facts(3).FilesUnusable = true
		}, false},
		"a volume is not mounted, and a member is gone": {func(w *world) {
			w.gone(1)
			w.looks(2, 90)
			w.looks(3, 90).Excluded = &Exclusion{Kind: "damaged"}
			w.facts(3).FilesUnusable = true
		}, false},
		"the only other member has a new disk": {func(w *world) {
			w.gone(1)
			w.looks(2, 90)
			w.looks(3, 90).Excluded = &Exclusion{Kind: "new_directory"}
		}, true},
		"a new member waits for the other new one": {func(w *world) {
			w.gone(1)
			w.looks(2, 5)
			w.looks(3, 5).Excluded = &Exclusion{Kind: "new_directory", Command: watchCommand}
		}, false},
	} {
		t.Run(name, func(t *testing.T) {
			w := identifiedWorld(t)
			c.change(w)
			r := w.assess(t)
			if r.Findings[0].Code != NoQuorum || strings.Contains(texts(r), "recover") != c.want {
				t.Errorf("%s\n%s", codes(r), texts(r))
			}
			r.Reconcile([]View{{Server: "zk1:2181", Mode: Leader}, {Server: "zk2:2181"}})
			if r.Verdict != Down || strings.Contains(texts(r), "recover") {
				t.Errorf("although a named server leads: %s\n%s", r.Verdict, texts(r))
			}
		})
	}
}

func TestReconcile(t *testing.T) {
	for name, c := range map[string]struct {
		change func(other *Report)
		text   string // empty if the verdict stays ok
	}{
		"they agree":            {func(*Report) {}, ""},
		"a release without ids": {func(o *Report) { o.EnsembleID = "" }, ""},
		"another id":            {func(o *Report) { o.EnsembleID = theirID }, "belongs to ensemble " + theirID},
		"another leader":        {func(o *Report) { o.Leader = 3 }, "has server 3 as its leader"},
		"other members":         {func(o *Report) { o.Members = o.Members[:2] }, "has the members [1 participant, 2 participant]"},
		"a replaced machine":    {func(o *Report) { o.Members[1].Facts.Host = "old" }, "with the same server id"},
		"it alone sees a split": {func(o *Report) { o.Findings = []Finding{{Code: PeerRefused, Severity: Degraded, Text: "no"}} }, "no"},
	} {
		t.Run(name, func(t *testing.T) {
			r, other := identifiedWorld(t).assess(t), identifiedWorld(t).assess(t)
			c.change(other)
			r.Reconcile([]View{{Server: "a", Report: r, Mode: Leader}, {Server: "b", Report: other, Mode: Follower}})
			if (r.Verdict == OK) != (c.text == "") || !strings.Contains(r.Summary, c.text) {
				t.Errorf("%s: %s", r.Verdict, r.Summary)
			}
		})
	}
}

// Observers that vote after a recovery replace the lost voters, and do not add to them.
func TestShortfallAtStandbySite(t *testing.T) {
	mark := &messages.RecoveryMark{Epoch: 1 << 17, Survivors: []int{4, 5, 6}, Lost: []string{
		"server.1=zk1:2888:3888", "server.2=zk2:2888:3888", "server.3=zk3:2888:3888",
	}}
	for _, c := range []struct {
		name           string
		observed, want int
		voters         []messages.ServerID
	}{
		{"the recovery has promoted one observer", 3, 3, []messages.ServerID{4}},
		{"all observers vote before the first check", 3, 0, []messages.ServerID{4, 5, 6}},
		{"the survivor was a voter", 0, 4, []messages.ServerID{4}},
	} {
		s := shortfall{Observed: c.observed}
		s.recovered(mark, c.voters)
		if s.expected() != c.want {
			t.Errorf("%s: %d voters are expected, want %d", c.name, s.expected(), c.want)
		}
	}
}

func TestShortfall(t *testing.T) {
	mark := &messages.RecoveryMark{Epoch: 1 << 17, Survivors: []int{1}, Lost: []string{
		"server.2=zk2:2888:3888:participant;2181", "server.3=zk3:2888:3888", "server.4=zk4:2888:3888:observer",
	}}
	var s shortfall
	for _, step := range []struct {
		name string
		do   func()
		want int
	}{
		{"a recovery", func() { s.recovered(mark, []messages.ServerID{1}) }, 3},
		{"one voter joins", func() { s.observe(2) }, 3},
		{"all are back", func() { s.observe(3) }, 0},
		{"a leave", func() { s.observe(2); s.recovered(mark, []messages.ServerID{1, 2}) }, 0},
		{"two automatic removals", func() { s.observe(7); s.lost(7, 6); s.lost(6, 5); s.observe(5) }, 7},
		{"a leave accepts the smaller size", func() { s.observe(4) }, 0},
		{"bootstrapExpect", func() { s.configure(3) }, 3},
		{"a grown ensemble loses voters", func() { s.grown(5); s.lost(5, 3) }, 5},
		{"a restart", func() { s.configure(3) }, 5},
		{"a new bootstrapExpect accepts the loss", func() { s.configure(4) }, 4},
		{"removals down to the new value", func() { s.configure(3); s.lost(5, 3) }, 3},
		{"it grows again", func() { s.grown(4) }, 3},
		{"and loses that voter", func() { s.lost(4, 3) }, 4},
		{"a recovery whose members have all rejoined", func() {
			s.observe(4)
			s.recovered(&messages.RecoveryMark{Epoch: 1 << 18, Survivors: []int{1, 2, 3, 5}, Lost: mark.Lost}, []messages.ServerID{1, 2, 3})
		}, 3},
	} {
		step.do()
		if s.expected() != step.want {
			t.Fatalf("after %s, %d voters are expected, want %d", step.name, s.expected(), step.want)
		}
	}
}
