package restore

import (
	"errors"
	"net/http"
	"time"
)

// Phases of a restore, in this order. A dry run ends with the second one.
const (
	PhaseArchive = "looking for that moment in backups and logs" // in place of the next one
	PhaseVerify  = "verifying the backup"
	PhaseCompare = "comparing it with the present data"
	PhaseSave    = "saving the present data"
	PhasePrepare = "preparing the restored data"
	PhaseReplace = "replacing the data"
	PhaseWait    = "waiting until no member can be serving an old session"
)

// Report is one line that the leader says while it works. The last one has an Outcome or an Error, unless it was a dry run.
type Report struct {
	Phase   string   `json:"phase,omitempty"`
	Backup  *Backup  `json:"backup,omitempty"`
	Changes *Changes `json:"changes,omitempty"`
	Saved   *Saved   `json:"saved,omitempty"`
	Outcome *Outcome `json:"outcome,omitempty"`
	Error   string   `json:"error,omitempty"`
	Status  int      `json:"status,omitempty"` // of HTTP, beside Error
	// Zxid is that of the restore, as soon as the data may be replaced: by it GET /restore tells whether they were.
	Zxid string `json:"restore_zxid,omitempty"`
	// WaitSeconds is how much longer PhaseWait is expected to take at most.
	WaitSeconds int `json:"wait_seconds,omitempty"`
}

// Backup is what is restored.
type Backup struct {
	Zxid       string    `json:"zxid"`
	Time       time.Time `json:"time"`
	Nodes      uint64    `json:"nodes"`
	Ephemerals uint64    `json:"ephemerals"` // which are left out
}

// Saved is where the state before the restore is.
type Saved struct {
	Server int    `json:"server"` // on whose disk; 0: a server that runs alone
	File   string `json:"file"`
	Zxid   string `json:"zxid"`
}

// Outcome is a restore that was carried out.
type Outcome struct {
	Zxid       string  `json:"restore_zxid"` // later transactions have higher ones
	BackupZxid string  `json:"backup_zxid"`
	Nodes      int     `json:"nodes"`
	Saved      Saved   `json:"saved"`
	Seconds    float64 `json:"seconds"`
	// Already tells that the ensemble had just been restored from the same file, and that nothing was done.
	Already bool `json:"already,omitempty"`
}

// Error is why a restore wasn't carried out. Its text says in which state the ensemble is.
type Error struct {
	Status int // of HTTP
	Err    error
}

// Error implements error.
func (e *Error) Error() string { return e.Err.Error() }

// Unwrap gives the cause.
func (e *Error) Unwrap() error { return e.Err }

func problem(status int, err error) error {
	if err == nil || errors.As(err, new(*Error)) {
		return err
	}
	return &Error{status, err}
}

// statusOf is the status of HTTP for an error.
func statusOf(err error) int {
	var e *Error
	if errors.As(err, &e) {
		return e.Status
	}
	return http.StatusInternalServerError
}

// Add takes what a later report says.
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
}

// Fail notes why there is no outcome.
func (r *Report) Fail(err error) {
	r.Error, r.Status = err.Error(), statusOf(err)
}
