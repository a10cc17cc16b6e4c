//go:build full && unix

package replay

import (
	"bytes"
	"context"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/bench/figure"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

const (
	syncRoot   = `a "op":"sync","path":"/"`
	syncMarked = `a "op":"sync","path":"/marked"`
)

func TestVerdict(t *testing.T) {
	t.Parallel()
	cfg := settings(tamper(t, servertest.Standalone(t).Address(), func(frame []byte) []byte {
		if bytes.HasSuffix(frame, []byte("/marked")) {
			return append(frame[:12], "\xff\xff\xff\x9a"...)
		}
		return frame
	}))
	const skipped = `a "op":"getData","path":"/private","code":-102`
	definitions := map[string]bool{}
	for _, c := range []struct {
		file, failure string
		speed         float64
		lost          int64
	}{
		{file: script(syncRoot, skipped)},
		{file: script(syncRoot, skipped), speed: 2},
		{file: script(syncRoot, skipped, skipped), failure: "skipped (2 of 3): 2 times refused because of ACLs"},
		{file: script(syncRoot, syncMarked, syncMarked), failure: "refused 2 requests: 2 times error -102"},
		{file: script(syncRoot, `a "op":"create","path":"/big","size":2000000`), failure: "too large", lost: 1},
	} {
		cfg.Speed = c.speed
		r, err := play(t, cfg, c.file)
		if r == nil {
			t.Fatal(err)
		}
		if (r.Verdict == load.VerdictPassed) != (c.failure == "") || !strings.Contains(strings.Join(r.Failures, "\n"), c.failure) {
			t.Errorf("got %+v, want the failure %q", r.Outcome, c.failure)
		}
		if r.Answers != 1 || r.Main().Count != 1 || r.Lost != c.lost || definitions[r.Definition] {
			t.Errorf("%q: %s: %s", c.failure, r.Definition, r.Notes())
		}
		definitions[r.Definition] = true
	}
}

func TestRequestThatIsOutstandingAtAnInterruptionCounts(t *testing.T) {
	t.Parallel()
	address := servertest.Standalone(t).Address()
	for lost, verdict := range []string{load.VerdictInterrupted, load.VerdictFailed} {
		ctx, cancel := context.WithCancel(t.Context())
		cfg := settings(tamper(t, address, func(frame []byte) []byte {
			if bytes.HasSuffix(frame, []byte("/marked")) {
				if cancel(); lost > 0 {
					return frame[:2] // breaks the connection
				}
			}
			return frame
		}))
		r, err := Run(ctx, cfg, func() io.Reader { return strings.NewReader(script(syncRoot, syncMarked, syncRoot)) })
		if cancel(); r == nil {
			t.Fatal(err)
		}
		if r.Verdict != verdict || r.Lost != int64(lost) || r.Answers+r.Lost != 2 {
			t.Errorf("got %+v, want %s: %s", r.Outcome, verdict, r.Notes())
		}
	}
}

func TestStallAppearsInSeriesAndWarnings(t *testing.T) {
	counts := &tally{began: time.Now(), interval: time.Second, opening: figure.NewHistogram(), current: figure.NewHistogram()}
	counts.waited("closeSession", 8*time.Second)
	r := counts.report(Summary{}, 8*time.Second)
	if counts.addWarnings(r); len(r.Series) != 8 || !strings.Contains(r.Notes(), "8.0 s, for closeSession") {
		t.Errorf("%d intervals: %s", len(r.Series), r.Notes())
	}
}

func TestForeignNodeAtARecordedPathIsNotChanged(t *testing.T) {
	t.Parallel()
	address := servertest.Standalone(t).Address()
	other := servertest.Connect(t, address)
	const (
		create = `a "op":"create","path":"/a","created":"/a"`
		set    = `"op":"setData","path":"/a","version":-1`
		setACL = `"op":"setACL","path":"/a","version":-1`
		remove = `"op":"delete","path":"/a","version":-1`
		noNode = `,"code":-101`
	)
	for root, file := range map[string]string{
		"/created":   script(create, "a "+set, "b "+setACL, `a "op":"multi","ops":[{`+set+`}]`, "a "+remove),
		"/pipelined": strings.Replace(script(create, "a "+remove), `"at_us":11`, `"at_us":1`, 1),
		"/initial":   script("a "+set, "a "+remove),
		"/added":     script(create, `a "op":"exists","path":"/a"`+noNode),
		"/absent":    script("a "+set+noNode, "a "+setACL+noNode, "a "+remove+noNode),
		"/multi":     script(`a "op":"multi","code":-101,"ops":[{"op":"check","path":"/a","code":-101},{` + remove + `,"code":-2}]`),
	} {
		cfg, passes := settings(address), 0
		cfg.Root = root
		_, runErr := Run(t.Context(), cfg, func() io.Reader {
			if passes++; passes == 2 {
				must(other.Create(t.Context(), root+"/a", []byte("foreign"), client.Persistent))
			}
			return strings.NewReader(file)
		})
		if data, stat, err := other.Get(t.Context(), root+"/a"); runErr == nil || string(data) != "foreign" || stat.Aversion != 0 {
			t.Errorf("%s: the replay gives %v, and leaves %q, %+v, %v", root, runErr, data, stat, err)
		}
	}
}
