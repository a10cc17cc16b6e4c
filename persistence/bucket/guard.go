package bucket

import (
	"context"
	"fmt"
	"path"
	"strings"
	"sync/atomic"
	"time"

	"github.com/troupekeeper/troupe/persistence/disk"
)

// maxPendingCalls limits the calls that guards are waiting for or have abandoned. Each of them blocks a thread.
const maxPendingCalls = 256

var pendingCalls atomic.Int64

// MountForReading is like Mount, but also stops waiting for a local directory, which may be on a hung disk or file server. If a read
// below it takes too long, that read and all later ones fail, and Failure returns the cause.
func MountForReading(ctx context.Context, local disk.FS, location string) disk.FS {
	if location == "" || IsURL(location) {
		return Mount(ctx, local, location)
	}
	return &guard{FS: local, ctx: ctx, dir: path.Clean(location), timeout: stallTimeout / 2}
}

// guard is the file system that MountForReading returns for a local directory.
type guard struct {
	disk.FS
	ctx     context.Context //nolint:containedctx // the methods of disk.FS take no context
	dir     string
	timeout time.Duration
	failure atomic.Pointer[error]
}

func (g *guard) covers(name string) bool {
	return (g.dir == "." && !path.IsAbs(name)) || strings.HasPrefix(path.Clean(name)+"/", g.dir+"/")
}

// await returns the result of a call that accesses a name. It may return before the call does.
func await[T any](g *guard, name string, call func() (T, error)) (none T, err error) {
	if !g.covers(name) {
		return call()
	}
	if failure := g.failure.Load(); failure != nil {
		return none, *failure
	}
	err = fmt.Errorf("read %s: timed out; check its disk or file server", name)
	if pendingCalls.Load() < maxPendingCalls {
		var value T
		done := make(chan error, 1)
		pendingCalls.Add(1)
		go func() {
			defer pendingCalls.Add(-1)
			var err error
			value, err = call()
			done <- err
		}()
		select {
		case err := <-done:
			return value, err
		case <-g.ctx.Done():
			err = g.ctx.Err()
		case <-time.After(g.timeout):
		}
	}
	g.failure.Store(new(err))
	return none, err
}

// ReadDir implements disk.FS.
func (g *guard) ReadDir(dir string) ([]string, error) {
	return await(g, dir, func() ([]string, error) { return g.FS.ReadDir(dir) })
}

// Stat implements disk.FS.
func (g *guard) Stat(name string) (disk.FileInfo, error) {
	return await(g, name, func() (disk.FileInfo, error) { return g.FS.Stat(name) })
}

// Open implements disk.FS. A file that opens too late is closed by the garbage collector.
func (g *guard) Open(name string) (disk.File, error) {
	f, err := await(g, name, func() (disk.File, error) { return g.FS.Open(name) })
	if err != nil || !g.covers(name) {
		return f, err
	}
	return guardedFile{f, g, name}, nil
}

type guardedFile struct {
	disk.File
	g    *guard
	name string
}

// read fills b through a buffer, because an abandoned call may still write to it.
func (f guardedFile) read(b []byte, call func([]byte) (int, error)) (int, error) {
	buffer := make([]byte, len(b))
	n, err := await(f.g, f.name, func() (int, error) { return call(buffer) })
	return copy(b, buffer[:n]), err
}

// Read implements io.Reader.
func (f guardedFile) Read(b []byte) (int, error) { return f.read(b, f.File.Read) }

// ReadAt implements io.ReaderAt.
func (f guardedFile) ReadAt(b []byte, offset int64) (int, error) {
	return f.read(b, func(b []byte) (int, error) { return f.File.ReadAt(b, offset) })
}

// Size implements disk.File.
func (f guardedFile) Size() (int64, error) { return await(f.g, f.name, f.File.Size) }

// Close implements io.Closer. It does not wait, because a file that was only read has no error to report.
func (f guardedFile) Close() error {
	go func() { _ = f.File.Close() }()
	return nil
}
