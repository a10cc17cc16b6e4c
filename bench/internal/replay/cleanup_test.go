//go:build full && unix

package replay

import (
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/bench/internal/owned"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

const (
	headerLine = `{"format":"troupe-recording","version":1}` + "\n"
	createLine = `{"type":"request","at_us":1,"session":"0x1","answered_us":2,"zxid":7,"op":"create","path":"/a","created":"/a"}` + "\n"
)

func TestCleanupKeepsNodesOfOtherClients(t *testing.T) {
	address := servertest.Standalone(t).Address()
	other, passes := servertest.Connect(t, address), 0
	_, err := Run(t.Context(), settings(address), func() io.Reader {
		if passes++; passes == 2 {
			must(other.Create(t.Context(), "/replay/foreign", nil, client.Persistent))
		}
		return strings.NewReader(headerLine + createLine)
	})
	names, _, listErr := other.Children(t.Context(), "/replay")
	if !errors.Is(err, errForeignNodes) || !slices.Equal(names, []string{"foreign"}) {
		t.Errorf("got %v; the root has %v, %v", err, names, listErr)
	}
}

func TestKeptNodesAreRecognizedByALaterCleanup(t *testing.T) {
	cfg, trail := settings(servertest.Standalone(t).Address()), &owned.Trail{}
	cfg.Keep, cfg.Copies = true, 2
	must(Run(owned.WithTrail(t.Context(), trail), cfg, func() io.Reader {
		return strings.NewReader(script(
			`a "op":"create","path":"/q/n-","mode":2,"size":100,"created":"/q/n-0000000007"`,
			`a "op":"setData","path":"/","size":3`,
			`a "op":"setACL","path":"/q"`,
		))
	}))
	c := &owned.Conn{Servers: cfg.Servers, Timeout: cfg.ReplyTimeout}
	defer c.Close()
	if got := must(c.Remove(t.Context(), cfg.Root)); got.Deleted != 7 || got.Foreign > 0 || !slices.Contains(trail.Roots(), cfg.Root) {
		t.Errorf("got %+v and the trail %v", got, trail.Roots())
	}
}

func TestEditedAndJoinedRecordings(t *testing.T) {
	cfg := settings(servertest.Standalone(t).Address())
	if report, err := play(t, cfg, "\ufeff"+headerLine+"\r\n"+createLine+"\n"); err != nil || report.Answers != 1 {
		t.Errorf("a byte order mark and empty lines give %v", err)
	}
	_, err := play(t, cfg, strings.Repeat(headerLine+createLine, 2))
	if err == nil || !strings.Contains(err.Error(), "line 3 starts another") {
		t.Errorf("joined recordings give %v", err)
	}
}
