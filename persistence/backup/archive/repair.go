package archive

import (
	"fmt"
	"slices"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/backup/lineage"
	"github.com/troupekeeper/troupe/persistence/disk"
)

// Recopy replaces the archived copy of the server's own segment that starts at the zxid first. p.FS must be mounted.
func (p Place) Recopy(h *lineage.History, name string, first messages.Zxid) error {
	own := h.Own
	i := slices.IndexFunc(own.Segments, func(s *lineage.Segment) bool { return s.First == first })
	if i < 0 {
		return errPurged
	}
	source := own.Segments[i]
	if err := p.Store.CheckFile(source.Path); err != nil {
		return err
	}
	in, err := p.FS.Open(source.Path)
	if err != nil {
		return err
	}
	defer in.Close()
	var size int64
	if i+1 < len(own.Segments) && own.Segments[i+1].First <= p.Upto && h.Usable(own, own.Last(i)) {
		size, err = in.Size()
	} else if size, _ = h.Committed(source); size == 0 {
		err = fmt.Errorf("%s has no committed transaction", source.Path)
	}
	if err != nil {
		return err
	}
	return p.writeSegment(in, size, name)
}

// Shorten replaces an archived segment with its first size bytes, or removes it if size is 0. p.FS must be mounted.
func (p Place) Shorten(name string, size int64) error {
	fsys := p.Keys.FS(p.FS)
	if size == 0 {
		return disk.RemoveIfExists(fsys, name)
	}
	in, err := fsys.Open(name)
	if err != nil {
		return err
	}
	defer in.Close()
	return p.writeSegment(in, size, name)
}
