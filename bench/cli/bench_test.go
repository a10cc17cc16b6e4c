//go:build full && unix

package cli

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/server/servertest"
)

func TestMain(m *testing.M) { servertest.Main(m) }

// execute runs one command line and returns what it printed.
func execute(arguments ...string) (string, error) {
	c := New()
	var out bytes.Buffer
	c.SetOut(&out)
	c.SetErr(&out)
	c.SetArgs(arguments)
	err := c.Execute()
	return out.String(), err
}

func TestEchoPrintsJSON(t *testing.T) {
	t.Parallel()
	out, err := execute("echo", "-c", "2", "-w", "4", "-d", "100ms", "--warmup", "0s", "--json", "-", "-q")
	if err != nil {
		t.Fatal(err, out)
	}
	var results []load.Result
	if err := json.Unmarshal([]byte(out), &results); err != nil {
		t.Fatalf("%v in %s", err, out)
	}
	if len(results) != 1 || results[0].Scenario != "echo" || results[0].Sessions != 2 || results[0].Window != 4 {
		t.Errorf("got %+v", results)
	}
}

func TestEchoPrintsATableAndWritesJSON(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "echo.json")
	out, err := execute("echo", "-c", "1", "-d", "100ms", "--warmup", "0s", "--json", file, "-q")
	if err != nil || !strings.Contains(out, "ops/s") {
		t.Errorf("%v: %s", err, out)
	}
	if b, err := os.ReadFile(file); err != nil || !json.Valid(b) {
		t.Errorf("%v: %s", err, b)
	}
}

// TestLeftover: what a run leaves on the server is removed by the command that it names.
func TestLeftover(t *testing.T) {
	t.Parallel()
	m := servertest.Standalone(t)
	out, err := execute("read", "-s", m.Address(), "-n", "100", "--keys", "20000", "--root", "/of/mine")
	if err != nil {
		t.Fatal(err, out)
	}
	_, line, found := strings.Cut(out, "/of/mine remains on the server; to remove it: troupe bench ")
	if !found {
		t.Fatalf("nothing is said of what stays: %s", out)
	}
	if out, err := execute(strings.Fields(line)...); err != nil {
		t.Fatal(err, out)
	}
	if nodes, _, err := m.Connect().Children(t.Context(), "/"); err != nil || len(nodes) != 1 {
		t.Errorf("the server holds %v, %v; want /zookeeper alone", nodes, err)
	}
}

func TestWrongValuesNameTheRange(t *testing.T) {
	ensemble := []string{"compare", "--only", "troupe", "--troupe", "true", "-o", t.TempDir(), "--ensemble"}
	for want, arguments := range map[string][]string{
		"ensemble size 2: must be 3 to":         append(ensemble[:len(ensemble):len(ensemble)], "2"),
		"keys to fill -5: must be 0":            append(ensemble[:len(ensemble):len(ensemble)], "3", "--fill", "-5"),
		"window 0: must be 1 to":                {"read", "-w", "0"},
		"percentage of reads 101: must be 0 to": {"mixed", "--reads", "101"},
		"rate -1: must be 0.001":                {"read", "--rate", "-1"},
		"requires at least 2 sessions":          {"lock", "-c", "1"},
		"kind \"odd\": must be plain":           {"create", "--kind", "odd"},
		"sets per transaction 0: must be":       {"multi", "--sets", "0"},
		"distribution \"odd\": must be":         {"list", "--dist", "odd"},
		"servers 99: must be 1 to 9":            {"grow", "--only", "troupe", "--troupe", "true", "--servers", "99"},
		"must be host:port":                     {"read", "-s", "non:sen:se"},
		"must be zookeeper or troupe":           {"compare", "--only", "etcd"},
		"key 5: must be 0 to 4":                 {"start", "--keys", "5", "--key", "5", "--", "false"},
		"find the binary to measure":            {"compare", "--only", "troupe", "--troupe", "/does/not/exist"},
		"must be a number of bytes":             {"clean", "--size", "-1"},
	} {
		if out, err := execute(arguments...); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v: got %v, want %q\n%s", arguments, err, want, out)
		}
	}
}

// Everything that the help promises must be there.
func TestEveryScenarioHasHelp(t *testing.T) {
	for _, c := range New().Commands() {
		if c.Short == "" || c.RunE == nil {
			t.Errorf("%s has no description or does nothing", c.Name())
		}
	}
}
