package archive

import (
	"context"
	"path"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/backup/lineage"
	"github.com/troupekeeper/troupe/persistence/disk"
)

// Gaps returns an error for each range of transactions that is missing within the archived log of any ensemble in a backup directory. Like
// Catalog, it does not verify every record.
func Gaps(ctx context.Context, fsys disk.FS, dir string) (gaps []error, err error) {
	files, _, err := List(fsys, dir)
	if err != nil {
		return nil, err
	}
	var ensembles []messages.EnsembleID
	for _, f := range files {
		if id := f.Info.Ensemble; id != 0 && !slices.Contains(ensembles, id) {
			ensembles = append(ensembles, id)
		}
	}
	if len(ensembles) == 0 {
		ensembles = append(ensembles, 0)
	}
	for _, id := range ensembles {
		found, err := Place{FS: fsys, Backups: dir, Ensemble: id}.mounted().gaps(ctx)
		if err != nil {
			return nil, err
		}
		gaps = append(gaps, found...)
	}
	return gaps, nil
}

func (p Place) gaps(ctx context.Context) (gaps []error, err error) {
	line, err := p.open(nil)
	if err != nil {
		return nil, err
	}
	for _, locked := range line.LockedBackups() {
		if locked.Info.Ensemble != 0 { // the log must be complete from the oldest scheduled backup on
			return nil, locked.Err
		}
	}
	w := &walker{place: p, line: line, log: line.Cursor()}
	defer w.log.Close()
	var oldest, newest messages.Zxid
	retained := false // the log after oldest should be complete
	if n := len(line.Bases); n > 0 {
		// The log is retained only from the oldest scheduled backup on.
		scheduled := slices.IndexFunc(line.Bases, func(b lineage.Base) bool { return strings.HasPrefix(path.Base(b.Path), "scheduled-") })
		oldest, newest = line.Bases[max(scheduled, 0)].Zxid, line.Bases[n-1].Zxid
		names, _ := p.FS.ReadDir(p.Backups) // open has just listed it
		shortened := slices.ContainsFunc(names, func(name string) bool { return strings.HasPrefix(name, lineage.ShortenedPrefix) })
		retained = scheduled >= 0 && !shortened
	}
	shared := slices.ContainsFunc(line.Archived, func(l *lineage.Log) bool { return l.Directory != line.Archived[0].Directory })
	end := oldest
	for _, start := range append([]messages.Zxid{oldest}, line.Starts()...) {
		if start < end {
			continue
		}
		expired := !retained && end == oldest && (start <= newest || len(line.Bases) == 0) // a full disk removes these first
		// A member's own directory lacks the terms of other leaders.
		elsewhere := !shared && start.Epoch() > end.Epoch()
		if start > end && !expired && !elsewhere && !persistence.IsRestore(start) {
			gaps = append(gaps, &gapError{after: end, next: start + 1})
		}
		w.log.MoveTo(start)
		if end, err = w.extend(ctx, &Range{}); err != nil {
			return nil, err
		}
	}
	return gaps, nil
}
