package status

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
)

var noon = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

const three = "server.1=zk1:2888:3888:participant;2181\nserver.2=zk2:2888:3888:participant;2181\n" +
	"server.3=zk3:2888:3888:participant;2181\n"

// world is an ensemble that is healthy until a test changes its members' responses.
type world struct {
	members string
	answers map[messages.ServerID]*Answer
}

// newWorld creates an ensemble of these members, with server 1 as the leader.
func newWorld(t *testing.T, lines string) *world {
	t.Helper()
	w := &world{lines + "version=0", map[messages.ServerID]*Answer{}}
	m, err := messages.ParseMembership(w.members)
	if err != nil {
		t.Fatal(err)
	}
	for _, one := range m.Members {
		f := &Facts{
			ID: one.ID, ClientAddress: one.Client(), Release: "1.0", UptimeSeconds: 100, State: Follower, Serving: true, Responsive: true,
			Phase: "broadcast", Leader: 1, Epoch: 7, Zxid: "0x700000010", Membership: w.members, FilesOpen: 10, FilesAllowed: 100,
			Disks: []Disk{{Holds: "data", Path: "/data", FreeBytes: 100 << 30}},
		}
		if one.Role == messages.Observer {
			f.State = Observer
		}
		w.answers[one.ID] = &Answer{ID: one.ID, Facts: f}
	}
	leader := w.answers[1].Facts
	leader.State = Leader
	for _, one := range m.Members[1:] {
		leader.Learners = append(leader.Learners, Learner{ID: one.ID, Connected: true, Synced: true})
	}
	return w
}

func (w *world) facts(id messages.ServerID) *Facts { return w.answers[id].Facts }

// learner returns the leader's view of a follower.
func (w *world) learner(id messages.ServerID) *Learner {
	list := w.answers[1].Facts.Learners
	return &list[slices.IndexFunc(list, func(l Learner) bool { return l.ID == id })]
}

// gone makes members unreachable, also in the leader's view.
func (w *world) gone(ids ...messages.ServerID) {
	for _, id := range ids {
		w.answers[id] = &Answer{ID: id, Problem: "connection refused"}
		if leader := w.answers[1].Facts; leader != nil {
			*w.learner(id) = Learner{ID: id, AwaySeconds: 240, LagZxids: 18204, LagSeconds: 240}
		}
	}
}

func (w *world) assess(t *testing.T) *Report {
	t.Helper()
	m, err := messages.ParseMembership(w.members)
	if err != nil {
		t.Fatal(err)
	}
	var answers []Answer
	for _, a := range w.answers {
		answers = append(answers, *a)
	}
	return Assess(Question{Asked: 2, Now: noon, Members: m}, answers)
}

// codes formats the severity, code and member of each finding.
func codes(r *Report) string {
	var all []string
	for _, f := range r.Findings {
		all = append(all, fmt.Sprintf("%s %s %d", f.Severity, f.Code, f.Member))
	}
	return strings.Join(all, ", ")
}

// lasting returns a certificate with the given lifetime that expires after the given time.
func lasting(lifetime, in time.Duration, kind string) func(*world) {
	return func(w *world) {
		w.facts(2).Certificates = expiresIn(in, kind)
		w.facts(2).Certificates[0].LifetimeSeconds = int64(lifetime.Seconds())
	}
}

// expiresIn returns a certificate that expires after the given time.
func expiresIn(in time.Duration, kind string) []Certificate {
	return []Certificate{{UsedFor: "clients", Kind: kind, File: "/key.pem", Ends: noon.Add(in)}}
}

func ptr[T any](v T) *T { return &v }

func TestFindings(t *testing.T) {
	const (
		two      = "server.1=zk1:2888:3888:participant;2181\nserver.2=zk2:2888:3888:participant;2181\n"
		observer = three + "server.4=zk4:2888:3888:observer;2181\n"
	)
	daily := Backup{Configured: true, EverySeconds: 86400}
	fsyncs := func(perSecond, average, p99 float64) func(*world) {
		return func(w *world) { w.facts(2).Load = Load{OverSeconds: 15, Fsyncs: Rate{perSecond, &average, &p99}} }
	}
	for _, c := range []struct {
		name, members string
		change        func(w *world)
		verdict       Severity
		findings      string
		text          string // expected in one of the findings
	}{
		{"all is well", three, func(*world) {}, OK, "", ""},
		{"a recent false alarm", three, func(w *world) { w.facts(3).FalseAlarms = &FalseAlarms{Count: 2, LastSeconds: 120, TimeoutMs: 4000} }, OK,
			"note false_alarms 3", "had a false alarm 2 min ago (2 since its start), and now waits 4000 ms for a silent leader: a failed"},
		{"an old false alarm", three, func(w *world) { w.facts(3).FalseAlarms = &FalseAlarms{Count: 1, LastSeconds: 3600} }, OK, "", ""},
		{"a lapsed lease", three, func(w *world) { w.facts(1).LeaseLapsed, w.facts(1).Serving = true, false }, Degraded,
			"degraded one_more_loss 0, degraded lease_lapsed 1", "is the leader, but lets its clients wait, because it has lost contact"},
		{"a wrong clock on the queried server", three, func(w *world) {
			w.facts(1).clockOffset, w.facts(2).clockOffset, w.facts(3).clockOffset = new(-time.Hour), new(time.Duration(0)), new(-time.Hour)
		}, Degraded, "degraded clocks_differ 2", "ahead of the other members"},
		{"two clocks that differ", three, func(w *world) {
			w.facts(1).clockOffset, w.facts(2).clockOffset = new(-time.Hour), new(time.Duration(0))
		}, Degraded, "degraded clocks_differ 1, degraded clocks_differ 2", "the other members"},
		{"a slow response, and a member without a time", three, func(w *world) {
			w.facts(1).clockOffset, w.facts(2).clockOffset = new(-callTimeout), new(time.Duration(0))
		}, OK, "", ""},
		{"two voters", two, func(*world) {}, OK, "note no_spare 0", "three or five"},
		{"a voter is gone", three, func(w *world) { w.gone(3) }, Degraded, "degraded one_more_loss 0, degraded member_away 3",
			"server 3 (zk3:2181) has been unreachable for 4 min: connection refused"},
		{"a voter is gone since the election", three, func(w *world) {
			w.gone(3)
			w.facts(1).Learners, w.facts(1).StateSeconds = w.facts(1).Learners[:1], 7200
		}, Degraded, "degraded one_more_loss 0, degraded member_away 3", "unreachable for 2 h"},
		{"a majority is gone", three, func(w *world) { w.gone(2, 3) }, Down, "down no_quorum 0, degraded member_away 2, degraded member_away 3",
			"2 of 3 voters do not respond (2, 3)"},
		{"an observer is gone", observer, func(w *world) { w.gone(4) }, Degraded, "degraded member_away 4", "unreachable"},
		{"a voter is mute", three, func(w *world) { w.answers[3] = &Answer{ID: 3, Problem: "no response within 2 s"} }, Degraded,
			"degraded one_more_loss 0, degraded member_silent 3", "does not respond: no response"},
		{"the leader is mute", three, func(w *world) { w.answers[1] = &Answer{ID: 1, Problem: "no response within 2 s"} }, Degraded,
			"degraded leader_silent 1", "server 2 cannot reach the leader, server 1 (no response within 2 s)"},
		{"an election", three, func(w *world) {
			for id := range w.answers {
				f := w.facts(id)
				f.State, f.Phase, f.Leader, f.StateSeconds, f.Serving = Looking, "election", 0, 12, false
			}
		}, Down, "down no_leader 0", "no leader for 12 s"},
		{"two leaders", three, func(w *world) {
			f := w.facts(3)
			f.State, f.Leader, f.Epoch = Leader, 3, 6
		}, Degraded, "degraded two_leaders 3, degraded one_more_loss 0", "server 1 and server 3 are both leaders, in epochs 7 and 6"},
		{"a follower that looks", three, func(w *world) {
			f := w.facts(3)
			f.State, f.Phase, f.Leader, f.StateSeconds = Looking, "election", 0, 90
		}, Degraded, "degraded one_more_loss 0, degraded member_out 3", "its state has been looking for 90 s"},
		{"a follower that copies", three, func(w *world) { w.facts(3).Phase = "synchronization" }, Degraded,
			"degraded one_more_loss 0, degraded member_out 3", "syncing with the leader"},
		{"a pipeline that hangs", three, func(w *world) { w.facts(3).Responsive = false }, Degraded,
			"degraded one_more_loss 0, degraded member_stuck 3", "pipeline"},
		{"a follower behind", three, func(w *world) { w.learner(2).LagSeconds, w.learner(2).LagZxids = 15, 900 }, Degraded,
			"degraded one_more_loss 0, degraded member_behind 2", "15 s (900 transactions) behind"},
		{"a little behind", three, func(w *world) { w.learner(2).LagSeconds, w.learner(2).LagZxids = 5, 900 }, OK, "", ""},
		{"another membership", three, func(w *world) { w.facts(2).Membership = strings.Replace(w.members, "version=0", "version=500", 1) },
			Degraded,
			"degraded memberships_differ 2", "version 500 (1, 2, 3) instead of version 0"},
		{"a stranger", three, func(w *world) {
			f := *w.facts(2)
			f.ID, f.ClientAddress = 9, "zk9:2181"
			w.answers[9] = &Answer{ID: 9, Facts: &f}
		}, Degraded, "degraded no_member 9", "server 9 (zk9:2181) is not a member"},
		{"an unsupported release", three, func(w *world) { w.facts(3).Release = "0.6.0" }, Degraded, "degraded releases_differ 3",
			"install this release there, and restart it"},
		{"half an upgrade", three, func(w *world) { w.facts(3).Release = "1.1" }, OK, "note releases_differ 0", "1.0: 1, 2; 1.1: 3"},
		{"the leader's disk is full", three, func(w *world) { w.facts(1).LogFull = true }, Down, "down log_full 1", "df -h /data"},
		{"a follower's disk is full", three, func(w *world) { w.facts(2).LogFull = true },
			Degraded, "degraded log_full 2", "accepts no writes"},
		{"a disk is full tonight", three, func(w *world) { w.facts(2).Disks[0].FullInHours = ptr(7.0) }, Degraded, "degraded disk_fills_up 2",
			"full in 7 h"},
		{"a disk is full in two days", three, func(w *world) { w.facts(2).Disks[0].FullInHours = ptr(60.0) },
			OK, "note disk_fills_up 2", "2 days"},
		{"little room", three, func(w *world) { w.facts(2).Disks[0].FreeBytes = 400e6 }, Degraded, "degraded disk_low 2", "381 MiB left"},
		{"full without purging", three, func(w *world) { w.facts(2).PurgeOff, w.facts(2).LogFull = true, true },
			Degraded, "degraded log_full 2", "autopurge.purgeInterval=1"},
		{"low without purging", three, func(w *world) { w.facts(2).PurgeOff, w.facts(2).Disks[0].FreeBytes = true, 400e6 },
			Degraded, "degraded disk_low 2", "autopurge.purgeInterval=1"},
		{"filling without purging", three, func(w *world) { w.facts(2).PurgeOff, w.facts(2).Disks[0].FullInHours = true, ptr(7.0) },
			Degraded, "degraded disk_fills_up 2", "autopurge.purgeInterval=1"},
		{"a slow disk", three, fsyncs(20, 30, 250), OK, "note slow_fsync 2", "250 ms"},
		{"a very slow disk", three, fsyncs(20, 600, 900), Degraded, "degraded slow_fsync 2", "600 ms"},
		{"a disk that has recovered", three, fsyncs(1, 800, 11000), Degraded, "degraded slow_fsync 2", "stalled: one fsync took 11000 ms"},
		{"a disk that hung once", three, fsyncs(1.0/15, 2000, 2000), OK, "note slow_fsync 2", "2000 ms"},
		{"a disk too slow for many samples", three, fsyncs(2.0/15, 6000, 7000), Degraded, "degraded slow_fsync 2", "6000 ms"},
		{"a slow disk without writes", three, func(w *world) { w.facts(2).LastFsyncMs = 900 }, Degraded, "degraded slow_fsync 2", "900 ms"},
		{"a pause during an fsync", three, func(w *world) { w.facts(2).LastFsyncMs, w.facts(2).LongestPauseMs = 900, 1100 }, OK, "", ""},
		{"a very slow disk and a pause", three, func(w *world) { fsyncs(1, 900, 950)(w); w.facts(2).LongestPauseMs = 1750 }, Degraded,
			"degraded slow_fsync 2", "900 ms"},
		{"a disk too slow for an election", three, func(w *world) { w.facts(3).LastFsyncMs, w.facts(3).DiskSlow = 4000, true }, Degraded,
			"degraded one_more_loss 0, degraded slow_fsync 3", "fast enough for an election"},
		{"a slow leader", three, func(w *world) { w.facts(1).LastFsyncMs, w.facts(1).DiskSlow = 4000, true }, Degraded,
			"degraded slow_fsync 1", "4000 ms"},
		{"few inodes", three, func(w *world) { w.facts(2).Disks[0].Inodes, w.facts(2).Disks[0].FreeInodes = 1e6, 999 }, Degraded,
			"degraded disk_low 2", "999 inodes left"},
		{"enough inodes", three, func(w *world) { w.facts(2).Disks[0].Inodes, w.facts(2).Disks[0].FreeInodes = 100, 10 }, OK, "", ""},
		{"few files", three, func(w *world) { w.facts(2).FilesOpen = 90 }, Degraded, "degraded few_files 2", "90 of 100"},
		{"a certificate for a week", three, func(w *world) { w.facts(2).Certificates = expiresIn(7*24*time.Hour, Key) }, Degraded,
			"degraded certificate_ends 2", "/key.pem, which server 2 (zk2:2181) uses for clients, expires in 7 days"},
		{"a certificate for weeks", three, func(w *world) { w.facts(2).Certificates = expiresIn(29*24*time.Hour, Trust) }, OK,
			"note certificate_ends 2", "29 days"},
		{"a certificate for months", three, func(w *world) { w.facts(2).Certificates = expiresIn(31*24*time.Hour, Key) }, OK, "", ""},
		{"a short-lived certificate", three, lasting(72*time.Hour, 23*time.Hour, Key), OK, "", ""},
		{"a late renewal", three, lasting(72*time.Hour, 8*time.Hour, Key), Degraded, "degraded certificate_ends 2", "expires in"},
		{"a fresh CRL", three, lasting(24*time.Hour, 23*time.Hour, Revocations), OK, "", ""},
		{"a late CRL", three, lasting(720*time.Hour, time.Hour, Revocations), Degraded, "degraded certificate_ends 2", "expires in"},
		{"a list for a day", three, func(w *world) { w.facts(2).Certificates = expiresIn(24*time.Hour, Revocations) }, OK, "", ""},
		{"a certificate that has ended", three, func(w *world) { w.facts(2).Certificates = expiresIn(-time.Hour, Key) }, Degraded,
			"degraded certificate_ends 2", "has expired"},
		{"a good backup", three, func(w *world) { w.facts(2).Backup = Backup{true, 86400, 0, ptr(noon.Add(-26 * time.Hour))} }, OK, "", ""},
		{"an old backup", three, func(w *world) {
			w.facts(2).Backup = Backup{true, 86400, 1, ptr(noon.Add(-70 * time.Hour))}
			w.facts(3).Backup = Backup{true, 86400, 1, ptr(noon.Add(-50 * time.Hour))}
		}, Degraded, "degraded old_backup 0", "2 days old, but one is due every 24 h"},
		{"no backup yet", three, func(w *world) { w.facts(2).Backup = daily }, OK, "", ""},
		{"no backup for days", three, func(w *world) { w.facts(2).Backup, w.facts(2).UptimeSeconds = daily, 200_000 },
			Degraded,
			"degraded no_backup 0", "no valid backup of this ensemble yet"},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := newWorld(t, c.members)
			c.change(w)
			r := w.assess(t)
			if r.Verdict != c.verdict || codes(r) != c.findings {
				t.Errorf("%s: %s; want %s: %s", r.Verdict, codes(r), c.verdict, c.findings)
			}
			all := ""
			for _, f := range r.Findings {
				all += f.Text + "\n" + f.Next + "\n"
				if f.Text == "" || f.Next == "" {
					t.Errorf("a finding without text or command: %+v", f)
				}
			}
			if !strings.Contains(all, c.text) {
				t.Errorf("%q isn't said in\n%s", c.text, all)
			}
			if r.Writable != (c.verdict != Down) || r.Summary == "" {
				t.Errorf("writable %v, summary %q", r.Writable, r.Summary)
			}
		})
	}
}

// TestOneMoreLossByGroups loses servers of an ensemble with quorum groups. A quorum needs a majority in two of the three groups.
func TestOneMoreLossByGroups(t *testing.T) {
	lines := ""
	for id := 1; id <= 9; id++ {
		lines += fmt.Sprintf("server.%d=zk%d:2888:3888:participant;2181\n", id, id)
	}
	lines += "group.1=1:2:3\ngroup.2=4:5:6\ngroup.3=7:8:9\n"
	for id := 1; id <= 9; id++ {
		lines += fmt.Sprintf("weight.%d=1\n", id)
	}
	for _, c := range []struct {
		gone     []messages.ServerID
		verdict  Severity
		oneMore  bool
		writable bool
	}{
		{nil, OK, false, true},
		{[]messages.ServerID{7, 8, 9}, Degraded, false, true}, // one group is down, and each of the others can lose one voter
		{[]messages.ServerID{3, 7, 8, 9}, Degraded, true, true},
		{[]messages.ServerID{3, 6, 9}, Degraded, false, true},
		{[]messages.ServerID{2, 3, 5, 6}, Down, true, false}, // five of nine are up, but only one group has a majority
	} {
		w := newWorld(t, lines)
		w.gone(c.gone...)
		if r := w.assess(t); r.Verdict != c.verdict || r.OneMoreLoss != c.oneMore || r.Writable != c.writable {
			t.Errorf("without %v: %s, one more loss stops writes: %v, writable: %v", c.gone, r.Verdict, r.OneMoreLoss, r.Writable)
		}
	}
}

func TestStandaloneServer(t *testing.T) {
	f := &Facts{State: Standalone, Serving: true, Responsive: true}
	ask := func() *Report { return Assess(Question{Now: noon}, []Answer{{Facts: f}}) }
	if r := ask(); r.Verdict != OK || !r.Writable || len(r.Members) != 1 || codes(r) != "" {
		t.Errorf("a server that is well: %+v", r)
	}
	f.LogFull = true
	if r := ask(); r.Verdict != Down || r.Writable || codes(r) != "down log_full 0" {
		t.Errorf("a server without room: %+v", r)
	}
	f.LogFull, f.Serving = false, false
	if r := ask(); r.Verdict != Down || r.Writable || codes(r) != "down not_serving 0" {
		t.Errorf("a server that doesn't serve: %+v", r)
	}
}

// An observer acknowledges nothing, so the leader counts it as current even while its link is broken.
func TestLagOfSilentObserverIsUnknown(t *testing.T) {
	w := newWorld(t, three+"server.4=zk4:2888:3888:observer;2181\n")
	w.answers[4] = &Answer{ID: 4, Problem: "no response within 2 s"}
	if m := w.assess(t).Members[3]; m.LagZxids != nil || m.LagSeconds != nil {
		t.Errorf("the report has a lag for %+v", m)
	}
}
