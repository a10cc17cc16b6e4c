package userfile

import (
	"context"
	"io"
	"io/fs"
	"os"
	"syscall"
)

// openFile is os.OpenFile for an existing file. It returns when ctx is canceled, even if the file is a FIFO without a peer.
func openFile(ctx context.Context, name string, flag int) (*os.File, error) {
	type result struct {
		file *os.File
		err  error
	}
	opened := make(chan result)
	go func() {
		f, err := os.OpenFile(name, flag, 0)
		select {
		case opened <- result{f, err}:
		case <-ctx.Done():
			if err == nil {
				_ = f.Close()
			}
		}
	}()
	select {
	case r := <-opened:
		return r.file, r.err
	case <-ctx.Done():
		releaseFIFO(name)
		return nil, ctx.Err()
	}
}

// releaseFIFO completes a pending open of a FIFO. In an interactive shell, that open would otherwise capture the FIFO's next peer.
func releaseFIFO(name string) {
	if info, err := os.Stat(name); err != nil || info.Mode()&fs.ModeNamedPipe == 0 {
		return
	}
	if f, err := os.OpenFile(name, os.O_RDWR|syscall.O_NONBLOCK, 0); err == nil {
		_ = f.Close()
	}
}

// interruptible is a reader whose Read returns when the context is canceled. A blocked read of standard input cannot be aborted, so it
// is abandoned; it uses a private buffer for that reason.
type interruptible struct {
	ctx    context.Context
	in     io.Reader
	buffer []byte
}

// Read implements io.Reader.
func (r *interruptible) Read(p []byte) (int, error) {
	if err := r.ctx.Err(); err != nil {
		return 0, err
	}
	if len(r.buffer) < len(p) {
		r.buffer = make([]byte, len(p))
	}
	var n int
	done := make(chan error, 1)
	go func(buffer []byte) {
		var err error
		n, err = r.in.Read(buffer)
		done <- err
	}(r.buffer[:len(p)])
	select {
	case err := <-done:
		if r.ctx.Err() != nil { // Ctrl-C also stops the writer of a pipe, and the resulting EOF is not the end of the data
			return 0, r.ctx.Err()
		}
		return copy(p, r.buffer[:n]), err
	case <-r.ctx.Done():
		return 0, r.ctx.Err()
	}
}
