package archive

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/backup/encryption"
	"github.com/troupekeeper/troupe/persistence/backup/lineage"
	"github.com/troupekeeper/troupe/persistence/bucket"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

// Copier copies log segments to the backup directory. It is not safe for concurrent use.
type Copier struct {
	// Admit is called before a segment of the given size, which ends at the zxid last, is copied to a directory. An error ends the copying.
	// Admit may be nil.
	Admit func(size int64, last messages.Zxid) error
	// OnGap is called if a directory's archive cannot be continued, because the server's log lacks segments up to the zxid last or has lost
	// them during the copying. Only Admit keeps later segments from being archived. OnGap may be nil.
	OnGap func(last messages.Zxid)

	cache   lineage.Cache
	current messages.Zxid // the last transaction in the last upload of an unfinished segment
	segment string        // the path of that segment
	pause   int64         // the number of calls that must pass before its next upload
}

const (
	// currentBytesPerUpload limits the average size of the uploads of an unfinished segment, each of which repeats the earlier ones.
	currentBytesPerUpload = 4 << 20
	// currentBytesPerCopy gives that rate to the reads that verify a copy in a directory, which is checked six times as often.
	currentBytesPerCopy = currentBytesPerUpload / 6
	// maxAppendBytes limits an append to a copy, which is held in memory and whose fsync can delay that of the log.
	maxAppendBytes = 4 << 20
	// currentSuffix ends the name of the directory for unfinished segments. Among the finished segments, a partial copy could be taken for
	// a complete one.
	currentSuffix = "-current"
)

// Copy archives the finished log segments of p.Store that contain zxids greater than the argument after, which is the zxid of the
// oldest backup. It returns the number of segments copied. It starts where the copies made by earlier leaders end. It copies only
// segments whose transactions are all committed, so the archive never contains a transaction that did not become part of the history.
//
// An upload to a bucket does not keep the server from purging its log, because a slow store must not fill the disk. If a segment is
// purged before its upload starts, Copy uploads no later one until a new backup has bridged the gap. Every server can thus tell from the
// end of the archive that a backup is needed.
//
// Copy also archives the committed part of the unfinished segment. Later calls extend a plain copy in a directory, and replace any other.
func (c *Copier) Copy(p Place, after messages.Zxid) (copied int, err error) {
	p = p.mounted()
	if !bucket.IsURL(p.Backups) {
		defer lineage.HoldBriefly(p.Store)() // neither a hung share nor a long backlog may fill the disk
	}
	h, err := p.open(&c.cache)
	if err != nil {
		return 0, err
	}
	to, err := h.Claim()
	if err != nil || bucket.IsURL(p.Backups) && h.Detached() {
		return 0, err
	}
	if h.Detached() {
		c.reportGap(to, p.Upto)
	}
	for _, l := range h.Archived {
		if l.Dir == to || l.Dir == to+currentSuffix || len(l.Segments) == 0 {
			continue
		}
		if end := l.Last(len(l.Segments) - 1); end > after && h.Usable(l, end) {
			after = max(after, min(end, cmp.Or(h.Reach(end), end))) // this server fills a gap in the copies of another
		}
	}
	own := h.Own
	for i := 0; i+1 < len(own.Segments); i++ {
		next := own.Segments[i+1].First
		if next <= after+1 || next > p.Upto || !h.Usable(own, own.Last(i)) {
			continue
		}
		if err := c.admit(p.Keys.FS(p.FS), own.Segments[i], own.Last(i), to); err != nil {
			return copied, err
		}
		done, err := copySegment(p, own.Segments[i], to, 0)
		if errors.Is(err, errPurged) {
			if own.Last(i) > after {
				c.reportGap(to, own.Last(i))
			}
			return copied, bucket.Failure(p.FS)
		}
		if err != nil {
			return copied, err
		}
		if done {
			copied++
		}
	}
	err = c.copyCurrent(p, h, to, after)
	return copied, cmp.Or(err, bucket.Failure(p.FS))
}

// Hurry ends the pause that limits the rate of the copies of an unfinished segment.
func (c *Copier) Hurry() { c.pause = 0 }

func (c *Copier) reportGap(to string, last messages.Zxid) {
	if c.OnGap != nil && !bucket.IsURL(to) {
		c.OnGap(last)
	}
}

// admit calls Admit, unless the segment has been purged or is in the directory to already.
func (c *Copier) admit(fsys disk.FS, s *lineage.Segment, last messages.Zxid, to string) error {
	if c.Admit == nil || bucket.IsURL(to) {
		return nil
	}
	_, copyErr := fsys.Stat(bucket.Join(to, path.Base(s.Path)))
	if info, err := fsys.Stat(s.Path); err == nil && copyErr != nil {
		return c.Admit(info.Size, last)
	}
	return nil
}

// copyCurrent archives the committed part of the newest segment that has one, if it goes beyond the zxid after.
func (c *Copier) copyCurrent(p Place, h *lineage.History, to string, after messages.Zxid) error {
	var current *lineage.Segment
	for _, s := range h.Own.Segments {
		if s.First <= p.Upto {
			current = s
		}
	}
	if current != nil && current.Path == c.segment && c.pause > 0 {
		c.pause--
		return nil
	}
	if current == nil || p.Upto <= after || p.Upto == c.current {
		return nil
	}
	size, last := h.Committed(current)
	if last <= after {
		return nil
	}
	rate := int64(currentBytesPerUpload)
	if !bucket.IsURL(to) {
		to, rate = to+currentSuffix, currentBytesPerCopy
		if c.Admit != nil {
			if err := c.Admit(size, last); err != nil {
				return err
			}
		}
		if err := h.Label(to); err != nil {
			return err
		}
	}
	done, err := copySegment(p, current, to, size)
	if err != nil && !errors.Is(err, errPurged) {
		return err
	}
	if c.current = last; done {
		c.segment, c.pause = current.Path, size/rate
	}
	return nil
}

var errPurged = errors.New("the segment was purged after the scan")

// copySegment copies a segment into the directory to, unless it is there already. A size other than 0 selects only the start of the
// segment. It completes a partial copy that is shorter. A damaged segment is reported to the store and is not copied. A copy that no key
// decrypts is left alone.
func copySegment(p Place, s *lineage.Segment, to string, size int64) (copied bool, err error) {
	fsys, name := p.FS, bucket.Join(to, path.Base(s.Path))
	existing, err := p.Keys.FS(fsys).Stat(name)
	if (err == nil && size == 0 && !bucket.IsURL(name)) || errors.Is(err, encryption.ErrKey) {
		return false, nil
	}
	in, err := fsys.Open(s.Path)
	if errors.Is(err, fs.ErrNotExist) {
		return false, errPurged
	}
	if err != nil {
		return false, fmt.Errorf("copy log file: %w", err)
	}
	defer in.Close()
	whole := size == 0
	if whole {
		size, err = in.Size()
	}
	// A crash can leave an extended copy that has the right size and a hole.
	extends := !bucket.IsURL(name) && p.Keys == nil
	if err != nil || existing.Size > size || (existing.Size == size && !extends) {
		return false, err
	}
	if whole { // the caller has read the records of a partial segment
		if err := p.Store.CheckFile(s.Path); err != nil {
			return false, fmt.Errorf("copy log file: %w", err)
		}
	}
	// If the copy cannot be extended, it is replaced. That repairs damage, and also works on a share that cannot append.
	source := txnlog.Segment{Path: s.Path, First: uint64(s.First)}
	if extends && existing.Size > 0 && size-existing.Size <= maxAppendBytes && txnlog.ExtendCopy(fsys, source, size, name) == nil {
		return true, nil
	}
	err = p.writeSegment(in, size, name)
	if err == nil && whole && !bucket.IsURL(name) {
		err = disk.RemoveIfExists(p.Keys.FS(fsys), path.Join(to+currentSuffix, path.Base(name)))
	}
	return true, err
}

// RemoveLog removes archived log segments that end at or before upto, the zxid of the oldest remaining backup. It keeps the files of
// other ensembles and of abandoned branches.
func (p Place) RemoveLog(upto messages.Zxid) (removed int, err error) {
	p = p.mounted()
	h, err := p.open(nil)
	if err != nil {
		return 0, err
	}
	for _, l := range h.Archived {
		for i, s := range l.Segments {
			if last := l.Last(i); last == 0 || last > upto || !h.Usable(l, last) || l.BoundsUnreadable(i) {
				continue
			}
			if err := disk.RemoveIfExists(p.Keys.FS(p.FS), s.Path); err != nil {
				return removed, fmt.Errorf("remove an old log file: %w", err)
			}
			removed++
		}
	}
	return removed, bucket.Failure(p.FS)
}
