package persistence

import (
	"errors"
	"fmt"
	"strings"
	"sync/atomic"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/internal/smallfile"
)

// lossPrefix starts the name of a file that marks a proven loss of acknowledged writes. The name has the range, so the file needs no
// contents that could be damaged, and confirming one loss does not confirm another.
const lossPrefix = "lostWrites."

// lossMarkers keeps the list of those files in memory.
type lossMarkers struct {
	dir   smallfile.Dir
	paths atomic.Pointer[[]string]
}

// UnconfirmedLosses returns the path of a file for each time that the server has started without writes that it had acknowledged. An
// operator confirms a loss by removing its file, which Maintain notices. Any goroutine may call it, and it never waits for the disk.
func (s *Store) UnconfirmedLosses() (files []string) {
	if paths := s.losses.paths.Load(); paths != nil {
		files = append(files, *paths...)
	}
	return files
}

// mark durably records that the transactions after last are lost, up to at least recorded. It must precede the reset of endOfLog, which is
// the only other evidence. If the disk has no space for a new file, that one becomes the marker.
func (l *lossMarkers) mark(last, recorded messages.Zxid) error {
	name := l.dir.Path(fmt.Sprintf("%s%v-%v", lossPrefix, last+1, recorded))
	err := disk.WriteFileAtomic(l.dir.FS, name, nil)
	if errors.Is(err, disk.ErrFull) {
		err = disk.Publish(l.dir.FS, l.dir.Path(smallfile.LogEnd), name)
	}
	if err != nil {
		return fmt.Errorf("record the loss of the transactions after %v: %w", last, err)
	}
	l.refresh()
	return nil
}

// refresh lists the files. A directory that cannot be read confirms nothing.
func (l *lossMarkers) refresh() {
	names, err := l.dir.FS.ReadDir(l.dir.Name)
	if err != nil {
		return
	}
	var paths []string
	for _, name := range names {
		if strings.HasPrefix(name, lossPrefix) {
			paths = append(paths, l.dir.Path(name))
		}
	}
	l.paths.Store(&paths)
}
