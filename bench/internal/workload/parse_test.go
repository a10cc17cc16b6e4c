//go:build full && unix

package workload

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/bench/keyspace"
)

const minimal = `tree:
  a: {children: 10, size: 20}
clients:
  g: {count: 2}
phases:
  - name: p
    run:
      - clients: g
        steps:
          - {op: get}
`

func mustParse(t *testing.T, text string) *Workload {
	t.Helper()
	w, err := parse("w.yaml", []byte(text), 1)
	if err != nil {
		t.Fatal(err)
	}
	return w
}

func TestErrorsNameTheFileAndLine(t *testing.T) {
	const op = "{op: get}\n"
	for _, c := range []struct{ old, new, want string }{
		{minimal, "# nothing\n", "w.yaml: the workload is empty"},
		{minimal, "- a\n", "w.yaml:1: invalid workload (a list)"},
		{op, op + "---\na: b\n", "w.yaml:11: unexpected second YAML document"},
		{"  g:", "\tg:", "w.yaml:4: invalid YAML: the line is indented with a tab"},
		{"  g:", "  g: # \xe4 \n  ", "w.yaml:4: invalid YAML: the line is not valid UTF-8"},
		{"  g:", "\u00a0 g: a:", "w.yaml:4: invalid YAML: the line contains a no-break space"},
		{"tree:", "```yaml\ntree:", "w.yaml:1: invalid YAML: the line is a Markdown code fence"},
		{"count", "cuont", `w.yaml:4: unknown key "cuont"`},
		{"count: 2", "count: 2, count: 3", `w.yaml:4: duplicate key "count"`},
		{"count: 2", "count: 0", `w.yaml:4: invalid count "0"`},
		{"count: 2", "count: 2.5", `w.yaml:4: invalid count "2.5"`},
		{"count: 2", "count: [2]", "w.yaml:4: invalid count (a list)"},
		{"children: 10", "children: [100000, 100000]", "w.yaml:2: subtree a brings the tree to more than"},
		{"children: 10", "children: []", "w.yaml:2: invalid children (an empty list)"},
		{"size: 20", `size: "1,5kB"`, "w.yaml:2: invalid size"},
		{"size: 20", "size: {min: 9, max: 3}", "w.yaml:2: invalid size: min (9) is greater than max (3)"},
		{"  a:", "  a/b:", "w.yaml:2: invalid subtree name"},
		{"name: p", "name: p\n    duration: 10", "w.yaml:7: invalid duration"},
		{"name: p", "name: p\n    measure: false", "w.yaml:6: no phase is measured"},
		{"clients: g", "clients: h", `w.yaml:8: invalid clients "h": must be one of g`},
		{"clients: g", "clients: g\n        rate: {from: 1, to: 2}", "w.yaml:9: invalid rate: a ramp requires"},
		{"clients: g", "clients: g\n        rate: .nan", "w.yaml:9: invalid rate"},
		{"clients: g", "clients: g\n        lockstep: true\n        window: 2", "w.yaml:10: window cannot be combined with lockstep"},
		{"steps:\n          - {op: get", "mix:\n          - {op: get, weight: 0", "w.yaml:10: invalid mix"},
		{op, "{op: read}\n", `w.yaml:10: invalid op "read"`},
		{op, "{op: get, tree: b}\n", `w.yaml:10: invalid tree "b"`},
		{op, "{op: set, watch: true}\n", `w.yaml:10: unknown key "watch"`},
		{op, "{op: get, on-event: again}\n", "w.yaml:10: on-event requires"},
		{op, "{op: get, watch: true, on-event: set}\n", `w.yaml:10: invalid op "set"`},
		{op, "&loop {op: multi, ops: [*loop]}\n", "w.yaml:10: alias *loop is cyclic"},
		{op, "{op: get, watch: true}\n          - add-watch\n", "w.yaml:11: client group g sets both"},
		{op, op + "thresholds: [{phase: q, max: 1s}]", `w.yaml:11: invalid phase "q"`},
		{op, op + "thresholds: [{op: get}]", "w.yaml:11: invalid threshold: specify a limit"},
	} {
		_, err := parse("w.yaml", []byte(strings.Replace(minimal, c.old, c.new, 1)), 1)
		if err == nil || !strings.HasPrefix(err.Error(), c.want) {
			t.Errorf("%q: got %v, want %s", c.new, err, c.want)
		}
	}
}

func TestWindowsFilesAreAccepted(t *testing.T) {
	want := mustParse(t, minimal).Summary()
	utf16 := "\xff\xfe" + strings.Join(strings.Split(minimal, ""), "\x00") + "\x00"
	for _, text := range []string{"\ufeff" + strings.ReplaceAll(minimal, "\n", "\r\n"), utf16, "---\n" + minimal + "---\n"} {
		if got := mustParse(t, text).Summary(); got != want {
			t.Errorf("%q: got %s, want %s", text, got, want)
		}
	}
}

func TestScaleKeepsEveryCountPositive(t *testing.T) {
	w, err := mustParse(t, minimal).Scaled(0.2)
	if err != nil || w.clients() != 1 || !slices.Equal(w.trees[0].fanout, []int{2}) || w.phases[0].activities[0].repeat != 1 {
		t.Errorf("got %+v, %v", w, err)
	}
}

func TestSizesFollowTheirWeights(t *testing.T) {
	w := mustParse(t, strings.Replace(minimal, "size: 20", "size: [{bytes: 1KiB, weight: 9}, {min: 1, max: 2}]", 1))
	counts, random := map[int]int{}, keyspace.NewRandom(1)
	for range 10_000 {
		counts[w.trees[0].size.draw(random)]++
	}
	if len(counts) != 3 || counts[1024] < 8800 || counts[1] < 400 || counts[2] < 400 {
		t.Errorf("got %v", counts)
	}
}

func TestTheManualsExampleIsValid(t *testing.T) {
	page, err := os.ReadFile("../../../cmd/troupe/manual/formats.md")
	if err != nil {
		t.Fatal(err)
	}
	_, example, _ := strings.Cut(string(page), "```yaml\n")
	example, _, _ = strings.Cut(example, "```")
	mustParse(t, example)
	for _, name := range kindNames {
		if !strings.Contains(string(page), "`"+name+"`") {
			t.Errorf("the manual does not mention %s", name)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, name := range Names() {
		w, err := Load(name)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(w.Text())
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		if _, err := parse("w.yaml", data, 1); err != nil && !strings.HasPrefix(err.Error(), "w.yaml:") {
			t.Errorf("the error does not name the file: %v", err)
		}
	})
}
