package status

import (
	"bytes"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/server/status"
)

func TestActors(t *testing.T) {
	admin := embed(t, 1).Server(1).AdminAddress()
	code, out, _ := runStatus(t, "--admin", admin, "--actors")
	for _, want := range []string{`^standalone server: `, `\nprep .* sync\n`, `\nsupervision tree .*\nstandalone .*\n  request `} {
		if code != 0 || !regexp.MustCompile(want).MatchString(out) {
			t.Errorf("exit code %d, and no match for %q in:\n%s", code, want, out)
		}
	}
	_, out, _ = runStatus(t, "--admin", admin, "--actors", "--json")
	var a status.Actors
	if err := json.Unmarshal([]byte(out), &a); err != nil || len(a.Edges) == 0 {
		t.Errorf("%v: %s", err, out)
	}
}

func TestActorsOfAnEarlierRelease(t *testing.T) {
	earlier := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/actors" {
			http.NotFound(w, r)
		}
	}))
	defer earlier.Close()
	code, out, _ := runStatus(t, "--admin", earlier.URL, "--actors", "--json")
	if code != 1 || !strings.Contains(out, `"earlier": true`) || !strings.Contains(out, "runs an earlier release") {
		t.Errorf("exit code %d: %s", code, out)
	}
}

func TestActorsText(t *testing.T) {
	failure := &status.ActorFailure{At: time.Unix(0, 0).UTC(), Message: "two\nlines\x1b[2J"}
	var out bytes.Buffer
	(&command{}).writeActors(&out, &status.Actors{
		Member: 1, State: status.Leader, Nodes: []status.ActorNode{{ID: "learnerhandler-3", State: "up", Detail: "ack 60 ms"}},
		Bottleneck: &status.Bottleneck{Node: "learnerhandler-3", Reason: "It is slow.", Member: 3},
		Tree:       []status.ActorTree{{Name: "peer", Count: 1, Children: []status.ActorTree{{Name: "prep", Restarts: 2, LastFailure: failure}}}},
	})
	for _, want := range []string{
		`is learnerhandler-3. It is slow.\n  next: troupe status --actors 3\n`, `BOTTLENECK, ack 60 ms\n`,
		`\n  prep \(stopped\) +2 +1970-01-01T00:00:00Z two.+lines[^\x1b]+\n$`,
	} {
		if !regexp.MustCompile(want).Match(out.Bytes()) {
			t.Errorf("no match for %q in:\n%s", want, &out)
		}
	}
}
