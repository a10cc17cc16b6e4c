//go:build full

package commands

import (
	"context"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/server/client"
)

// TestEdit checks that edits are saved if that is safe, and are otherwise kept in the temporary file.
func TestEdit(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	c, err := client.Connect(t.Context(), client.Options{Servers: []string{cmdtest.StartServer(t)}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if _, err := c.Create(t.Context(), "/e", nil, client.Persistent); err != nil {
		t.Fatal(err)
	}
	for _, tc := range []struct {
		before, written, after string
		meanwhile              bool
		want                   string // a substring of the error
	}{
		{`{"a":1}`, "{\"a\":2}\n", `{"a":2}`, false, ""},
		{`{"a":1}`, `{"a":2`, `{"a":1}`, false, "the data was JSON"},
		{"1", "one\n", "one", false, ""},
		{"two\nlines\n", "one line\n", "one line\n", false, ""},
		{"old", "mine", "theirs", true, "another client"},
	} {
		if _, err := c.Set(t.Context(), "/e", []byte(tc.before), -1); err != nil {
			t.Fatal(err)
		}
		env := &Env{Client: c, Edit: func(file string) error {
			if tc.meanwhile {
				if _, err := c.Set(t.Context(), "/e", []byte("theirs"), -1); err != nil {
					return err
				}
			}
			return os.WriteFile(file, []byte(tc.written), 0o600)
		}}
		err := run(t.Context(), env, "edit /e")
		if fmt.Sprint(err) != "<nil>" && tc.want == "" || !strings.Contains(fmt.Sprint(err), tc.want) {
			t.Errorf("%q: %v, want %q", tc.written, err, tc.want)
		}
		if data, _, err := c.Get(t.Context(), "/e"); err != nil || string(data) != tc.after {
			t.Errorf("%q: the node has %q (%v), want %q", tc.written, data, err, tc.after)
		}
		if tc.want == "" {
			continue
		}
		kept, err := os.ReadFile(regexp.MustCompile(`/\S+troupe-edit-\d+`).FindString(err.Error()))
		if err != nil || string(kept) != tc.written {
			t.Errorf("%q is not kept: %q, %v", tc.written, kept, err)
		}
	}
}

// printer is a writer that sends each write to a channel, unless the channel is nil.
type printer chan string

func (p printer) Write(text []byte) (int, error) {
	if p != nil {
		p <- string(text)
	}
	return len(text), nil
}

// TestWatch checks that each change is printed with the new value and that the watch is removed afterwards.
func TestWatch(t *testing.T) {
	lines := make(chan string, 100)
	var take func(client.Event)
	opts := client.Options{Servers: []string{cmdtest.StartServer(t)}, OnEvent: func(e client.Event) {
		if take != nil {
			take(e)
		}
	}}
	c, err := client.Connect(t.Context(), opts)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	for _, line := range []string{"create /w one", "create /w/below"} {
		if err := run(t.Context(), &Env{Client: c, Out: printer(nil)}, line); err != nil {
			t.Fatal(err)
		}
	}
	env := &Env{Client: c, Out: printer(lines), Flush: func() error { return nil }, Events: func(f func(client.Event)) func() {
		take = f
		return func() {}
	}}
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	ended := make(chan error)
	go func() { ended <- run(ctx, env, "watch /w") }()
	for i, want := range []string{"/w version 0: one\n", "/w version 1: two\n", "/w version 2: three\n"} {
		if got := <-lines; !strings.HasSuffix(got, want) {
			t.Errorf("printed %q, want %q", got, want)
		}
		if i < 2 {
			if _, err := c.Set(t.Context(), "/w", []byte([]string{"two", "three"}[i]), -1); err != nil {
				t.Fatal(err)
			}
		}
	}
	stop()
	if err := <-ended; err != nil {
		t.Error(err)
	}
	if err := run(t.Context(), env, "removewatches /w"); err == nil {
		t.Error("the watch is still there")
	}
}
