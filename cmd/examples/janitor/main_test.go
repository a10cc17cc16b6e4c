package main

import (
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/client/clienttest"
)

func TestJanitor(t *testing.T) {
	ensemble := clienttest.Start(t, 3, clienttest.WithStages(janitor))
	ctx := t.Context()
	finish := func(conn *client.Conn, path string) {
		if _, err := conn.Create(ctx, path, []byte("done"), client.Persistent); err != nil {
			t.Fatal(err)
		}
		session, err := conn.Session(ctx)
		if err == nil {
			err = session.WaitDeleted(ctx, path)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	conn := ensemble.Dial(t, client.Options{}).Conn
	for _, path := range []string{"/jobs", "/jobs/open"} {
		if _, err := conn.Create(ctx, path, nil, client.Persistent); err != nil {
			t.Fatal(err)
		}
	}
	finish(conn, "/jobs/a")

	ensemble.Stop(ensemble.Leader())
	ensemble.Leader() // waits for the election
	conn = ensemble.Dial(t, client.Options{}).Conn
	finish(conn, "/jobs/b")

	const last = "/zookeeper/stages/janitor/last"
	if value, _, err := conn.Get(ctx, last); string(value) != "/jobs/b" {
		t.Errorf("%s has the value %q, %v", last, value, err)
	}
	if _, err := conn.Set(ctx, last, nil, client.AnyVersion); !errors.Is(err, client.ErrNoAuth) {
		t.Errorf("a client's write to %s: got %v, want no auth", last, err)
	}
	if _, err := conn.Exists(ctx, "/jobs/open"); err != nil {
		t.Errorf("the unfinished job: %v", err)
	}
}

func TestTheManualShowsTheProgram(t *testing.T) {
	page, err := os.ReadFile("../../troupe/manual/custom-actors.md")
	if err != nil {
		t.Fatal(err)
	}
	program, err := os.ReadFile("main.go")
	if err != nil {
		t.Fatal(err)
	}
	_, excerpt, found := strings.Cut(string(page), "```go\nvar janitor")
	excerpt, _, _ = strings.Cut(excerpt, "```")
	if !found || !strings.Contains(string(program), excerpt) {
		t.Error("the manual page custom-actors does not show the start of the current cmd/examples/janitor/main.go")
	}
	if n := strings.Count(string(program), "\n"); n > 60 {
		t.Errorf("the program has %d lines, want at most 60", n)
	}
}
