package persistence

import (
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/internal/quarantine"
	"github.com/troupekeeper/troupe/persistence/snapshot"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

// OtherHistory explains why two members of an ensemble have different histories, and how the operator can resolve the conflict.
const OtherHistory = "a majority of the members was once started without its data. No data has been changed. Stop all members and decide " +
	"which data to keep. On the members with the other data, move the troupe directory out of dataDir and dataLogDir. Then start a member " +
	"with the data to keep, followed by the others"

// nextLogged returns the zxid of the first logged transaction after the given zxid, or 0 if there is none.
func (s *Store) nextLogged(after messages.Zxid) (messages.Zxid, error) {
	reader, err := s.ReadLog(after)
	if err == nil {
		defer reader.Close()
		var rec txnlog.Record
		if rec, err = reader.Next(); err == nil {
			return messages.Zxid(rec.Zxid), nil
		}
	}
	if errors.Is(err, io.EOF) || errors.Is(err, disk.ErrDamaged) {
		err = nil // the truncation that follows reports any damage
	}
	return 0, err
}

// Truncate durably removes all transactions after a zxid and recovers the remaining state. The tree and the log of r must not be used
// afterward. If the log has no transaction with that zxid, the result ends before it.
func (s *Store) Truncate(r *Recovered, after messages.Zxid, clock func() int64) (*Recovered, error) {
	if without, err := s.dir.shouldDiscardImport(r, after); err != nil || without {
		if err == nil {
			r, err = s.importer.discard(r)
		}
		return r, err
	}
	restored, tentative, err := s.dir.tentativeRestore(r)
	if tentative && restored.Zxid > uint64(after) {
		if r, err = s.undoRestore(r, restored, clock); err != nil || r.Tree.LastZxid() <= after {
			return r, err
		}
	}
	if err == nil {
		err = s.refuseTruncation(r.Log, after)
	}
	if err == nil {
		err = s.saveAside(r)
	}
	if err == nil {
		err = s.truncateLog(r.Log, after)
	}
	if err := errors.Join(err, r.Log.Close()); err != nil {
		return nil, err
	}
	return s.Recover(clock, nil)
}

// TruncateLog removes the transactions after a zxid from a log that stays open. The tree must not contain them.
func (s *Store) TruncateLog(log *txnlog.Log, after messages.Zxid) error {
	err := s.refuseTruncation(log, after)
	if err == nil {
		err = s.truncateLog(log, after)
	}
	return err
}

// refuseTruncation returns an error if the truncation would remove transactions that this server knows to be committed.
func (s *Store) refuseTruncation(log *txnlog.Log, after messages.Zxid) error {
	files, err := snapshot.List(s.o.FS, s.dir.SnapshotDir)
	if err != nil {
		return err
	}
	if len(files) > 0 && files[0].Zxid > uint64(after) {
		return fmt.Errorf("the leader requested truncation after %v, but snapshot %s is newer and contains only committed transactions: %s",
			after, files[0].Path, OtherHistory)
	}
	first, err := s.nextLogged(after)
	if last := messages.Zxid(log.LastZxid()); err == nil && first != 0 && first.Epoch() < last.Epoch() {
		err = fmt.Errorf("the leader requested truncation after %v, but %v was committed before epoch %d started: %s",
			after, first, last.Epoch(), OtherHistory)
	}
	return err
}

// ApplyHistory appends transactions from the leader to the log and applies them to the tree. They must directly follow the tree's last
// transaction. Call Log.Sync to make them durable.
func (r *Recovered) ApplyHistory(items []messages.Proposal) error {
	var result tree.Result
	for i := range items {
		p := &items[i]
		if err := r.Log.Append(uint64(p.Header.Zxid), p.Encoded); err != nil {
			return err
		}
		if err := r.Tree.Apply(&p.Header, p.Body, &result); err != nil {
			return fmt.Errorf("apply the leader's transaction %v: %w", p.Header.Zxid, err)
		}
		r.Operations += int64(max(len(result.Changes), 1))
	}
	return nil
}

// quarantineLog moves aside the segments that may have records after a zxid. It starts with the newest, so a crash leaves no gap.
func (d *DataDir) quarantineLog(infix string, after uint64) (pattern string, err error) {
	segments, err := txnlog.ListSegments(d.fs, d.LogDir)
	if err != nil {
		return "", err
	}
	var files []string
	for _, seg := range slices.Backward(segments) {
		files = append(files, seg.Path)
		if seg.First <= after+1 {
			break
		}
	}
	return d.quarantine.Move(infix, files...)
}

// truncateLog removes the records after a zxid and keeps a copy of them. They are normally uncommitted, but if other members have lost
// data, they may be the last copy of acknowledged writes. A failure to keep them does not prevent the truncation.
func (s *Store) truncateLog(log *txnlog.Log, after messages.Zxid) error {
	last := messages.Zxid(log.LastZxid())
	note := Repair{
		Problem: fmt.Sprintf("the leader's history lacks the transactions after %v up to %v in %s", after, last, s.dir.LogDir),
		Action:  "removed them from the log", Routine: true,
	}
	if last > after {
		prefix, err := s.dir.quarantine.NextPrefix()
		if err == nil {
			note.Kept, err = log.SaveAfter(uint64(after), prefix+quarantine.Truncated)
		}
		if err != nil {
			note.Action += fmt.Sprintf(" without keeping a copy (%v)", err)
		}
	}
	_, err := log.TruncateAfter(uint64(after))
	if err == nil && last > after {
		s.repairs.note(note)
	}
	return err
}

// resetLog makes the log start after the leader's durable snapshot at a zxid. previous is the zxid of this server's own newest snapshot.
// If the log ends in an earlier epoch, the leader's history may lack some of its records, so the segments after previous are kept.
func (s *Store) resetLog(log *txnlog.Log, previous, zxid messages.Zxid) error {
	last := messages.Zxid(log.LastZxid())
	if last <= previous || last.Epoch() == zxid.Epoch() {
		return log.Reset(uint64(zxid))
	}
	if err := log.Roll(); err != nil {
		return err
	}
	if err := s.logEnd.TrySet(txnlog.End{}); err != nil && !errors.Is(err, txnlog.ErrEndNotRecorded) {
		return err
	}
	kept, _ := s.dir.quarantineLog(quarantine.Truncated, uint64(previous)) // a rename may fail on a full disk; Reset removes what remains
	if err := log.Reset(uint64(zxid)); err != nil {
		return err
	}
	if kept != "" {
		s.repairs.note(Repair{
			Problem: fmt.Sprintf("the log in %s ended at %v, in an earlier epoch than the leader's snapshot", s.dir.LogDir, last),
			Action:  "replaced it with that snapshot", Kept: kept, Routine: true,
		})
		s.TrimKept(false)
	}
	return nil
}
