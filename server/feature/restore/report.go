package restore

import (
	"cmp"
	"errors"
	"time"

	"github.com/troupekeeper/troupe/server/feature"
)

// The phases of a restore, in order. A dry run ends after PhaseCompare.
const (
	PhaseArchive = "looking for that moment in backups and logs" // replaces PhaseVerify in a point-in-time restore
	PhaseVerify  = "verifying the backup"
	PhaseCompare = "comparing it with the present data"
	PhaseSave    = "saving the present data"
	PhasePrepare = "preparing the restored data"
	PhaseReplace = "replacing the data"
	PhaseWait    = "waiting until no member can be serving an old session"
)

// Report is one progress line that the leader sends during a restore. The last one has an Outcome or an Error, except in a dry run.
type Report struct {
	Phase   string   `json:"phase,omitempty"`
	Backup  *Backup  `json:"backup,omitempty"`
	Changes *Changes `json:"changes,omitempty"`
	Saved   *Saved   `json:"saved,omitempty"`
	Outcome *Outcome `json:"outcome,omitempty"`
	Error   string   `json:"error,omitempty"`
	Status  int      `json:"status,omitempty"` // HTTP status that accompanies Error
	// Zxid is the zxid of the restore. It is sent before the data is replaced, so that GET /restore can later report whether that
	// happened.
	Zxid string `json:"restore_zxid,omitempty"`
	// WaitSeconds is the expected maximum remaining duration of PhaseWait.
	WaitSeconds int `json:"wait_seconds,omitempty"`
	// Clients accompanies Zxid. It lists the members' client addresses, at which the outcome can be queried if the connection is lost.
	// This list and the next are pointers, so that reports stay comparable.
	Clients *[]string `json:"clients,omitempty"`
	// Warnings names the members whose disk space and memory could not be checked, and surprising effects on users and quotas.
	Warnings *[]string `json:"warnings,omitempty"`
	// Heartbeats indicates that a report, which may be otherwise empty, follows every few seconds.
	Heartbeats bool `json:"heartbeats,omitempty"`
	// Undecided accompanies Error if the restore may still have taken effect.
	Undecided bool `json:"undecided,omitempty"`
}

// Backup describes the state being restored.
type Backup struct {
	Zxid       string    `json:"zxid"`
	Time       time.Time `json:"time"`
	Nodes      uint64    `json:"nodes"`
	Ephemerals uint64    `json:"ephemerals"` // these are not restored
}

// Saved specifies where the state before the restore was saved.
type Saved struct {
	Server int    `json:"server"` // the server whose disk holds the file; 0 for a standalone server
	File   string `json:"file"`
	Zxid   string `json:"zxid"`
}

// Outcome describes a completed restore.
type Outcome struct {
	Zxid       string  `json:"restore_zxid"` // later transactions have higher zxids
	BackupZxid string  `json:"backup_zxid"`
	Nodes      int     `json:"nodes"`
	Saved      Saved   `json:"saved"`
	Seconds    float64 `json:"seconds"`
	// Already indicates that nothing was done because the ensemble had just been restored from the same file.
	Already bool `json:"already,omitempty"`
}

// problem gives an error an HTTP status, unless it has one. The text of such an error states which data the ensemble now has.
func problem(status int, err error) error {
	if errors.As(err, new(*feature.Error)) {
		return err
	}
	return feature.Fail(status, err)
}

// Add merges a later report into r.
func (r *Report) Add(next *Report) {
	if next.Phase != "" {
		r.Phase = next.Phase
	}
	if next.Backup != nil {
		r.Backup = next.Backup
	}
	if next.Changes != nil {
		r.Changes = next.Changes
	}
	if next.Saved != nil {
		r.Saved = next.Saved
	}
	if next.Outcome != nil {
		r.Outcome, r.Phase = next.Outcome, ""
	}
	if next.Zxid != "" {
		r.Zxid = next.Zxid
	}
	r.Clients, r.Warnings = cmp.Or(next.Clients, r.Clients), cmp.Or(next.Warnings, r.Warnings)
}

// Fail records the error that ended the restore.
func (r *Report) Fail(err error) {
	r.Error = err.Error()
	r.Status = feature.StatusOf(err)
	r.Undecided = errors.As(err, new(undecidedError))
}

// optional returns a pointer to a list, or nil if the list is empty.
func optional(list []string) *[]string {
	if len(list) == 0 {
		return nil
	}
	return &list
}
