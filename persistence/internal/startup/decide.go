package startup

// Condition is the result of reading files. Of several results, the highest counts.
type Condition int

// The conditions.
const (
	Intact Condition = iota
	Missing
	Damaged
	Unreadable // the disk has returned an error
	Denied     // by permissions or a read-only mount
	Exhausted  // the process cannot open more files
)

// Facts is the result of an inspection. A file that has not been read counts as intact.
type Facts struct {
	Member        bool // the server is configured as a member of an ensemble
	TrustEmpty    bool // snapshot.trust.empty
	DistrustEmpty bool // a new directory does not vote
	Permit        bool // the file "initialize" exists

	Used         bool // the directory has had a snapshot
	Snapshots    bool // it has one now
	Segments     bool // it has a log segment
	Transactions bool // it has a segment, or a snapshot after zxid 0
	Imports      bool // ZooKeeper's data is about to be imported
	Unsynced     bool // the marker exists that withholds the vote until the next synchronization
	WasMember    bool // the identity, the origin or an epoch file shows that a member has used the directory
	Admitted     bool // an ensemble has admitted its id
	Renewed      bool // it has replaced its first id
	Replicated   bool // the origin is an ensemble, or cannot be read
	Standalone   bool // the history may end with transactions that were committed standalone

	Identity   Condition
	Epochs     Condition
	Membership Condition
	Records    Condition // the origin and the recovery order
	LogEnd     Condition
	History    Condition // the snapshots and the log

	LogShort  bool // the log's directory is missing, or the history ends before the recorded end
	NoLogDir  bool // the log's directory is missing
	LiveCopy  bool // a short log may have been copied from a running server before the record of its end
	Unmounted bool // the log's volume appears not to be mounted
	OnVolume  bool // a parent of dataLogDir is a mounted volume of its own, so Unmounted may be wrong
	OtherLog  bool // dataLogDir has changed, or contains the log of another server
}

// Verdict is what the server does.
type Verdict string

// The verdicts.
const (
	Start   Verdict = "start"   // load the data and vote, if the directory is admitted
	Abstain Verdict = "abstain" // do not vote while the reason holds, and repair nothing
	Repair  Verdict = "repair"  // abstain until the doubt ends, or until other members or an operator make a repair safe
	Refuse  Verdict = "refuse"  // exit
)

// Reason explains every verdict but Start. Members exchange these values, so they must not change.
type Reason string

// The reasons. With the first two, the server loads its data and follows a leader. persistence.DoubtReason describes the others.
const (
	None           Reason = ""
	Unsynced       Reason = "not synchronized yet"
	PromiseLost    Reason = "a promise may be lost"
	RecordLost     Reason = "a small file is lost"
	LogShort       Reason = "the log has lost its end"
	LogMissing     Reason = "the log is missing"
	LogElsewhere   Reason = "the log may be elsewhere"
	SnapshotsLost  Reason = "the snapshots are lost"
	HistoryDamaged Reason = "the history does not load"
	Inaccessible   Reason = "the files are inaccessible"
)

// Relevant returns the facts without the problems that do not matter to this server. A missing file matters if other files prove that it
// has existed: every release that writes an origin has written an identity before, and every release that admits a directory records its
// epochs and the end of its log.
func (f Facts) Relevant() Facts {
	if f.irreplaceable() {
		f.Membership = Intact // the peer refuses to start if it needs the file
	}
	if !f.Member {
		f.Epochs, f.Records = Intact, Intact // a standalone server reads them only if it needs them
	}
	if !f.Member && f.LiveCopy {
		f.LogShort = false // without a vote, the shorter history cannot displace a longer one
	}
	if f.Identity == Missing && (!f.Member || !f.Replicated) {
		f.Identity = Intact
	}
	hasVoted := f.Member && f.Transactions && (f.Admitted || f.Identity != Intact)
	if f.Epochs == Missing && !hasVoted {
		f.Epochs = Intact
	}
	if f.LogEnd == Missing && (!hasVoted || f.Unsynced) { // the vote is withdrawn before the record is given up
		f.LogEnd = Intact
	}
	if f.LogEnd == Damaged && (!f.Member || !f.hasRoster()) {
		f.LogEnd = Intact // a new id would protect nothing
	}
	return f
}

func (f Facts) onlyCopy() bool {
	return !f.Member || f.Standalone || (f.Transactions && !f.WasMember && !f.Unsynced)
}

func (f Facts) irreplaceable() bool { return f.onlyCopy() || f.OtherLog }

// Decide returns the verdict on a directory.
func Decide(f Facts) (Verdict, Reason) {
	f = f.Relevant()
	reason := f.doubt()
	switch {
	case reason == None && f.unsynced():
		return Abstain, Unsynced
	case reason == None:
		return Start, None
	case reason == PromiseLost:
		return Repair, reason
	case f.givesUpLog() && !f.onlyCopy():
		return Repair, LogElsewhere
	case f.irreplaceable(), f.worst() == Exhausted:
		return Refuse, reason
	case reason == Inaccessible:
		return Abstain, reason
	}
	return Repair, reason
}

// givesUpLog reports whether a leader's data may replace a log that perhaps still exists in another place. Operators replace a log's disk
// in this way, and choose it with db.autocreate=false.
func (f Facts) givesUpLog() bool {
	elsewhere := f.OtherLog || (f.Unmounted && f.OnVolume)
	return f.DistrustEmpty && f.LogShort && elsewhere && f.History == Intact && f.worst() < Denied
}

func (f Facts) hasRoster() bool { return f.Admitted || f.Renewed || f.Identity != Intact }

func (f Facts) worst() Condition {
	return max(f.Identity, f.Epochs, f.Membership, f.Records, f.LogEnd, f.History)
}

// doubt returns the gravest reason why the files do not pass their checks.
func (f Facts) doubt() Reason {
	switch {
	case f.Unmounted, f.worst() >= Denied:
		return Inaccessible
	case f.SnapshotsLost():
		return SnapshotsLost
	case f.History != Intact:
		return HistoryDamaged
	case f.NoLogDir:
		return LogMissing
	case f.LogShort:
		return LogShort
	case f.worst() == Intact:
		return None
	}
	// Without a roster, a new id would not keep the server from voting against a promise that it has forgotten.
	if f.Identity <= Missing && max(f.Membership, f.Records) == Intact && max(f.Epochs, f.LogEnd) <= Damaged && f.hasRoster() {
		return PromiseLost
	}
	return RecordLost
}

// SnapshotsLost reports whether the directory should have a snapshot and has none. A repair leaves it empty and unsynchronized.
func (f Facts) SnapshotsLost() bool {
	if f.Snapshots || f.Imports || f.TrustEmpty {
		return false
	}
	return f.Segments || (f.Used && (!f.Unsynced || !f.unsynced()))
}

// unsynced reports whether the directory must synchronize with a leader before it votes.
func (f Facts) unsynced() bool {
	switch {
	case f.Permit:
		return false
	case f.Transactions, f.Imports:
		return f.Unsynced
	case f.Unsynced:
		return f.DistrustEmpty || f.Renewed
	}
	return f.DistrustEmpty && !f.Snapshots
}
