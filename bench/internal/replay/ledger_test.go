//go:build unix

package replay

import (
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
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

func TestCleanupDeletesNodesOfUnansweredCreates(t *testing.T) {
	c, l := servertest.Connect(t, servertest.Standalone(t).Address()), newLedger()
	for _, node := range []string{"/r", "/r/plain", "/r/n-0000000007"} {
		must(c.Create(t.Context(), node, nil, client.Persistent))
	}
	l.add("/r", nil)
	l.unanswered = map[creation]int{{"/r/plain", false}: 1, {"/r/n-", true}: 1, {"/r/missing/n-", true}: 1}
	err := l.deleteAll(t.Context(), c, func(int) {})
	if _, _, listErr := c.Children(t.Context(), "/r"); err != nil || !errors.Is(listErr, messages.ErrNoNode) {
		t.Errorf("got %v; listing the root gives %v", err, listErr)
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
