package lineage

import (
	"cmp"
	"slices"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// Zxids only increase along a line of ancestry, and within an epoch a zxid identifies one transaction. History can therefore branch
// only at a disaster recovery. The fork is the zxid from which the ensemble was recovered. The lost members may have committed,
// archived and backed up transactions between the fork and the epoch that the recovery started. The present tree records the last
// recovery. Going backward, the recovery before any given one is the newest recovery that precedes its fork.
//
// Timelines come from labels and backup headers where these exist. Otherwise they are derived from snapshots and logs, because earlier
// releases did not record timelines when they recovered or restored.

func isRestore(zxid messages.Zxid) bool { return persistence.IsRestore(zxid) }

func isRecovery(t backup.Timeline) bool { return t.Start != 0 && !isRestore(t.Start) }

func recoveryTimeline(m *messages.RecoveryMark) backup.Timeline {
	return backup.Timeline{Start: messages.MakeZxid(m.Epoch, 1), Fork: m.LastZxid, TimeMs: m.TimeMs}
}

func byStart(a, b backup.Timeline) int { return cmp.Compare(a.Start, b.Start) }

// findTimelines sets Timelines, floor and the limits of the archived logs.
func (h *History) findTimelines() error {
	// Each list is one server's view of its own ancestry. An earlier list takes precedence.
	recorded := [][]backup.Timeline{h.o.FromLeader, h.saved.Timelines}
	for _, l := range h.Archived {
		recorded = append(recorded, l.label.Timelines)
	}
	for _, b := range h.Backups {
		if !b.Info.Incomplete && b.Info.Timeline.Start != 0 {
			recorded = append(recorded, []backup.Timeline{b.Info.Timeline})
		}
	}
	unexplained, err := h.findRecoveries(slices.Concat(recorded...))
	if err != nil {
		return err
	}
	for _, l := range h.Archived {
		l.limit = h.sharedUpto(l.label.Timelines)
	}
	h.findRestores(recorded)
	for i := 1; i < len(h.Timelines); i++ {
		t, before := &h.Timelines[i], h.Timelines[i-1].Start
		t.Parent = max(t.Parent, before)
		if t.Fork != 0 { // two restores with no transaction between them follow the same record
			t.Fork = max(t.Fork, before)
		}
	}
	if unexplained == 0 {
		return nil
	}
	// Only a recovery or a restore raises the epoch by RecoveryGap. If it was a recovery and its fork is unknown, any older file may be on
	// an abandoned branch.
	floor := messages.MakeZxid(unexplained.Epoch()-messages.RecoveryGap+1, 0)
	if !slices.ContainsFunc(h.Timelines, func(t backup.Timeline) bool {
		return t.Start <= unexplained && (t.Start >= floor || t.Start.Epoch() == 0)
	}) {
		h.floor = floor
	}
	return nil
}

// findRecoveries adds the recoveries to Timelines. It returns the newest fork whose epoch is at least RecoveryGap higher than the epoch
// of the preceding known recovery, or 0 if there is no such fork.
func (h *History) findRecoveries(recorded []backup.Timeline) (unexplained messages.Zxid, err error) {
	at := min(h.o.Upto, h.newestKnown(recorded))
	if h.o.Tree != nil {
		var mark *messages.RecoveryMark
		h.o.Tree.Read(func(t *tree.Tree) { mark, err = persistence.RecoveryMarkOf(t) })
		if mark == nil || err != nil {
			return 0, err
		}
		last := recoveryTimeline(mark)
		if i := slices.IndexFunc(recorded, func(t backup.Timeline) bool { return t.Start == last.Start }); i >= 0 {
			last.Parent = recorded[i].Parent
		}
		h.Timelines, at = []backup.Timeline{last}, last.Fork
	}
	for at.Epoch() >= messages.RecoveryGap {
		far := func(t backup.Timeline) bool { return at.Epoch()-t.Start.Epoch() >= messages.RecoveryGap }
		t := lastRecovery(h.saved.Timelines, at)
		if far(t) {
			t = lastRecovery(slices.Concat(recorded, h.loggedRecoveries(at)), at)
		}
		if far(t) && len(h.Timelines) > 0 {
			unexplained = max(unexplained, at)
		}
		if t.Start == 0 {
			break
		}
		h.Timelines, at = append(h.Timelines, t), min(t.Fork, t.Start-1)
	}
	slices.Reverse(h.Timelines)
	return unexplained, nil
}

// newestKnown returns a zxid in the newest timeline that appears in the files.
func (h *History) newestKnown(recorded []backup.Timeline) (newest messages.Zxid) {
	if h.o.Upto != Unlimited {
		return h.o.Upto
	}
	for _, t := range recorded {
		newest = max(newest, t.Start)
	}
	for _, b := range h.Backups {
		newest = max(newest, b.Info.Zxid)
	}
	for _, b := range h.Bases {
		newest = max(newest, b.Zxid)
	}
	return newest
}

// lastRecovery returns the newest recovery up to a zxid, or the zero value.
func lastRecovery(list []backup.Timeline, upto messages.Zxid) (last backup.Timeline) {
	for _, t := range list {
		if isRecovery(t) && t.Start <= upto && t.Start > last.Start {
			last = t
		}
	}
	return last
}

// loggedRecoveries returns the recoveries up to a zxid that are in the logs. Only segments in which the epoch jumps are read.
func (h *History) loggedRecoveries(upto messages.Zxid) (found []backup.Timeline) {
	for _, l := range h.logs() {
		for i, s := range l.Segments {
			end := upto
			if i+1 < len(l.Segments) {
				end = min(end, l.Last(i))
			}
			if end > s.prev && end.Epoch()-s.prev.Epoch() >= messages.RecoveryGap/2 {
				found = append(found, l.recoveries(s.prev, messages.MakeZxid(end.Epoch(), 2))...)
			}
		}
	}
	return found
}

// recoveries reads the recovery marks in the zxid range (after, upto]. A recovery writes its mark as the second transaction of its
// epoch.
func (l *Log) recoveries(after, upto messages.Zxid) (found []backup.Timeline) {
	r, err := l.open(after)
	if err != nil {
		return nil
	}
	defer r.Close()
	for {
		rec, err := r.Next()
		zxid := messages.Zxid(rec.Zxid)
		if err != nil || zxid > upto {
			return found
		}
		if zxid.Counter() != 2 {
			continue
		}
		if mark := markIn(rec.Body); mark != nil && mark.Epoch == zxid.Epoch() {
			found = append(found, recoveryTimeline(mark))
		}
	}
}

// markIn returns the recovery mark that a transaction writes, or nil.
func markIn(txn []byte) *messages.RecoveryMark {
	_, body, err := messages.ViewTxn(txn)
	if err != nil || messages.TxnPath(body) != messages.RecoveryPath {
		return nil
	}
	var data []byte
	switch b := body.(type) {
	case *messages.CreateTxn:
		data = b.Data
	case *messages.SetDataTxn:
		data = b.Data
	}
	mark, _ := messages.ParseRecoveryMark(data) // nil if it is invalid
	return mark
}

// sharedUpto returns the last zxid that is an ancestor of both this server's state and a file with the given timelines, judging by the
// timelines alone.
func (h *History) sharedUpto(timelines []backup.Timeline) messages.Zxid {
	for _, t := range timelines {
		ours := lastRecovery(h.Timelines, t.Start).Start
		if isRecovery(t) && ours != t.Start || isRestore(t.Start) && t.Parent < ours {
			return t.Fork
		}
	}
	return Unlimited
}

// findRestores adds the restores to Timelines, which must already contain the recoveries.
func (h *History) findRestores(recorded [][]backup.Timeline) {
	restores := map[messages.Zxid]backup.Timeline{}
	add := func(t backup.Timeline) {
		if isRestore(t.Start) && h.Contains(t.Start) {
			known := restores[t.Start]
			restores[t.Start] = backup.Timeline{
				Start: t.Start, Parent: cmp.Or(known.Parent, t.Parent), Fork: cmp.Or(known.Fork, t.Fork), TimeMs: cmp.Or(known.TimeMs, t.TimeMs),
			}
		}
	}
	for _, list := range recorded {
		shared := h.sharedUpto(list)
		for _, t := range list {
			if t.Start <= shared {
				add(t)
			}
		}
	}
	for _, b := range h.Bases {
		add(backup.Timeline{Start: b.Zxid, TimeMs: b.Time.UnixMilli()})
	}
	for _, l := range h.logs() {
		for _, s := range l.Segments {
			if s.prev != s.chain && s.prev <= l.limit {
				add(backup.Timeline{Start: s.prev})
			}
		}
	}
	for _, t := range restores {
		if t.Fork == 0 {
			t.Fork = h.loggedBefore(t.Start)
		}
		h.Timelines = append(h.Timelines, t)
	}
	slices.SortFunc(h.Timelines, byStart)
}

// loggedBefore returns the last record before a restore, or 0 if no log shows it. The result is exact on the server that carried out
// the restore, which is why members prefer their leader's timelines.
func (h *History) loggedBefore(restore messages.Zxid) (last messages.Zxid) {
	for _, l := range h.logs() {
		var before messages.Zxid
		if i := slices.IndexFunc(l.Segments, func(s *Segment) bool { return s.prev >= restore }); i >= 0 {
			before = l.Segments[i].chain
		} else if l == h.Own && len(l.Segments) > 0 {
			before = l.Last(len(l.Segments) - 1)
		}
		if before < restore && before <= l.limit && h.Contains(before) {
			last = max(last, before)
		}
	}
	return last
}
