package connect

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/pflag"
)

// TestCurrentContext checks that the current context applies only if nothing else selects an ensemble, so that its credentials are
// never sent to a different one.
func TestCurrentContext(t *testing.T) {
	profiles := "[prod]\nserver=prod\nauth=digest:a:1\nprotected=true\n[test]\nserver=test\n"
	for name, c := range map[string]struct {
		args      string
		variables map[string]string
		named     bool
		want      string
	}{
		"nothing said":        {"", nil, false, "prod prod"},
		"a server":            {"--server x", nil, false, "x "},
		"an admin port":       {"--admin x", nil, false, "local "},
		"another context":     {"--context test", nil, false, "test test"},
		"a server's variable": {"", map[string]string{"TROUPE_SERVER": "x"}, false, "x "},
		"a variable":          {"", map[string]string{"TROUPE_CONTEXT": "test"}, false, "test test"},
		"its former name":     {"", map[string]string{"TROUPE_PROFILE": "test"}, false, "test test"},
		"other variables":     {"", map[string]string{"TROUPE_AUTH": "ip:x"}, false, "prod prod"},
		"a program with load": {"", nil, true, "local "},
	} {
		set := pflag.NewFlagSet("", pflag.ContinueOnError)
		servers := set.String("server", "local", "")
		set.String("admin", "", "")
		f := Add(set, nil)
		f.Named, f.Getenv, f.Profiles = c.named, func(name string) string { return c.variables[name] }, write(t, "profiles", profiles)
		if err := f.Use("prod"); err != nil {
			t.Fatal(err)
		}
		if err := set.Parse(strings.Fields(c.args)); err != nil {
			t.Fatal(err)
		}
		to, err := f.Connection()
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if got := *servers + " " + to.Context.Name; got != c.want || (to.Context.Name == "prod") != to.Context.Current ||
			to.Context.Current != to.Context.Protected || to.Context.Name == "" && len(to.Auth) > 0 {
			t.Errorf("%s: %q, want %q; %+v, %d credentials", name, got, c.want, to.Context, len(to.Auth))
		}
	}
}

// TestOtherContext checks that flags and variables for the main ensemble do not apply to another context.
func TestOtherContext(t *testing.T) {
	set := pflag.NewFlagSet("", pflag.ContinueOnError)
	f := Add(set, nil)
	f.Getenv = func(name string) string { return map[string]string{"TROUPE_SERVER": "x", "TROUPE_AUTH": "ip:x"}[name] }
	f.Profiles = write(t, "profiles", "[prod]\nserver=prod/app\nadmin=prod:80\nauth=digest:a:1\n[none]\n")
	if err := set.Parse([]string{"--auth", "ip:y"}); err != nil {
		t.Fatal(err)
	}
	to, err := f.Other("prod")
	if err != nil {
		t.Fatal(err)
	}
	if to.Servers != "prod/app" || to.Admin != "prod:80" || len(to.Auth) != 1 || string(to.Auth[0].Auth) != "a:1" {
		t.Errorf("%+v", to)
	}
	if _, err := f.Other("none"); err == nil || !strings.Contains(err.Error(), "has no server setting") {
		t.Errorf("a context without a server: %v", err)
	}
}

// TestGuard checks that modifying requests are rejected in a read-only context and without consent.
func TestGuard(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "done") }))
	defer server.Close()
	refused := errors.New("refused")
	for _, c := range []struct {
		of     Context
		method string
		query  string
		want   error
	}{
		{Context{}, http.MethodPost, "", refused}, {Context{}, http.MethodGet, "", nil}, {Context{}, http.MethodPost, "?dry_run=true", nil},
		{Context{ReadOnly: true}, http.MethodPost, "", ErrUnchanged}, {Context{ReadOnly: true}, http.MethodGet, "", nil},
	} {
		r, err := http.NewRequest(c.method, server.URL+c.query, nil)
		if err != nil {
			t.Fatal(err)
		}
		answer, err := c.of.Guard(NewHTTP(nil, nil), func() error { return refused }).Do(r)
		if !errors.Is(err, c.want) {
			t.Errorf("%+v: %v", c, err)
		}
		if err == nil {
			answer.Body.Close()
		}
	}
}

// TestSavedContext checks that a saved context holds the flags' values, with absolute paths, and that an error leaves the file
// unchanged.
func TestSavedContext(t *testing.T) {
	set := pflag.NewFlagSet("", pflag.ContinueOnError)
	f := AddSettings(set)
	f.Profiles = write(t, "profiles", "# ours\n[prod]\nserver=old\ncolor=red\n")
	if err := set.Parse(strings.Fields("--server new --protected --auth digest:a:geheim --auth ip:1 --tls-trust-store ca.pem")); err != nil {
		t.Fatal(err)
	}
	notes, err := f.Save("prod", []string{"color"})
	if err != nil || len(notes) != 1 {
		t.Fatalf("notes %q, error %v", notes, err)
	}
	ca, err := filepath.Abs("ca.pem")
	if err != nil {
		t.Fatal(err)
	}
	want := "# ours\n[prod]\nserver = new\nauth = digest:a:geheim\nauth = ip:1\ntls-trust-store = " + ca + "\nprotected = true\n"
	if text, _ := os.ReadFile(f.Profiles); string(text) != want {
		t.Errorf("saved %q, want %q", text, want)
	}
	for _, name := range []string{"my prod", "a]b", ""} {
		if _, err := f.Save(name, nil); err == nil {
			t.Errorf("the name %q is accepted", name)
		}
	}
	if text, _ := os.ReadFile(f.Profiles); string(text) != want {
		t.Errorf("after mistakes there is %q", text)
	}
}

func TestShownHidesPasswords(t *testing.T) {
	for _, c := range [][3]string{
		{"server", "zk1", "zk1"}, {"auth", "digest:ann:a:b", "digest:ann:***"}, {"auth", "x509:key", "x509:***"}, {"auth", "geheim", "***"},
		{"auth", "digest:ann", "digest:ann"}, {"auth", "ip:1", "ip:1"}, {"sasl-password", "geheim", "***"},
	} {
		if got := Shown(Setting{Key: c[0], Value: c[1]}); got != c[2] {
			t.Errorf("%s = %s is shown as %s, want %s", c[0], c[1], got, c[2])
		}
	}
}
