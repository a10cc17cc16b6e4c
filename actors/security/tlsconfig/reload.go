package tlsconfig

import (
	"crypto/sha256"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/troupekeeper/troupe/persistence/limited"
)

// `settled` is how old a file's modification time must be before it can be relied on to detect the next change. On some file systems,
// timestamps have a resolution of two seconds.
const settled = 2 * time.Second

// `files` reads files and remembers their state, so that changes can be detected from size, modification time and inode alone.
type files map[string]fileState

type fileState struct {
	info    os.FileInfo // nil if the file could not be read
	sum     [sha256.Size]byte
	settled bool
}

// read returns the contents of a file. For a directory it returns the names of its entries, one per line.
func (f files) read(path string) ([]byte, error) {
	info, err := os.Stat(path) // stat first, so that a concurrent change is detected next time
	var text []byte
	switch {
	case err != nil:
	case info.IsDir():
		text, err = readNames(path)
	default:
		text, err = limited.ReadFile(path, limited.Keys)
	}
	if err != nil {
		f[path] = fileState{}
		return nil, err
	}
	f[path] = fileState{info: info, sum: sha256.Sum256(text), settled: time.Since(info.ModTime()) > settled}
	return text, nil
}

// readNames lists a directory. It skips hidden files, because mounted volumes use them for their own bookkeeping.
func readNames(dir string) (names []byte, err error) {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if !strings.HasPrefix(e.Name(), ".") {
			names = append(append(names, e.Name()...), '\n')
		}
	}
	return names, err
}

// changed reports whether any of the files has changed since it was read.
func (f files) changed() bool {
	for path, was := range f {
		info, err := os.Stat(path)
		if err != nil && was.info == nil {
			continue
		}
		if err == nil && was.settled && os.SameFile(info, was.info) && info.Size() == was.info.Size() &&
			info.ModTime().Equal(was.info.ModTime()) {
			continue
		}
		if _, err := f.read(path); err != nil || was.info == nil || f[path].sum != was.sum {
			return true
		}
	}
	return false
}

// reloading is implemented by watched. As the type of a field, it keeps Go from compiling those methods again in every package that can
// reach a Source.
type reloading[T any] interface {
	get() T
	current() *T
	stale() (bool, error)
	setAccept(accept func(current, next T) error)
}

// `watched` holds a value that is built from files and rebuilt when the files change.
type watched[T any] struct {
	make     func(files) (T, error)
	reload   bool        // whether to check for changes
	onReload func(error) // called after each change, with nil if the reload succeeded

	now     atomic.Pointer[T]
	mu      sync.Mutex // held while checking the files; other goroutines use the current value
	files   files
	failure error                       // of the last reload
	pending *T                          // the value for the current files, while accept refuses it
	accept  func(current, next T) error // returns why next must not replace current; may be nil
}

func newWatched[T any](reload bool, onReload func(error), from func(files) (T, error)) (*watched[T], error) {
	w := &watched[T]{make: from, reload: reload, onReload: onReload, files: files{}}
	made, err := from(w.files)
	w.now.Store(&made)
	return w, err
}

// get returns the value for the current files, or the last good value if the files are invalid or refused.
func (w *watched[T]) get() T {
	if w.reload && w.mu.TryLock() {
		defer w.mu.Unlock()
		w.refresh()
	}
	return *w.now.Load()
}

// current returns the value in use without checking the files. Each reload changes the pointer.
func (w *watched[T]) current() *T { return w.now.Load() }

func (w *watched[T]) setAccept(accept func(current, next T) error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.accept = accept
}

// refresh loads changed files. It offers a refused value again on every call, because the decision may depend on other files and the time.
func (w *watched[T]) refresh() {
	report := w.files.changed()
	if report {
		w.files, w.pending = files{}, nil
		made, err := w.make(w.files)
		if w.failure = err; err == nil {
			w.pending = &made
		}
	}
	if w.pending != nil && w.accept != nil {
		w.failure = w.accept(*w.now.Load(), *w.pending)
	}
	if w.pending != nil && w.failure == nil {
		w.now.Store(w.pending)
		w.pending, report = nil, true
	}
	if report && w.onReload != nil {
		w.onReload(w.failure)
	}
}
