package persistence

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/internal/smallfile"
)

// Replacing an epoch file takes two fsyncs: one for the contents of a temporary file, and one for the directory after the rename. The next
// epoch is predictable, so the first fsync can happen long before the election that needs it. A prepared file is an ordinary temporary
// file: it promises nothing until it is renamed, and every release removes it at startup.
//
// Overwriting the epoch file in place would also take one fsync, but a power failure could tear the write, and no release starts with a
// damaged epoch file.

// preparedPrefix starts the name of each prepared file.
const preparedPrefix = "nextEpoch."

// preparedEpochs lists the prepared files whose contents are durable. It is safe for concurrent use, and is never locked during I/O.
type preparedEpochs struct {
	mu     sync.Mutex
	files  []preparedEpoch
	serial uint64 // makes each name unique, so that a file is never created again while SetEpoch renames it
}

type preparedEpoch struct {
	epoch uint32
	path  string
}

// PrepareEpoch writes two temporary files with an epoch, one for each epoch file, so that SetEpoch needs only one fsync for that epoch. It
// changes neither epoch file, and discards the prepared files of all but the adjacent epochs. After an error, SetEpoch still works.
//
// Only one goroutine may call PrepareEpoch. It may run concurrently with SetEpoch, which never waits for it.
func (s *Store) PrepareEpoch(epoch uint32) error {
	s.nextEpochs.discard(s.o.FS, func(f preparedEpoch) bool { return max(f.epoch, epoch)-min(f.epoch, epoch) > 1 })
	p := &s.nextEpochs
	for range 2 - p.count(epoch) {
		p.serial++
		name := path.Join(s.dir.EpochDir, fmt.Sprintf("%s%d%s", preparedPrefix, p.serial, disk.TempSuffix))
		if err := writePrepared(s.o.FS, name, epoch); err != nil {
			return fmt.Errorf("prepare the files for epoch %d: %w", epoch, err)
		}
		p.mu.Lock()
		p.files = append(p.files, preparedEpoch{epoch, name})
		p.mu.Unlock()
	}
	return nil
}

func writePrepared(fsys disk.FS, name string, epoch uint32) error {
	f, err := disk.CreateFresh(fsys, name)
	if err != nil {
		return err
	}
	if _, err = f.Write(smallfile.Encode(fmt.Sprint(epoch))); err == nil {
		err = f.Sync()
	}
	if err != nil {
		disk.Discard(fsys, f, name)
		return err
	}
	if err = f.Close(); err != nil {
		disk.Discard(fsys, nil, name)
	}
	return err
}

// takeIntact returns the path of a durable file with the epoch, which the caller must rename, or "" if there is none.
func (p *preparedEpochs) takeIntact(fsys disk.FS, epoch uint32) string {
	name := p.take(epoch)
	if name == "" {
		return ""
	}
	// The file may be months old, and cleanup jobs delete temporary files.
	if stored, ok, _ := ReadEpoch(fsys, path.Dir(name), path.Base(name)); !ok || stored != epoch {
		disk.Discard(fsys, nil, name)
		return ""
	}
	return name
}

// discard deletes the prepared files that match. The next start deletes a file that remains.
func (p *preparedEpochs) discard(fsys disk.FS, match func(preparedEpoch) bool) {
	for _, f := range p.remove(match) {
		disk.Discard(fsys, nil, f.path)
	}
}

// take removes one file with the epoch from the list and returns its path, or "" if there is none.
func (p *preparedEpochs) take(epoch uint32) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	i := slices.IndexFunc(p.files, func(f preparedEpoch) bool { return f.epoch == epoch })
	if i < 0 {
		return ""
	}
	name := p.files[i].path
	p.files = slices.Delete(p.files, i, i+1)
	return name
}

// remove takes the matching files off the list and returns them.
func (p *preparedEpochs) remove(match func(preparedEpoch) bool) (removed []preparedEpoch) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.files = slices.DeleteFunc(p.files, func(f preparedEpoch) bool {
		matches := match(f)
		if matches {
			removed = append(removed, f)
		}
		return matches
	})
	return removed
}

func (p *preparedEpochs) count(epoch uint32) (n int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, f := range p.files {
		if f.epoch == epoch {
			n++
		}
	}
	return n
}

func isPreparedEpoch(name string) bool { return strings.HasPrefix(path.Base(name), preparedPrefix) }
