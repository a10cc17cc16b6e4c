package command

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

const (
	hostileName  = "a\u202eb" // the server rejects C0 and C1 characters in paths
	hostileValue = "\x1b]0;title\x07\u009b2J\x7f\u202e"
)

// runOnTerminal runs troupe with its output on a pseudo-terminal, and returns the bytes that the terminal received.
func runOnTerminal(t *testing.T, variables []string, args ...string) string {
	t.Helper()
	p := cmdtest.Self(t, args...).Env("PAGER=cat").Env(variables...)
	p.Cmd.Dir = "" // the path of the manual is relative
	return p.StartOnTerminal().Wait().Output
}

// checkEscaped checks that out shows the hostile text, and only as escapes.
func checkEscaped(t *testing.T, args []string, out string) {
	t.Helper()
	raw := strings.Contains(out, "\x1b]") || strings.ContainsAny(out, "\x07\x7f\u009b\u202e") || !utf8.ValidString(out)
	if raw || !strings.Contains(strings.ToLower(out), `\u202e`) {
		t.Errorf("troupe %q printed %q", args, out)
	}
}

func TestHostileDataOnTerminal(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	m := servertest.Start(t, servertest.Options{OnDisk: true}).Members[0]
	c := m.Connect()
	const path, binary = "/" + hostileName, hostileValue + "\xff\x9b"
	zxids := map[string]string{}
	for node, value := range map[string]string{path: hostileValue, path + "2": binary} {
		if _, err := c.Create(t.Context(), node, []byte(value), client.Persistent); err != nil {
			t.Fatal(err)
		}
		_, stat, err := c.Get(t.Context(), node)
		if err != nil {
			t.Fatal(err)
		}
		zxids[node] = stat.Mzxid.String()
	}
	variables := []string{"TROUPE_SERVER=" + m.Address(), "TROUPE_ADMIN=" + m.AdminAddress()}
	backup := filepath.Join(t.TempDir(), hostileName)
	for _, args := range [][]string{
		{"cli", "get", path}, {"cli", "get", path + "2"}, {"cli", "--json", "get", path}, {"cli", "-o", "yaml", "get", path},
		{"cli", "-o", "table", "ls", "/"}, {"cli", "tree", "/"}, {"cli", "export", path}, {"cli", "get", path + "/missing"},
		{"cli", "--auth", "digest:" + hostileValue + ":password", "whoami"},
		{"history", path}, {"history", path, "--json"}, {"history", path + "2", "--value", zxids[path+"2"]},
		{"undelete", path + "/missing", "--dry-run"}, {"backup", "save", backup}, {"backup", "inspect", backup, "--json"},
		{"log", "dump", m.DataDir(), "--data", "--json"},
	} {
		checkEscaped(t, args, runOnTerminal(t, variables, args...))
	}
	var node struct{ Data string }
	out := runOnTerminal(t, variables, "cli", "--json", "get", path)
	if json.Unmarshal([]byte(out), &node) != nil || node.Data != hostileValue {
		t.Errorf("the JSON on a terminal has another meaning: %q", out)
	}
	if out := cmdtest.Self(t, "history", path+"2", "--value", zxids[path+"2"]).Env(variables...).Run(); out.Code != 0 || out.Output != binary {
		t.Errorf("a pipe received %q", out)
	}
	for _, args := range [][]string{{"backup", "save", "-"}, {"status", "--bundle", "-"}} {
		if out := runOnTerminal(t, append(variables, "TERM=dumb"), args...); !strings.Contains(out, "terminal") {
			t.Errorf("troupe %q was not refused: %q", args, out)
		}
	}
}

func TestHostileServerOnTerminal(t *testing.T) {
	t.Parallel()
	admin := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost {
			w.WriteHeader(http.StatusConflict)
		}
		member := map[string]any{"id": 1, "host": hostileValue, "role": hostileValue, "state": hostileValue, "not_ready": hostileValue}
		response := map[string]any{
			"verdict": hostileValue, "members": []any{member}, "changes": []any{map[string]any{"change": hostileValue, "user": hostileValue}},
		}
		if r.Method == http.MethodPost {
			response = map[string]any{"error": hostileValue}
		}
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(response) // a failure shows in the command's output
	}))
	defer admin.Close()
	for _, args := range [][]string{
		{"status"}, {"status", "--json"}, {"roll", "--dry-run"}, {"roll", "--dry-run", "--json"}, {"history", "/"}, {"leave", "1", "--yes"},
	} {
		checkEscaped(t, args, runOnTerminal(t, nil, append(args, "--admin", admin.Listener.Addr().String())...))
	}
}

func TestOwnColorsReachTheTerminal(t *testing.T) {
	t.Parallel()
	if out := runOnTerminal(t, []string{"TERM=xterm"}, "help", "object-storage"); !strings.Contains(out, "\x1b[0m") {
		t.Errorf("the page has no colors: %.200q", out)
	}
}

// TestBannerStaysOutOfJSONLog checks that the banner is printed only if standard output does not carry the JSON log.
func TestBannerStaysOutOfJSONLog(t *testing.T) {
	t.Parallel()
	for _, shared := range []bool{true, false} {
		var out cmdtest.Output
		p, m := prepareServe(t, &out)
		if !shared {
			p.Cmd.Stderr = nil
		}
		p.Start()
		address := regexp.QuoteMeta(m.Address())
		out.AwaitMatch(t, "clients.*"+address+"|"+address+".*clients")
		terminate(t, p)
		banner := slices.ContainsFunc(slices.Collect(strings.Lines(out.String())), func(line string) bool { return !json.Valid([]byte(line)) })
		if banner == shared {
			t.Errorf("shared stream %v: banner %v\n%s", shared, banner, &out)
		}
	}
}
