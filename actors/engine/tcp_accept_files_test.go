package engine

import (
	"errors"
	"io"
	"net"
	"os"
	"testing"

	"golang.org/x/sys/unix"
)

// Connections cannot use the reserved file descriptors, and are accepted again once descriptors are free.
func TestListenersLeaveFiles(t *testing.T) {
	var limit unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &limit); err != nil {
		t.Fatal(err)
	}
	few := limit
	few.Cur = 256
	if err := unix.Setrlimit(unix.RLIMIT_NOFILE, &few); err != nil {
		t.Skip("the limit can't be lowered here: ", err)
	}
	openFilesMax.Store(0)
	t.Cleanup(func() {
		_ = unix.Setrlimit(unix.RLIMIT_NOFILE, &limit)
		openFilesMax.Store(0)
	})
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	rejected := make(chan error, 1)
	accepted := make(chan net.Conn, 1)
	go func() {
		sparing := LeaveFiles(l, func(err error) { rejected <- err })
		for c, err := sparing.Accept(); err == nil; c, err = sparing.Accept() {
			accepted <- c
		}
	}()
	var files []*os.File
	for len(files) == 0 || int(files[len(files)-1].Fd()) < int(few.Cur)-adminFileReserve {
		f, err := os.Open(os.DevNull)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, f)
	}
	dial := func() net.Conn {
		c, err := net.Dial("tcp", l.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	c := dial()
	if err := <-rejected; !errors.Is(err, ErrFilesKept) {
		t.Errorf("rejected because of %v", err)
	}
	if _, err := c.Read(make([]byte, 1)); err == nil || (!errors.Is(err, io.EOF) && !errors.Is(err, unix.ECONNRESET)) {
		t.Errorf("the client reads: %v", err)
	}
	_ = c.Close()
	for _, f := range files {
		_ = f.Close()
	}
	c = dial()
	_ = (<-accepted).Close()
	_ = c.Close()
}
