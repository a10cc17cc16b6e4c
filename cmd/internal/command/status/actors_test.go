//go:build full

package status

import (
	"bytes"
	"encoding/json"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature/status"
)

func TestActors(t *testing.T) {
	t.Parallel()
	admin := startHealthy(t, 1).Members[0].AdminAddress()
	r := cmdtest.Run(t, New(), "--admin", admin, "--actors")
	for _, want := range []string{`^standalone server: `, `\nprep .* sync\n`, `\nsupervision tree .*\nstandalone .*\n  request `} {
		if r.Code != 0 || !regexp.MustCompile(want).MatchString(r.Stdout) {
			t.Errorf("exit code %d, and no match for %q in:\n%s", r.Code, want, r.Stdout)
		}
	}
	r = cmdtest.Run(t, New(), "--admin", admin, "--actors", "--json")
	var a status.Actors
	if err := json.Unmarshal([]byte(r.Stdout), &a); err != nil || len(a.Edges) == 0 {
		t.Errorf("%v: %s", err, r.Stdout)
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

func TestActorsTextHasOneNameForAStage(t *testing.T) {
	a := &status.Actors{Tree: []status.ActorTree{{Name: "stage rule", Node: "stage-rule", Count: 1, Children: []status.ActorTree{
		{Name: "rule actor", Node: "stage.rule", Count: 1}, {Name: "rule children", Node: "stage.rule/children", Count: 1},
	}}}}
	a.Nodes = []status.ActorNode{{ID: "stage-rule"}, {ID: "stage.rule", Step: -1}, {ID: "stage.rule/children", Step: -1}}
	a.Bottleneck = &status.Bottleneck{Node: "stage.rule/children"}
	var out bytes.Buffer
	(&command{}).writeActors(&out, a)
	if text := out.String(); strings.Count(text, "rule") != 7 || strings.Count(text, "stage-rule") != 7 {
		t.Errorf("the stage has several names in:\n%s", text)
	}
}

func TestEnsembleBottleneck(t *testing.T) {
	const none, unknown = "the ensemble has no bottleneck", "the ensemble's bottleneck is unknown"
	for _, c := range []struct { // server 2 leads
		causes, preface string
		shown           int
	}{
		{"- - -", none, 1}, {"- stage -", "", 2}, {"leader stuck leader", "", 2}, {"cpu stage limit", "", 2}, {"leader cpu -", "", 2},
		{"disk followers disk", "", 1}, {"- - disk", none, 3}, {"disk cpu -", "", 2}, {"silent - disk", "", 3},
		{"- silent -", unknown, 1}, {"leader silent -", "", 1}, {"background limit -", "", 2}, {"- - background", none, 3},
	} {
		var all []*status.Actors
		for i, cause := range strings.Fields(c.causes) {
			a := &status.Actors{Member: messages.ServerID(i + 1), State: status.Follower}
			switch cause {
			case "-":
			case "silent":
				a = status.UnknownActors(a.Member, "It did not respond.")
			case "background":
				a.Bottleneck = &status.Bottleneck{Node: "stage-feed", Cause: "stage"}
				a.Nodes = []status.ActorNode{{ID: "stage-feed", Place: "after-commit"}}
			default:
				a.Bottleneck = &status.Bottleneck{Cause: cause}
			}
			all = append(all, a)
		}
		shown, preface := ensembleBottleneck(all)
		if int(shown.Member) != c.shown || !strings.HasPrefix(preface, c.preface) || (preface == "") != (c.preface == "") {
			t.Errorf("%+v: got server %d and %q", c, shown.Member, preface)
		}
	}
}
