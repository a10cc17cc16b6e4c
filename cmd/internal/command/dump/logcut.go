package dump

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

// Errors of Cut.
var (
	// ErrInUse says that a server has the folder, so nothing in it may be changed.
	ErrInUse = errors.New("a server is using the directory; stop it first")
	// ErrDeclined says that the operator did not agree. Nothing was changed.
	ErrDeclined = errors.New("nothing was changed")
)

// lockName is the file by which a server has its folder for itself.
const lockName = "lock"

// CutOptions says where a log is cut.
type CutOptions struct {
	FS     disk.FS
	File   string // path of the segment
	Offset int64  // byte at which a record, or the damage, begins
	Style  Style
	Out    io.Writer
	// Agree asks the operator, who has been told what will be lost, whether to go on.
	Agree func() (bool, error)
}

// Cut gives up what a log holds from one byte of a segment on: the rest of that file and all later segments. It holds the
// folder's lock meanwhile, tells what is lost, asks, sets the bytes aside, and checks what is left; whole is what that
// check says.
func Cut(ctx context.Context, o CutOptions) (whole bool, err error) {
	place, err := FindLog(o.FS, o.File)
	if err != nil {
		return false, err
	}
	if place.File == "" {
		return false, fmt.Errorf("%s is a directory; specify the log segment to cut", o.File)
	}
	unlock, err := lockFolder(o.FS, place)
	if err != nil {
		return false, err
	}
	defer unlock()
	folder := Place{Dir: place.Dir, own: place.own, data: place.data}
	if err := tellLoss(ctx, &o, folder); err != nil {
		return false, err
	}
	if ok, err := o.Agree(); err != nil {
		return false, fmt.Errorf("%w: %w", ErrDeclined, err)
	} else if !ok {
		return false, ErrDeclined
	}
	report, err := txnlog.Cut(o.FS, place.File, o.Offset, folder.databaseID(o.FS))
	for _, name := range report.SetAside {
		fmt.Fprintf(o.Out, "removed data saved as %s\n", name)
	}
	if place.data != "" && (err == nil || len(report.SetAside) > 0) { // the server must not miss what is given up
		err = errors.Join(err, persistence.GiveUpLogEnd(o.FS, path.Dir(place.data)))
	}
	if err != nil {
		return false, err
	}
	if len(report.SetAside) == 0 {
		fmt.Fprintln(o.Out, "log cut; there was no data after that offset to save")
	}
	return checkLog(ctx, o.FS, folder, o.Style, o.Out)
}

// lockFolder takes the lock that a server would have. A copy that lies elsewhere and has never had a server has none.
func lockFolder(fsys disk.FS, place Place) (unlock func(), err error) {
	own := path.Dir(place.Dir)
	if _, err := fsys.Stat(path.Join(own, lockName)); err != nil && place.own == "" {
		return func() {}, nil
	}
	lock, err := persistence.LockFolder(fsys, own)
	if errors.Is(err, disk.ErrLocked) {
		return nil, fmt.Errorf("%s: %w", own, ErrInUse)
	}
	if err != nil {
		return nil, err
	}
	return func() { _ = lock.Close() }, nil
}

// loss is what a cut gives up.
type loss struct {
	kept       messages.Zxid // the last transaction before the cut
	segmentSum               // the transactions after it
}

// tellLoss describes what the cut gives up, as far as it can still be read.
func tellLoss(ctx context.Context, o *CutOptions, place Place) error {
	segments, err := place.segments(o.FS)
	if err != nil {
		return err
	}
	file := path.Clean(o.File)
	at := indexOf(segments, file)
	if at < 0 {
		return fmt.Errorf("%s is not a segment of the log in %s", o.File, place.Dir)
	}
	s := scan{fs: o.FS, place: place}
	var l loss
	err = s.each(ctx, func(t *Txn) error {
		if i := indexOf(segments, t.File); i < at || (i == at && t.Offset < o.Offset) {
			l.kept = t.Header.Zxid
		} else {
			l.add(&t.Header)
		}
		return nil
	})
	if err != nil {
		return err
	}
	fmt.Fprintf(o.Out, "cutting %s at byte %d\n", file, o.Offset)
	if l.kept == 0 {
		fmt.Fprintln(o.Out, "  kept      no transactions")
	} else {
		fmt.Fprintf(o.Out, "  kept      all transactions up to zxid %v (%s)\n", l.kept, zxidParts(l.kept))
	}
	l.print(o.Out, s.found.damage)
	if later := segments[at+1:]; len(later) > 0 {
		names := path.Base(later[0].Path)
		if len(later) > 1 {
			names += " to " + path.Base(later[len(later)-1].Path)
		}
		fmt.Fprintf(o.Out, "  removed   %s: %s\n", text.Plural(len(later), "later segment"), names)
	}
	if zxid, name := newestSnapshot(o.FS, place); zxid > l.kept {
		fmt.Fprintf(o.Out, "  note      if %s is intact, it preserves all transactions up to zxid %v (%s)\n",
			path.Base(name), zxid, zxidParts(zxid))
	}
	if s.found.damage != nil {
		if err := tellNeedless(ctx, o.FS, place, o.Out); err != nil {
			return err
		}
	}
	fmt.Fprintln(o.Out, "Removed writes are undone, even if clients saw them succeed. The removed bytes are saved, not deleted.")
	return nil
}

func (l *loss) print(out io.Writer, damage *disk.DamageError) {
	if l.count > 0 {
		fmt.Fprintf(out, "  removed   %s still readable, %s\n", text.Plural(l.count, "transaction"), zxidRange(l.first, l.last))
	}
	switch {
	case damage != nil:
		fmt.Fprintf(out, "  damaged   %s at byte %d: %s\n", damage.File, damage.Offset, damage.What)
		if damage.Lost != "" {
			fmt.Fprintf(out, "  removed   %s\n", damage.Lost)
		}
	case l.count == 0:
		fmt.Fprintln(out, "  removed   no transactions: there are none after this offset")
	default:
		fmt.Fprintln(out, "  damaged   nothing: this log is intact")
	}
}
