package backup

import (
	"context"
	"time"

	"github.com/troupekeeper/troupe/persistence/disk"
)

// A backup is sent and read back while clients are writing. At full speed that reduces write throughput by a third on two CPUs, so the
// server sleeps for chunkDelay after every chunkBytes, which limits reading to about 40 MB/s.
const (
	chunkBytes = 256 << 10
	chunkDelay = 5 * time.Millisecond
)

// paced is a file system that throttles reads.
type paced struct {
	disk.FS
	canceled <-chan struct{} // ends the reads, which would otherwise delay a shutdown
}

// Open implements disk.FS.
func (p paced) Open(name string) (disk.File, error) {
	f, err := p.FS.Open(name)
	if err != nil {
		return nil, err
	}
	return pacedFile{f, p.canceled}, nil
}

// Unwrap returns the file system without throttling.
func (p paced) Unwrap() disk.FS { return p.FS }

type pacedFile struct {
	disk.File
	canceled <-chan struct{}
}

// Read implements io.Reader.
func (f pacedFile) Read(b []byte) (int, error) {
	select {
	case <-f.canceled:
		return 0, context.Canceled
	default:
	}
	n, err := f.File.Read(b)
	time.Sleep(chunkDelay * time.Duration(n) / chunkBytes)
	return n, err
}
