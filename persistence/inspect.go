package persistence

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/internal/logend"
	"github.com/troupekeeper/troupe/persistence/internal/smallfile"
	"github.com/troupekeeper/troupe/persistence/internal/startup"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

// A start has three steps. An inspection reads the files and changes nothing, startup.Decide judges its facts, and DataDir.validate,
// Store.Recover or a repair applies the verdict. The history may take minutes to read, so the other files are judged first.

// inspection holds the facts about a data directory, and the errors that describe them to an operator.
type inspection struct {
	startup.Facts
	dir *DataDir

	problems           []problem // of the small files
	historyErr, logErr error

	identity          Identity
	accepted, current uint32
	end               logend.End
	last              messages.Zxid // the end of the readable history
	mark              *messages.RecoveryMark
}

type problem struct {
	name string
	err  error
}

func conditionOf(err error) startup.Condition {
	switch {
	case err == nil:
		return startup.Intact
	case errors.Is(err, disk.ErrFiles):
		return startup.Exhausted
	case disk.Denied(err):
		return startup.Denied
	case errors.Is(err, disk.ErrDamaged):
		return startup.Damaged
	case errors.Is(err, fs.ErrNotExist):
		return startup.Missing
	}
	return startup.Unreadable
}

// inspect reads the small files and the names of all others. Any goroutine may call it.
func (d *DataDir) inspect() *inspection {
	in := &inspection{dir: d}
	note := func(condition *startup.Condition, name string, err error) {
		if err != nil {
			*condition = max(*condition, conditionOf(err))
			in.problems = append(in.problems, problem{name, err})
		}
	}
	epoch := func(name string) uint32 {
		epoch, found, err := ReadEpoch(d.fs, d.EpochDir, name)
		in.WasMember = in.WasMember || found || err != nil
		note(&in.Epochs, name, d.orMissing(name, found, err))
		return epoch
	}
	id, found, err := d.readIdentity()
	note(&in.Identity, IdentityFile, d.orMissing(IdentityFile, found, err))
	in.identity = id
	in.Admitted = d.owns(id) && id.AdmittedAs != 0
	in.Renewed = d.owns(id) && id.Renewal != 0
	in.end, err = logend.Inspect(d.small)
	note(&in.LogEnd, smallfile.LogEnd, d.orMissing(smallfile.LogEnd, in.end.Dir != "" || d.small.Has(logend.Withdrawn), err))
	kind, _, err := d.readOrigin()
	note(&in.Records, smallfile.Origin, err)
	in.Standalone = kind == standaloneOrigin || (err != nil && id.Indispensable)
	in.Replicated = kind == ensembleOrigin || err != nil
	in.WasMember = id.Member || kind == ensembleOrigin
	_, err = d.readOrder()
	note(&in.Records, RecoveryFile, err)
	_, _, err = d.readMembership()
	note(&in.Membership, MembershipFile, err)
	in.accepted = epoch(AcceptedEpochFile)
	in.current = epoch(CurrentEpochFile)

	snapshots, segments, err := d.list()
	if !errors.Is(err, fs.ErrNotExist) {
		in.noteHistory(err)
	}
	in.Snapshots, in.Segments = len(snapshots) > 0, len(segments) > 0
	in.Transactions = in.Segments || (in.Snapshots && snapshots[0].Zxid != 0)
	in.Unmounted, in.logErr = d.checkLogDir()
	in.NoLogDir = in.logErr != nil
	in.LogShort = in.NoLogDir
	in.OnVolume = in.Unmounted && slices.ContainsFunc(ownParents(d.o.LogDir, d.o.DataDir), d.mountPoint)
	in.Unsynced = d.small.Has(unsyncedName)
	in.Member, in.TrustEmpty, in.DistrustEmpty = d.o.repairable, d.o.TrustEmpty, d.o.DistrustEmpty
	return in
}

// orMissing adds an error to the result of reading a small file that does not exist. startup.Decide judges whether it should exist.
func (d *DataDir) orMissing(name string, found bool, err error) error {
	if found || err != nil {
		return err
	}
	return fmt.Errorf("%s: %w", d.small.Path(name), fs.ErrNotExist)
}

func (in *inspection) noteHistory(err error) {
	in.History = max(in.History, conditionOf(err))
	in.historyErr = cmp.Or(in.historyErr, err)
}

// compare adds the result of DataDir.load.
func (in *inspection) compare(r *Recovered, err error) {
	if r != nil {
		in.last = r.Tree.LastZxid()
		in.mark, _ = RecoveryMarkOf(r.Tree) // the quorum peer logs an unreadable mark
	} else { // no snapshot loads, but the log may be the only copy of its transactions
		last, _ := txnlog.LastZxid(in.dir.fs, in.dir.LogDir, in.dir.DatabaseID)
		in.last = messages.Zxid(last)
	}
	if r != nil && in.LogShort && errors.Is(err, fs.ErrNotExist) {
		return // there is no log, so the snapshot is the whole history
	}
	if err == nil {
		err = in.dir.compareLog(in.end, in.last)
	}
	if errors.Is(err, ErrLogMissing) {
		in.LogShort, in.logErr = true, err
		in.OtherLog = in.dir.otherLog(in.end) != ""
		return
	}
	in.noteHistory(err)
}

// epochs returns both epochs, or for a lost one the lower bound that the history gives.
func (in *inspection) epochs() (accepted, current uint32) {
	current = cmp.Or(in.current, in.last.Epoch())
	return max(in.accepted, current, in.last.Epoch()), current
}

// doubt returns nil if the server may use its data, a *Doubt if it waits, and another error if it refuses to start.
func (in *inspection) doubt() error {
	verdict, reason := startup.Decide(in.Facts)
	if verdict != startup.Start && in.dir.hasOtherLog() { // this reads every segment's header, which a failover must not wait for
		in.OtherLog = true
		verdict, reason = startup.Decide(in.Facts)
	}
	if reason == startup.None || reason == startup.Unsynced {
		return nil
	}
	if verdict == startup.Refuse {
		return in.cause(reason)
	}
	doubt := Doubt{Err: in.cause(reason), Last: in.last, Recorded: messages.Zxid(in.end.Last), Closed: in.end.Closed, Mark: in.mark}
	doubt.Unrecorded = in.Relevant().LogEnd != startup.Intact
	doubt.Accepted, doubt.Current = in.epochs()
	doubt.Reason = DoubtReason(reason)
	return &doubt
}

// copyRemedy is the remedy for a member that has lost data. Only a leader proves that the member's remaining data is not the best copy.
const copyRemedy = "wait until the other members have a leader, then move the troupe directory out of dataDir and dataLogDir, " +
	"so that the server copies all data from the leader"

// cause returns the error that describes a reason best.
func (in *inspection) cause(reason startup.Reason) error {
	d := in.dir
	switch {
	case reason == startup.SnapshotsLost && in.Segments:
		return fmt.Errorf("%s: %w, but there is a transaction log in %s; mount the disk of dataDir, restore the snapshots, or set "+
			"snapshot.trust.empty=true to start from the log alone. If they are permanently lost: in an ensemble, %s",
			d.SnapshotDir, ErrSnapshotMissing, d.LogDir, copyRemedy)
	case reason == startup.SnapshotsLost:
		return fmt.Errorf("%s: %w, and so is the transaction log, but this directory has been used before; restore the files. If they are "+
			"permanently lost: in an ensemble, %s; on a standalone server, remove %s to start with an empty tree",
			d.SnapshotDir, ErrSnapshotMissing, copyRemedy, d.format)
	case reason == startup.LogShort, reason == startup.LogMissing, reason == startup.LogElsewhere, in.Unmounted:
		return in.logErr
	}
	gravest := in.historyErr
	for _, p := range in.problems {
		if reason != startup.HistoryDamaged && conditionOf(p.err) > conditionOf(gravest) {
			gravest = p.err
		}
	}
	return gravest
}
