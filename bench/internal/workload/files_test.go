//go:build full && unix

package workload

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"strings"
	"testing"
	"time"
)

func gzipText(text string) string {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	_, _ = w.Write([]byte(text))
	_ = w.Close()
	return b.String()
}

func TestDefinitionFollowsTheLoad(t *testing.T) {
	text := onePhase("4s", "rate: 20, steps: [{op: get, watch: true}, {op: multi, ops: [set]}]")
	wide := strings.Join(strings.Split(text, ""), "\x00")
	for same, edits := range map[bool][][2]string{
		true: {
			{text, gzipText(text)}, {text, "\xff\xfe" + wide + "\x00"}, {text, gzipText("\xfe\xff\x00" + wide)},
			{"true", `"true"`}, {"true", "'Yes'"},
			{"children: 10", "<<: [{size: 100, children: 3}, {size: 7}], children: 10"}, {"op: get", "<<: {<<: {op: get}}"},
			{"tree:", "# note\nname: x\ndescription: y\nthresholds: [{max: 1s}]\ntree:"}, {"4s", "4000 ms"},
			{"rate: 20", "rate: 30"}, {"count: 2", "count: 3"},
		},
		false: {
			{"10", "[2, 5]"}, {"10", "10, size: 101"}, {"10", "10, acl: 2"}, {"10", "10, name-length: 12"}, {"true", `"false"`},
			{"true", "true, on-event: again"}, {"get", "get, pick: zipf"}, {"get", "get, count: 2"}, {"get", "exists"}, {"steps", "mix"},
			{"[set]", "[{op: set, size: 1}]"}, {"20", "{from: 0, to: 40}"}, {"20", "20, window: 2"}, {"20", "20, ramp-up: 1s"},
			{"20", "20, repeat: 9"}, {"20", "20, connect: true"}, {"count: 2", "count: 2, session-timeout: 5s"}, {"4s", "5s"},
			{"phases:", "phases:\n- {name: pause, measure: false, duration: 1s}"},
		},
	} {
		for _, edit := range edits {
			if got := mustParse(t, strings.Replace(text, edit[0], edit[1], 1)).definition(); (got == mustParse(t, text).definition()) != same {
				t.Errorf("%q: the definition is the same: %t", edit[1], !same)
			}
		}
	}
	if got, want := mustParse(t, text).definition(), "workload 1d649f4757d0"; got != want {
		t.Errorf("got %q, but saved results contain %q", got, want)
	}
}

func TestRefusedFilesNameTheCause(t *testing.T) {
	nested := func(format string) string {
		text := "a0: &a0 {k: v}\n"
		for i := range 100 {
			text += fmt.Sprintf("a%[1]d: &a%[1]d "+format+"\n", i+1, i)
		}
		return text
	}
	for text, want := range map[string]string{
		nested("[*a%[2]d, *a%[2]d]"):                  "aliases expand",
		nested("{<<: [*a%[2]d, *a%[2]d]}"):            "aliases expand",
		"clients: &c {<<: *c}":                        "w.yaml:1: alias *c is cyclic",
		"clients: {<<: 1}":                            "invalid merge key",
		"<<: {name: a, name: b}":                      "duplicate key",
		gzipText(minimal)[:40]:                        "gzip data is truncated",
		gzipText(gzipText(minimal)):                   "compressed twice",
		gzipText(strings.Repeat(" ", maxFileBytes+1)): "larger than the maximum",
		"\xfd7zXZ\x00":                                "not with gzip",
		"a\x00\x00\x00":                               "UTF-32",
		minimal + "on-error: retry":                   "one of stop, continue",
	} {
		_, err := parse("w.yaml", []byte(text), 1)
		wantError(t, text, err, want)
	}
}

func TestWorkloadsThatCannotFit(t *testing.T) {
	for _, c := range []struct{ tree, activity, want string }{
		{"children: [1000, 1000], name-length: 4096", "steps: [get]", "for nodes"},
		{"children: 20000, name-length: 4096", "steps: [get]", "the child list of a parent in subtree t has 78 MiB"},
		{"", "repeat: 10000, steps: [create]", "the child list"},
		{"", "repeat: 10000, steps: [create, delete]", ""},
		{"", "repeat: 100000, steps: [{op: create, mode: ephemeral}, close]", ""},
		{"", "steps: [create]", ""},
		{"size: 1MB", "steps: [{op: multi, ops: [{op: set, count: 10000}]}]", "a request of 9.3 GiB"},
		{"size: 100kB", "window: 100, steps: [set]", "for outstanding requests"},
		{"size: 100kB", "window: 100, repeat: 1, steps: [set]", ""},
		{"size: 100kB", "rate: 10000, steps: [set]", ""},
		{"size: 10MB", "steps: [get]", "for clients and their replies"},
		{"children: 100000", "repeat: 100000, steps: [{op: get, watch: true}]", "for watches"},
	} {
		text := strings.NewReplacer("{children: 10}", "{"+c.tree+"}", "count: 2", "count: 1000").Replace(onePhase("1h", c.activity))
		wantError(t, text, mustParse(t, text).fits(1<<30, "the test"), c.want)
	}
	for _, name := range Names() {
		w, err := Load(name)
		if err == nil {
			err = w.Validate()
		}
		wantError(t, name, err, "")
	}
}

func TestNeeds(t *testing.T) {
	got := mustParse(t, onePhase("", "repeat: 50, steps: [{op: create, size: 2MiB}, {op: set, size: 1MiB}, get]")).Needs()
	for _, want := range []string{"210 MiB for data on each server", "request: 2.0 MiB", "reply: 1.0 MiB", "jute.maxbuffer must be raised"} {
		if !strings.Contains(got, want) {
			t.Errorf("%q lacks %q", got, want)
		}
	}
}

func TestWithEqualsAnEditedFile(t *testing.T) {
	const second = "- {name: q, duration: %s, run: [{clients: c, rate: %d, steps: [get]}]}"
	for _, c := range []struct {
		file            string
		rate            float64
		duration        time.Duration
		edited, refusal string
	}{
		{onePhase("4s", "steps: [get]"), 50, 0, onePhase("4s", "rate: 50, steps: [get]"), ""},
		{onePhase("", "window: 2, repeat: 9, steps: [get]"), 50, time.Second, onePhase("1s", "window: 2, rate: 50, steps: [get]"), ""},
		{
			onePhase("4s", "rate: {from: 10, to: 100}, ramp-up: 2s, steps: [get]") + fmt.Sprintf(second, "9s", 100), 50, time.Second,
			onePhase("1s", "rate: {from: 5, to: 50}, ramp-up: 500ms, steps: [get]") + fmt.Sprintf(second, "1s", 50), "",
		},
		{
			onePhase("", "steps: [set]") + fmt.Sprintf(second, "9s", 100), 50, time.Second,
			onePhase("", "steps: [set]") + fmt.Sprintf(second, "1s", 50), "",
		},
		{onePhase("", "lockstep: true, steps: [set]"), 50, 0, "", "lockstep"},
		{onePhase("", "steps: [close]"), 0, time.Second, "", "ends each session once"},
		{onePhase("", "ramp-up: 2s, steps: [get]"), 0, time.Second, "", "ramp-up"},
		{minimal, -1, 0, "", "invalid --rate"},
		{minimal, 0, -1, "", "invalid --duration"},
	} {
		w := mustParse(t, c.file)
		got, err := w.With(c.rate, c.duration)
		if wantError(t, c.file, err, c.refusal); err != nil {
			continue
		}
		if got.definition() != mustParse(t, c.edited).definition() || got.topRate() != c.rate {
			t.Errorf("%s: the result differs from %s", c.file, c.edited)
		}
		if w.definition() != mustParse(t, c.file).definition() {
			t.Errorf("%s: the original has changed", c.file)
		}
	}
}
