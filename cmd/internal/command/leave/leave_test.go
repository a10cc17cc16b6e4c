//go:build full

package leave

import (
	"net/http"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/server/servertest"
)

func TestLeave(t *testing.T) {
	e := servertest.Start(t, servertest.Options{Voters: 3, Keys: servertest.Keys("reconfigEnabled=true")})
	runLeave := func(args ...string) (string, error) {
		r := cmdtest.Run(t, New(), append(args, "--admin", e.Members[0].AdminAddress())...)
		return r.Stdout, r.Err
	}
	if _, err := runLeave("3"); err == nil || !strings.Contains(err.Error(), "--yes") {
		t.Errorf("nobody was asked: %v", err)
	} else if !strings.Contains(err.Error(), "Remove server 3 at 127.0.0.1:") {
		t.Errorf("the question does not name the host: %v", err)
	}
	if _, err := runLeave("127.0.0.1", "--yes"); err == nil || !strings.Contains(err.Error(), "matches 3 members") {
		t.Errorf("a host of three members: %v", err)
	}
	for _, query := range []string{"?id=3", "?member=", "?member=256"} {
		if r := e.Members[0].HTTP(http.MethodPost, "/leave"+query, ""); r.Status != http.StatusBadRequest {
			t.Errorf("%s: status %d", query, r.Status)
		}
	}
	const removed = "server 3 is no longer a member\nvoters     1, 2\n"
	if out, err := runLeave(e.Members[2].Address(), "--yes"); err != nil || !strings.Contains(out, removed) {
		t.Errorf("%v: %s", err, out)
	}
	e.Members[2].Stop()
	e.AwaitServing() // the removal of a leader causes an election
	if _, err := runLeave("3", "--yes"); err == nil || !strings.Contains(err.Error(), "server 3 is not a member") {
		t.Errorf("a second time: %v", err)
	}
	for _, args := range [][]string{{"--above", "0"}, {"--above", "1", "2"}} {
		if _, err := runLeave(append(args, "--yes")...); err == nil || !strings.Contains(err.Error(), "--above requires") {
			t.Errorf("%v: %v", args, err)
		}
	}
	if out, err := runLeave("--above", "2", "--yes"); err != nil || strings.Contains(out, "no longer a member") {
		t.Errorf("no member above 2: %v: %s", err, out)
	}
	if _, err := runLeave("--above", "1"); err == nil || !strings.Contains(err.Error(), "Remove the servers 2 ") {
		t.Errorf("without confirmation: %v", err)
	}
}
