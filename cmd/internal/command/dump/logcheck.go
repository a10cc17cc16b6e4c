package dump

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"text/tabwriter"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/snapshot"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

// segmentSum is what a check found in one segment.
type segmentSum struct {
	count       int64
	first, last messages.Zxid
	from, to    int64 // times of the first and the last transaction
}

func (s *segmentSum) add(h *messages.TxnHeader) {
	if s.count == 0 {
		s.first, s.from = h.Zxid, h.Time
	}
	s.last, s.to = h.Zxid, h.Time
	s.count++
}

// CheckLog verifies all of a log, each record's checksum, place and contents, and that it fits the newest snapshot if that
// lies beside it. It describes what it found on out, and tells whether the log is whole. The error is for a log that can't
// be read, or a cancelled context. In a backup directory, CheckLog verifies all archived logs.
func CheckLog(ctx context.Context, fsys disk.FS, place Place, style Style, out io.Writer) (whole bool, err error) {
	if logs := place.archivedLogs(fsys); logs != nil {
		return checkArchive(ctx, fsys, path.Dir(place.Dir), logs, style, out)
	}
	dir := path.Clean(place.Dir)
	if logs := path.Dir(dir); place.File == "" && path.Base(logs) == "log" && archivedLogName.MatchString(path.Base(dir)) {
		return checkArchive(ctx, fsys, path.Dir(logs), []string{dir}, style, out)
	}
	if segments, err := place.segments(fsys); err == nil && len(segments) == 0 { // only a server's own log can be empty
		if _, err := fsys.Stat(path.Join(path.Dir(place.Dir), lockName)); place.own == "" || (err != nil && place.databaseID(fsys) == 0) {
			return false, fmt.Errorf("no log segments in %s", place.Dir)
		}
	}
	return checkLog(ctx, fsys, place, style, out)
}

func checkLog(ctx context.Context, fsys disk.FS, place Place, style Style, out io.Writer) (whole bool, err error) {
	had, endErr := recordedEnd(fsys, place) // first, because a running server advances it
	s := scan{fs: fsys, place: place}
	sums := map[string]*segmentSum{}
	var all segmentSum
	err = s.each(ctx, func(t *Txn) error {
		sum := sums[t.File]
		if sum == nil {
			sum = &segmentSum{}
			sums[t.File] = sum
		}
		sum.add(&t.Header)
		all.add(&t.Header)
		return nil
	})
	if err != nil {
		return false, err
	}
	segments := s.segments
	if place.File != "" {
		segments = segments[:1]
	}
	fmt.Fprintf(out, "log in %s\n", place.Dir)
	printSegments(out, fsys, place, segments, sums, style)
	if all.count == 0 {
		fmt.Fprintln(out, "no transactions")
	} else {
		fmt.Fprintf(out, "%s, %s\n", text.Plural(all.count, "transaction"), zxidRange(all.first, all.last))
	}
	if s.found.damage == nil && place.File == "" {
		if s.found.damage, err = checkStart(fsys, place, out); err != nil {
			return false, err
		}
	}
	if !s.found.report(out) {
		return false, tellNeedless(ctx, fsys, place, out)
	}
	if endErr != nil {
		return false, endErr
	}
	if had > all.last {
		fmt.Fprintf(out, "MISSING: the server had all transactions up to zxid %v (%s); the end of the log was moved or lost\n",
			had, zxidParts(had))
		return false, nil
	}
	_, err = fmt.Fprintln(out, "intact")
	return true, err
}

// recordedEnd returns a zxid that the log has reached, or 0 if there is no record or the newest snapshot covers it.
func recordedEnd(fsys disk.FS, place Place) (messages.Zxid, error) {
	if place.data == "" || place.File != "" {
		return 0, nil
	}
	had, err := persistence.ReadLogEnd(fsys, path.Dir(place.data))
	if snapshot, _ := newestSnapshot(fsys, place); err != nil || had <= snapshot {
		return 0, err
	}
	return had, nil
}

func printSegments(out io.Writer, fsys disk.FS, place Place, segments []txnlog.Segment, sums map[string]*segmentSum, style Style) {
	if len(segments) == 0 {
		return
	}
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "  segment\ton disk\ttransactions\tfirst\tlast\tfrom\tto")
	for _, seg := range segments {
		bytes := "gone"
		if info, err := fsys.Stat(cmp.Or(place.File, seg.Path)); err == nil { // a copy is listed under its original name
			bytes = text.FormatSize(info.Size)
		} else if errors.Is(err, disk.ErrDamaged) {
			bytes = "-"
		}
		sum := sums[seg.Path]
		if sum == nil || sum.count == 0 {
			fmt.Fprintf(w, "  %s\t%s\t0\t-\t-\t-\t-\n", path.Base(seg.Path), bytes)
			continue
		}
		fmt.Fprintf(w, "  %s\t%s\t%d\t%v\t%v\t%s\t%s\n", path.Base(seg.Path), bytes, sum.count, sum.first, sum.last,
			style.time(sum.from), style.time(sum.to))
	}
	_ = w.Flush()
}

// checkStart does what a start does first: it looks for the records that follow the newest snapshot.
func checkStart(fsys disk.FS, place Place, out io.Writer) (*disk.DamageError, error) {
	zxid, name := newestSnapshot(fsys, place)
	if name == "" {
		return nil, nil
	}
	fmt.Fprintf(out, "newest snapshot %s, zxid %v (%s)\n", path.Base(name), zxid, zxidParts(zxid))
	r, err := txnlog.OpenReader(txnlog.ReaderOptions{
		FS: fsys, Dir: place.Dir, DatabaseID: place.databaseID(fsys), After: uint64(zxid),
	})
	if damage, ok := errors.AsType[*disk.DamageError](err); ok {
		return damage, nil
	}
	if err != nil {
		return nil, err
	}
	return nil, r.Close()
}

// tellNeedless says so when the damage lies in a part that no start reads any more: cutting there would give up
// transactions that are not in danger.
func tellNeedless(ctx context.Context, fsys disk.FS, place Place, out io.Writer) error {
	zxid, name := newestSnapshot(fsys, place)
	if name == "" || place.File != "" {
		return nil
	}
	last, ok, err := readFrom(ctx, fsys, place, zxid)
	if err != nil || !ok {
		return err
	}
	_, err = fmt.Fprintf(out, "DO NOT CUT the log while %s is intact (see troupe snapshot check). The server starts from that\n"+
		"snapshot, and the log after it is intact up to zxid %v (%s). Cutting at the earlier damage would lose those transactions.\n",
		path.Base(name), last, zxidParts(last))
	return err
}

// readFrom reads what a start from a snapshot reads, and tells whether it is whole and with which transaction it ends.
func readFrom(ctx context.Context, fsys disk.FS, place Place, zxid messages.Zxid) (last messages.Zxid, ok bool, err error) {
	r, err := txnlog.OpenReader(txnlog.ReaderOptions{
		FS: fsys, Dir: place.Dir, DatabaseID: place.databaseID(fsys), After: uint64(zxid),
	})
	if err == nil {
		defer r.Close()
	}
	for n := 0; err == nil; n++ {
		if n%1024 == 0 && ctx.Err() != nil {
			return 0, false, ctx.Err()
		}
		var rec txnlog.Record
		if rec, err = r.Next(); err == nil {
			_, err = decode(&rec)
		}
	}
	switch {
	case errors.Is(err, io.EOF):
		return messages.Zxid(max(r.LastZxid(), uint64(zxid))), true, nil
	case errors.Is(err, disk.ErrDamaged):
		return 0, false, nil
	}
	return 0, false, err
}

// newestSnapshot finds the newest snapshot of the same server that has a good header, "" if there is none or with a
// dataLogDir nobody has told where to look.
func newestSnapshot(fsys disk.FS, place Place) (messages.Zxid, string) {
	if place.data == "" {
		return 0, ""
	}
	files, err := snapshot.List(fsys, path.Join(place.data, snapshotKind.folder))
	if err != nil {
		return 0, ""
	}
	for _, f := range files {
		r, err := snapshot.Open(fsys, f.Path, place.databaseID(fsys))
		if err == nil {
			_ = r.Close()
			return messages.Zxid(f.Zxid), f.Path
		}
	}
	return 0, ""
}
