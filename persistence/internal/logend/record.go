package logend

import (
	"errors"
	"fmt"
	"strings"
	"sync"

	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/internal/smallfile"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

// Withdrawn is the name of a record that the server could not correct. It shows the next start that the file has not been lost.
const Withdrawn = smallfile.LogEnd + ".withdrawn"

// End is the content of the file. It is the zero value if there is no record.
type End struct {
	txnlog.End
	Dir string // the directory of the log segments
}

// ReachedBy reports whether a log is at least as long as recorded, given the first zxid of its newest segment and its last zxid.
func (e End) ReachedBy(newest, last uint64) bool {
	return e.Last <= last && (e.First <= newest || e.Closed)
}

func (e End) text() string {
	state := "open"
	if e.Closed {
		state = "closed"
	}
	return fmt.Sprintf("%016x %016x %s %s", e.First, e.Last, state, e.Dir)
}

// Read returns the record. A damaged file counts as missing.
func Read(files smallfile.Dir) (End, error) {
	end, err := Inspect(files)
	if errors.Is(err, disk.ErrDamaged) {
		return End{}, nil
	}
	return end, err
}

// Inspect is like Read, but also returns an error for a damaged file.
func Inspect(files smallfile.Dir) (end End, err error) {
	_, err = files.Read(smallfile.LogEnd, func(text string) error {
		fields := strings.SplitN(text, " ", 4)
		if len(fields) < 4 {
			return errors.New("expected four fields")
		}
		end.Closed, end.Dir = fields[2] == "closed", fields[3]
		_, err := fmt.Sscanf(text, "%x %x", &end.First, &end.Last)
		return err
	})
	if err != nil {
		return End{}, err
	}
	return end, nil
}

// Record writes the file of a running server. Any goroutine may call Refresh and Restore; the other methods are for the log's owner.
type Record struct {
	Files  smallfile.Dir
	LogDir string
	// Waiting is called before the log's owner waits for the disk, and its result afterward.
	Waiting func() (done func())

	writing sync.Mutex // held during I/O
	stored  End        // what the file should contain; zero if that is unknown

	mu      sync.Mutex
	pending txnlog.End // a durable end that is not recorded yet; zero if there is none
}

// Advance notes the durable end of the log for the next Refresh. It never waits for the disk.
func (r *Record) Advance(end txnlog.End) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.pending = end
}

// Refresh records the end that Advance has noted. After a failure the previous record is still valid, and the next call tries again.
func (r *Record) Refresh() {
	if !r.writing.TryLock() {
		return
	}
	defer r.writing.Unlock()
	r.mu.Lock()
	end := End{r.pending, r.LogDir}
	r.mu.Unlock()
	if end.Last != 0 && end != r.stored {
		_ = r.write(end)
	}
}

// Restore calls repair if the file, as read from device, differs from the last record. That function may call rewrite.
func (r *Record) Restore(device disk.FS, repair func(readErr error, rewrite func() error)) {
	if !r.writing.TryLock() {
		return
	}
	defer r.writing.Unlock()
	if have, err := Read(smallfile.Dir{FS: device, Name: r.Files.Name}); r.stored.Dir != "" && have != r.stored {
		repair(err, func() error { return r.write(r.stored) })
	}
}

// own waits for a Refresh in progress and cancels the next one, because the log may be about to become shorter.
func (r *Record) own() (release func()) {
	done := r.Waiting()
	r.writing.Lock()
	r.Advance(txnlog.End{})
	return func() {
		r.writing.Unlock()
		done()
	}
}

// Forget must be called before the file is given up, so that it is not written again.
func (r *Record) Forget() {
	defer r.own()()
	r.stored = End{}
}

// Set durably records an end.
func (r *Record) Set(end txnlog.End) error {
	defer r.own()()
	return r.set(End{end, r.LogDir})
}

func (r *Record) set(end End) error {
	if was, _ := Read(r.Files); was != end {
		return r.write(end)
	}
	r.stored = end
	return nil
}

// TrySet is Set for a log that must continue if the data directory is full or denies access. It then returns txnlog.ErrEndNotRecorded.
// The previous record stays, unless the next start would reject a complete log because of it.
func (r *Record) TrySet(end txnlog.End) error {
	defer r.own()()
	now := End{end, r.LogDir}
	if err := r.set(now); !errors.Is(err, disk.ErrFull) && !disk.Denied(err) {
		return err
	}
	was, err := Read(r.Files)
	unsynced := was == now // only an fsync has failed, so a crash may restore the previous record
	if err != nil {
		was = r.stored
	}
	valid := (err == nil && was.Dir == "") || (was.Dir == r.LogDir && was.ReachedBy(end.First, end.Last))
	r.stored = was
	if !valid || unsynced {
		r.stored = End{}
		_ = r.Files.FS.Rename(r.Files.Path(smallfile.LogEnd), r.Files.Path(Withdrawn)) // if this fails, a restart costs the directory's id
		if err := r.Files.Remove(smallfile.LogEnd); err != nil {
			return fmt.Errorf("remove the outdated endOfLog file: %w", err)
		}
	}
	r.Advance(end)
	return txnlog.ErrEndNotRecorded
}

func (r *Record) write(end End) error {
	err := r.Files.Write(smallfile.LogEnd, end.text())
	if errors.Is(err, disk.ErrFull) && r.overwrite(smallfile.Encode(end.text())) == nil {
		err = nil
	}
	if err != nil {
		return err
	}
	if r.stored.Dir == "" && r.Files.Has(Withdrawn) {
		_ = r.Files.Remove(Withdrawn) // it matters only if the record is lost
	}
	r.stored = end
	return nil
}

// overwrite reuses the file's block, which needs no free space. It is only the fallback, because a power failure can tear the write.
func (r *Record) overwrite(contents []byte) error {
	f, err := r.Files.FS.OpenRW(r.Files.Path(smallfile.LogEnd))
	if err != nil {
		return err
	}
	defer f.Close()
	if _, err := f.WriteAt(contents, 0); err != nil {
		return err
	}
	// The failed attempt may have renamed its file without making the name durable.
	return errors.Join(f.Truncate(int64(len(contents))), f.Sync(), disk.SyncNames(r.Files.FS, r.Files.Name))
}
