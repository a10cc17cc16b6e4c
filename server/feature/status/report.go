package status

import (
	"strings"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
)

// Severity ranks a finding. The worst finding determines the verdict; notes leave it at ok.
type Severity string

// The severities, from best to worst.
const (
	OK       Severity = "ok"
	Note     Severity = "note"
	Degraded Severity = "degraded" // clients are served, but fault tolerance is reduced, a resource is running out, or a stage is faulty
	Down     Severity = "down"     // no write can commit; but see Report.Uncertain
)

// revision is the value of Report.Revision. Increment it in each release that adds kinds of findings.
const revision = 6

// Report is the health status of an ensemble or a standalone server.
type Report struct {
	Verdict Severity          `json:"verdict"` // ok, degraded or down
	Summary string            `json:"summary"` // one line
	Time    time.Time         `json:"time"`    // by the clock of the queried server
	Asked   messages.ServerID `json:"asked"`   // the queried server; 0 if it is standalone
	// Uncertain is true if the verdict is down only because the queried server reaches too few voters, which may be serving without it.
	Uncertain bool `json:"uncertain"`
	// Reduced is true if the caller has no role, so that only the fields of an Overview are set.
	Reduced bool `json:"reduced,omitempty"`
	// Revision is higher if the queried server knows more kinds of findings.
	Revision int `json:"revision,omitempty"`

	EnsembleID     string `json:"ensemble_id"`     // 16 hexadecimal digits; empty if no responding member has one
	ExpectedVoters int    `json:"expected_voters"` // the highest number that any member expects, or 0

	Leader        messages.ServerID `json:"leader"` // 0 if there is no leader or the server is standalone
	Epoch         uint32            `json:"epoch"`
	Voters        int               `json:"voters"`
	VotersInStep  int               `json:"voters_in_step"`             // voters in sync with the leader, including the leader
	Writable      bool              `json:"writable"`                   // clients can write
	OneMoreLoss   bool              `json:"one_more_loss_stops_writes"` // according to the current quorum rule
	Znodes        int64             `json:"znodes"`
	Connections   int64             `json:"connections"` // this and the rates are totals over the responding members
	ReadsPerSec   float64           `json:"reads_per_second"`
	WritesPerSec  float64           `json:"writes_per_second"`
	ReadP99Ms     *float64          `json:"read_p99_ms"`        // this and the next two are the maximum over the members
	WriteP99Ms    *float64          `json:"write_p99_ms"`       //
	FsyncP99Ms    *float64          `json:"fsync_p99_ms"`       //
	DiskFullHours *float64          `json:"disk_full_in_hours"` // for the disk that will fill first
	Backup        Backup            `json:"backup"`             // the newest across all members

	Findings []Finding `json:"findings"` // worst first
	Members  []Member  `json:"members"`  // in ascending order of id, including members that do not respond
}

// Finding is a problem, or a fact that an operator should know.
type Finding struct {
	Code     string            `json:"code"` // the kind of finding; see the constants
	Severity Severity          `json:"severity"`
	Member   messages.ServerID `json:"member"` // 0 for the whole ensemble or a standalone server
	Text     string            `json:"text"`   // one sentence, without a period
	Next     string            `json:"next"`   // the command to run next
	// Path is the node that the finding is about. It is empty if there is none, or if the caller may not read the node.
	Path string `json:"path,omitempty"`
	// Cause is the part of the text of no_quorum that describes a problem with host names, if there is one.
	Cause string `json:"cause,omitempty"`
}

// Member is a member of the ensemble, or a queried server that is not a member.
type Member struct {
	ID            messages.ServerID `json:"id"`
	Role          string            `json:"role"` // participant or observer; empty if it is not a member or is standalone
	State         State             `json:"state"`
	Addresses     []string          `json:"addresses"`      // host:port:port for connections between members
	ClientAddress string            `json:"client_address"` // host:port; empty if unknown
	Answered      bool              `json:"answered"`
	// InSync is true if it is in sync with the leader and can acknowledge writes. VotersInStep counts the voters for which it is true.
	InSync     bool   `json:"in_sync"`
	Problem    string `json:"problem"`   // why it did not respond
	LagZxids   *int64 `json:"lag_zxids"` // lag behind the leader; this and the next two are null if unknown
	LagSeconds *int64 `json:"lag_seconds"`
	// time since the leader lost contact with it or, if they never had contact, since the election
	AwaySeconds *int64 `json:"away_seconds"`
	Facts       *Facts `json:"facts"` // null if it did not respond

	RoundTripMs float64 `json:"round_trip_ms,omitempty"` // see Learner.RoundTripMs; absent for the leader
}

// Host returns the host of the member's first address in the membership, or "" if it has none.
func (m Member) Host() string {
	if len(m.Addresses) == 0 {
		return ""
	}
	quorumAddress, _, _ := strings.CutLast(m.Addresses[0], ":")
	return text.Host(quorumAddress)
}
