//go:build full

package shell

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
)

// TestScriptInput checks that a script may be compressed, and that a line is not executed if its end was never received.
func TestScriptInput(t *testing.T) {
	addr := cmdtest.StartServer(t)
	out := &cmdtest.Output{}
	var zipped bytes.Buffer
	w := gzip.NewWriter(&zipped)
	_, err := io.WriteString(w, "create /a\n")
	if err := errors.Join(err, w.Close()); err != nil {
		t.Fatal(err)
	}
	script := func(ctx context.Context, r io.Reader, code int, want string) {
		t.Helper()
		got := New(Options{Servers: addr, Out: out, Err: out}).Script(ctx, r)
		if text := out.Take(); got != code || !strings.Contains(text, want) {
			t.Errorf("exit code %d, %q; want %d, %q", got, text, code, want)
		}
	}
	script(t.Context(), bytes.NewReader(zipped.Bytes()[:zipped.Len()-1]), 1, "is truncated")
	script(t.Context(), &zipped, 0, "Created /a")
	script(t.Context(), io.MultiReader(strings.NewReader("deleteall /a"), iotest.ErrReader(io.ErrClosedPipe)), 1, "closed pipe")

	ctx, cancel := context.WithCancel(t.Context())
	r, stalled := io.Pipe()
	defer func() { _ = stalled.Close() }()
	go func() {
		_, _ = io.WriteString(stalled, "deleteall /a")
		cancel()
	}()
	script(ctx, r, 1, "Interrupted")
	script(t.Context(), strings.NewReader("ls /"), 0, "[a, zookeeper]")
	script(t.Context(), strings.NewReader("# a comment\rcreate /b\rcreate /c\r\nget /none\r"), 1, "Created /c\nstdin:4: ")
	script(t.Context(), strings.NewReader("set /b '1\r2\r\n3'\nget --json /b"), 0, `"1\r2\n3"`)
}
