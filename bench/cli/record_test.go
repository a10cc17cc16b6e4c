//go:build full && unix

package cli

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/troupekeeper/troupe/server/servertest"
)

// startRecorder returns the recorder's address and standard error, and a function that stops it and returns the unread messages.
func startRecorder(t *testing.T, stdout io.Writer, file, server string) (string, *bufio.Reader, func() (string, error)) {
	ctx, cancel := context.WithCancel(t.Context())
	in, stderr := io.Pipe()
	recorder, done, lines := New(), make(chan error, 1), bufio.NewReader(in)
	recorder.SetOut(stdout)
	recorder.SetErr(stderr)
	recorder.SetArgs([]string{"record", file, "--listen", "0", "-q", "-s", server})
	go func() { done <- errors.Join(recorder.ExecuteContext(ctx), stderr.Close()) }()
	first, _ := lines.ReadString('\n')
	return regexp.MustCompile(`127\.0\.0\.1:\d+`).FindString(first), lines, func() (string, error) {
		cancel()
		rest, err := io.ReadAll(lines)
		return string(rest), errors.Join(err, <-done)
	}
}

func TestRecorderWarnsAboutRefusedClients(t *testing.T) {
	t.Parallel()
	server, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	go func() {
		for conn, err := server.Accept(); err == nil; conn, err = server.Accept() {
			_, _ = conn.Read(make([]byte, 1))
			_ = conn.Close()
		}
	}()
	proxy, lines, stop := startRecorder(t, io.Discard, "-", server.Addr().String())
	for range 3 {
		conn, err := net.Dial("tcp", proxy)
		if err != nil {
			t.Fatal(err)
		}
		_, _ = conn.Write([]byte{0})
		_, _ = io.ReadAll(conn)
		_ = conn.Close()
	}
	for line := ""; !strings.Contains(line, "maxClientCnxns"); {
		if line, err = lines.ReadString('\n'); err != nil {
			t.Fatal(err)
		}
	}
	if summary, err := stop(); err != nil || !strings.Contains(summary, "3 connections refused") {
		t.Errorf("%v: %s", err, summary)
	}
}

func TestRecorderNoticesThatTheReaderHasExited(t *testing.T) {
	t.Parallel()
	in, out, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer out.Close()
	_, _, stop := startRecorder(t, out, "-", "127.0.0.1:1")
	if readerExits(out) {
		t.Error("an open pipe counts as closed")
	}
	if _ = in.Close(); !readerExits(out) {
		t.Error("a closed pipe counts as open")
	}
	if summary, err := stop(); !errors.Is(err, syscall.EPIPE) || strings.Contains(summary, "can be replayed") {
		t.Errorf("%v: %s", err, summary)
	}
}

func TestTruncatedGzipRecordingReplaysWithAWarning(t *testing.T) {
	t.Parallel()
	server, file := servertest.Standalone(t).Address(), filepath.Join(t.TempDir(), "traffic.gz")
	proxy, _, stop := startRecorder(t, io.Discard, file, server)
	closeErr := servertest.Connect(t, proxy).CloseSession(t.Context())
	summary, stopErr := stop()
	data, err := os.ReadFile(file)
	if err := errors.Join(closeErr, stopErr, err); err != nil || data[0] != 0x1f || strings.Contains(summary, "refused") {
		t.Fatalf("%v: %s%q", err, summary, data)
	}
	for cut := range 2 {
		if err := os.Truncate(file, int64(len(data)-cut)); err != nil {
			t.Fatal(err)
		}
		out, err := execute("replay", file, "-s", server, "--speed", "max", "-q")
		if err != nil || strings.Contains(out, "is truncated") != (cut > 0) {
			t.Errorf("without %d bytes: %v: %s", cut, err, out)
		}
	}
}
