package status

import (
	"slices"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/messages"
)

// Overview is the part of a Report that a caller without a role may see: the health summary and the members. Its JSON fields have the
// same names as those of a Report, so it decodes into one.
type Overview struct {
	Reduced      bool              `json:"reduced"` // always true
	Verdict      Severity          `json:"verdict"`
	Uncertain    bool              `json:"uncertain"`
	Revision     int               `json:"revision,omitempty"`
	Summary      string            `json:"summary"`
	Time         time.Time         `json:"time"`
	Asked        messages.ServerID `json:"asked"`
	Leader       messages.ServerID `json:"leader"`
	Voters       int               `json:"voters"`
	VotersInStep int               `json:"voters_in_step"`
	Writable     bool              `json:"writable"`
	OneMoreLoss  bool              `json:"one_more_loss_stops_writes"`
	Findings     []Finding         `json:"findings"`
	Members      []MemberOverview  `json:"members"`
}

// MemberOverview is the part of a Member that a caller without a role may see.
type MemberOverview struct {
	ID            messages.ServerID `json:"id"`
	Role          string            `json:"role"`
	State         State             `json:"state"`
	ClientAddress string            `json:"client_address"`
	Answered      bool              `json:"answered"`
	Earlier       bool              `json:"earlier_release"`
	LagZxids      *int64            `json:"lag_zxids"`
	LagSeconds    *int64            `json:"lag_seconds"`
}

// publicFindings lists the findings whose text mentions only members and their states. Any other text may contain paths, settings,
// releases or error messages, so an Overview replaces it.
var publicFindings = map[string]bool{
	NoQuorum: true, NoLeader: true, TwoLeaders: true, OneMoreLoss: true, NoSpare: true, MemberStuck: true, MemberBehind: true,
	NoMember: true, FollowsZooKeeper: true, ServersDisagree: true, linkDown: true, commitsStalled: true, namesUnresolved: true,
	"repeated_elections": true,
}

// publicTexts holds the replacements. The word "it" at the start stands for the member that the finding is about.
var publicTexts = map[string]string{
	"connection_limit":         "it has reached maxCnxns and rejects new connections",
	"address_connection_limit": "it rejects new connections from an address that has reached maxClientCnxns",
	"backup_failing":           "it cannot save or archive backups",
	"backup_history_shortened": "it has shortened the backup history to free disk space",
	notRestored:                "it has backups of an earlier ensemble that were not restored; see troupe backup restore",
	clocksDiffer:               "it has a different time than the other members",
	"certificate_rejected":     "it has a certificate that other members may reject",
	"ca_being_replaced":        "it has a certificate from a CA that is being replaced",
	"crl_unusable":             "it cannot use one of its files",
	"files_inaccessible":       "it cannot access its files",
	"files_damaged":            "it has damaged files",
	"files_repaired":           "it has repaired damaged files",
	"damage_recurs":            "it repairs damaged files repeatedly",
	"id_changed":               "its myid file no longer has its id",
	"log_truncated":            "it has truncated its log to match the leader",
	"snapshot_failing":         "it cannot write snapshots",
	"purge_failing":            "it cannot remove old snapshots and logs",
	"sync_learner_failing":     "it cannot read its own files to synchronize another member",
	syncFailing:                "it fails to synchronize with the leader",
	"client_limits":            "limits on clients are in effect",
	"limits_unreadable":        "it cannot read the limits on clients, and enforces none",
	"users_unreadable":         "it cannot read the stored users",
	"feature_failed":           "it has a status check that fails",
	"watch_memory_low":         "it is running out of memory for watches",
	"watch_memory_full":        "it refuses new watches for lack of memory",
	"session_memory_low":       "it is running out of memory for sessions",
	"session_memory_full":      "it refuses new sessions for lack of memory",
	"watcher_disconnected":     "it has disconnected a client with too many watches",
	lacksUsers:                 "it runs release 0.1",

	NotServing:       "it is not serving clients",
	LeaderSilent:     "it is the leader and does not respond to the queried server, but other members still follow it",
	diskStalled:      "it has a stalled disk",
	falseAlarms:      "it has recently taken late heartbeats for a failure",
	leaseLapsed:      "its clients are waiting, because the leader has lost contact with a quorum",
	roleFails:        "it keeps failing to lead or to follow the leader",
	unlistedLearner:  "a server that is not a member follows the leader",
	MemberAway:       "it is unreachable",
	MemberSilent:     "it does not respond",
	MemberOut:        "it is not following the leader",
	MemberExcluded:   "it does not vote",
	Memberships:      "it has a different membership than the leader",
	EnsembleIDs:      "it belongs to a different ensemble",
	DigestMismatch:   "it has different data and serves no clients",
	SecondLeader:     "it was removed by a recovery but still serves clients",
	PeerRefused:      "it is refused by another member",
	EarlierRelease:   "it runs an early 0.1 build",
	LogFull:          "it has a full disk and accepts no writes",
	DiskLow:          "it is low on disk space",
	DiskFillsUp:      "it is running out of disk space",
	SlowFsync:        "it has a slow disk",
	FewFiles:         "it is running out of file descriptors",
	Expires:          "it has a certificate or CRL that must be renewed",
	Releases:         "the members run different releases",
	MemoryLow:        "the tree is near its memory limit",
	MemoryFull:       "the tree has reached its memory limit",
	NoBackup:         "there is no valid backup",
	OldBackup:        "the last backup is overdue",
	NoZooKeeper:      "no server can reach a ZooKeeper leader, so writes are waiting",
	AwaitsBootstrap:  "waiting for more servers to bootstrap the ensemble",
	FewVoters:        "the ensemble has fewer voters than expected",
	StageFailed:      "it has a failed stage",
	StagesDiffer:     "the members run different stages",
	LeaderLacksStage: "it is the leader and lacks a stage that other members have",
	StagesUnknown:    "the stages of some members are unknown",
	ConsumerFailing:  "it has a stage that fails to process commits",
	ConsumerBehind:   "it has a stage that is far behind",
	ConsumerGap:      "it has a stage that has missed commits",
	LargeValue:       "a value is near or above the clients' limit of 1 MiB",
	LongChildList:    "a list of children is near or above the clients' limit of 1 MiB",
	HighSequence:     "a sequence number is near or above 2^31",
}

// needsAttention replaces all findings about the security posture that affect the verdict. It names no member.
var needsAttention = Finding{
	Code: "details_hidden", Severity: Degraded, Text: "there is a problem whose details require the role viewer", Next: securityHelp,
}

// Overview returns the part of the report that a caller without a role may see.
func (r *Report) Overview() *Overview {
	a := &assessment{Report: &Report{Leader: r.Leader, Voters: r.Voters, VotersInStep: r.VotersInStep, Findings: []Finding{}}}
	if r.Verdict == OK {
		a.summary = r.Summary
	}
	for _, f := range r.Findings {
		switch {
		case !f.aboutPosture():
			a.Findings = append(a.Findings, r.public(f))
		case f.Severity != Note && !slices.Contains(a.Findings, needsAttention):
			a.Findings = append(a.Findings, needsAttention)
		}
	}
	a.Findings = slices.CompactFunc(a.Findings, func(x, y Finding) bool { return x == y && x.Next == limitsCommand }) // one for all nodes
	a.conclude()
	o := &Overview{
		Reduced: true, Verdict: r.Verdict, Summary: a.Summary, Time: r.Time, Asked: r.Asked, Leader: r.Leader, Voters: r.Voters,
		VotersInStep: r.VotersInStep, Writable: r.Writable, OneMoreLoss: r.OneMoreLoss, Findings: a.Findings, Members: []MemberOverview{},
		Uncertain: r.Uncertain, Revision: r.Revision,
	}
	for _, m := range r.Members {
		o.Members = append(o.Members, MemberOverview{
			ID: m.ID, Role: m.Role, State: m.State, ClientAddress: m.ClientAddress, Answered: m.Answered, Earlier: m.Earlier,
			LagZxids: m.LagZxids, LagSeconds: m.LagSeconds,
		})
	}
	return o
}

// public returns a finding without its details.
func (r *Report) public(f Finding) Finding {
	// A slash indicates a path, and 0x a session id or a zxid.
	if !strings.HasPrefix(f.Next, "troupe ") || strings.Contains(f.Next, "/") || strings.Contains(f.Next, " 0x") {
		f.Next = "troupe help troubleshooting"
	}
	if f.Path = ""; publicFindings[f.Code] {
		return f
	}
	text, known := publicTexts[f.Code]
	if !known {
		text = "it has the finding " + f.Code
	}
	if rest, aboutMember := strings.CutPrefix(text, "it "); aboutMember {
		subject := &Member{ID: f.Member}
		for i := range r.Members {
			if r.Members[i].ID == f.Member {
				subject = &r.Members[i]
			}
		}
		text = subject.name() + " " + rest
	}
	f.Text = text
	return f
}
