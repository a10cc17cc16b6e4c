package persistence

import (
	"errors"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/internal/startup"
)

// ErrRepairable marks an error of a member's store that Store.Repair resolves. See StoreOptions.Repairable.
var ErrRepairable = errors.New("the data can be copied from another member")

// DoubtReason is the most serious reason why a member's files do not pass their checks. Members exchange its values.
type DoubtReason string

// The reasons for a Doubt.
const (
	DoubtPromiseLost    = DoubtReason(startup.PromiseLost)    // an epoch or the record of the log's end is lost, or the identity is missing
	DoubtRecordLost     = DoubtReason(startup.RecordLost)     // another small file is lost
	DoubtLogShort       = DoubtReason(startup.LogShort)       // the history ends before its recorded end
	DoubtLogMissing     = DoubtReason(startup.LogMissing)     // the log's volume is empty: it is new, or an unmounted disk has the log
	DoubtLogElsewhere   = DoubtReason(startup.LogElsewhere)   // the log may exist in another place, but a leader's data may replace it
	DoubtSnapshotsLost  = DoubtReason(startup.SnapshotsLost)  // there is no snapshot
	DoubtHistoryDamaged = DoubtReason(startup.HistoryDamaged) // the snapshots and the log do not load
	DoubtInaccessible   = DoubtReason(startup.Inaccessible)   // permissions or an unmounted volume hide files
)

// HistoryLoads reports whether the member can load its history up to Doubt.Last, so that Store.Salvage can keep it.
func (r DoubtReason) HistoryLoads() bool {
	return r == DoubtPromiseLost || r == DoubtRecordLost || r == DoubtLogShort || r == DoubtLogMissing
}

// HidesFiles reports whether permissions, an unmounted volume or a changed dataLogDir may hide a longer history.
func (r DoubtReason) HidesFiles() bool { return r == DoubtInaccessible || r == DoubtLogElsewhere }

// Doubt is the error of a member whose files do not pass their checks. It matches ErrRepairable, and describes the history that the member
// can read. It is never stored, so it ends with its cause.
type Doubt struct {
	Err               error         // the cause and its remedy
	Reason            DoubtReason   // the most serious one
	Accepted, Current uint32        // the epochs; for a lost one, the lower bound that the history gives
	Last              messages.Zxid // the end of the history that can be read
	Recorded          messages.Zxid // the log is known to have reached at least this zxid
	Closed            bool          // the log was closed at Recorded, so no transaction follows
	Unrecorded        bool          // that record is lost, so the log may have been longer than Last
	// Mark is that of the last recovery from quorum loss in the readable history, or nil.
	Mark *messages.RecoveryMark
}

// NeedsOperator reports whether the server must leave its files unchanged even if there is a leader.
func (d *Doubt) NeedsOperator() bool { return d.Reason == DoubtInaccessible }

// Error returns the text of the cause.
func (d *Doubt) Error() string { return d.Err.Error() }

// Unwrap returns the cause and ErrRepairable.
func (d *Doubt) Unwrap() []error { return []error{d.Err, ErrRepairable} }
