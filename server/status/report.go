package status

import (
	"time"

	"github.com/troupekeeper/troupe/messages"
)

// Severity says how bad something is. That of the worst finding is the verdict; a note leaves it at ok.
type Severity string

// The severities, rising.
const (
	OK       Severity = "ok"
	Note     Severity = "note"
	Degraded Severity = "degraded" // clients are served, and less has to happen than usual until they aren't
	Down     Severity = "down"     // nothing can be written
)

// Report is the verdict on an ensemble, or on a server that runs alone.
type Report struct {
	Verdict Severity          `json:"verdict"` // ok, degraded or down
	Summary string            `json:"summary"` // one line
	Time    time.Time         `json:"time"`    // by the clock of the server that was asked
	Asked   messages.ServerID `json:"asked"`   // who has asked the others; 0: a server that runs alone

	EnsembleID     string `json:"ensemble_id"`     // 16 hexadecimal digits; "": no member that answers has one
	ExpectedVoters int    `json:"expected_voters"` // the highest number that any member expects; 0: none does

	Leader        messages.ServerID `json:"leader"` // 0: nobody leads, or the server runs alone
	Epoch         uint32            `json:"epoch"`
	Voters        int               `json:"voters"`
	VotersInStep  int               `json:"voters_in_step"`             // with the leader, who is one of them
	Writable      bool              `json:"writable"`                   // clients can write
	OneMoreLoss   bool              `json:"one_more_loss_stops_writes"` // by the quorum rule in force
	Znodes        int64             `json:"znodes"`
	Connections   int64             `json:"connections"` // of all members that answer, as the following
	ReadsPerSec   float64           `json:"reads_per_second"`
	WritesPerSec  float64           `json:"writes_per_second"`
	ReadP99Ms     *float64          `json:"read_p99_ms"`        // of the slowest member, as the following
	WriteP99Ms    *float64          `json:"write_p99_ms"`       //
	FsyncP99Ms    *float64          `json:"fsync_p99_ms"`       //
	DiskFullHours *float64          `json:"disk_full_in_hours"` // of the disk that is full first
	Backup        Backup            `json:"backup"`             // the latest of all members

	Findings []Finding `json:"findings"` // the worst first
	Members  []Member  `json:"members"`  // by rising id; also those that don't answer
}

// Finding is one thing that is wrong, or that an operator should know.
type Finding struct {
	Code     string            `json:"code"` // the kind of finding, see the constants
	Severity Severity          `json:"severity"`
	Member   messages.ServerID `json:"member"` // 0: it is about the whole ensemble, or the server runs alone
	Text     string            `json:"text"`   // one sentence, without a full stop
	Next     string            `json:"next"`   // the command to type next
}

// Member is one member of the ensemble, or who was asked without being one.
type Member struct {
	ID            messages.ServerID `json:"id"`
	Role          string            `json:"role"` // participant or observer; "": it isn't a member, or runs alone
	State         State             `json:"state"`
	Addresses     []string          `json:"addresses"`      // host:port:port for the other members
	ClientAddress string            `json:"client_address"` // host:port; "" if nobody knows it
	Answered      bool              `json:"answered"`
	Earlier       bool              `json:"earlier_release"` // it runs a release that can't answer this
	Problem       string            `json:"problem"`         // why it didn't answer
	LagZxids      *int64            `json:"lag_zxids"`       // behind the leader; null: nobody knows, as with the following
	LagSeconds    *int64            `json:"lag_seconds"`
	AwaySeconds   *int64            `json:"away_seconds"` // since the leader has lost it, or has begun to lead without it
	Facts         *Facts            `json:"facts"`        // null: it didn't answer
}
