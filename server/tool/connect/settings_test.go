package connect

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig/certtest"
	"github.com/troupekeeper/troupe/server/config"
)

// given holds the user's input from the command line and other sources.
type given struct {
	args      string
	variables map[string]string
	profiles  string
	answer    string // answer to the password prompt
}

// connect resolves the connection and summarizes it in one line: the command's own flags, whether TLS is on, and the credentials.
func (g given) connect(t *testing.T) (string, *Connection, error) {
	t.Helper()
	set := pflag.NewFlagSet("", pflag.ContinueOnError)
	set.String("servers", "local", "")
	set.String("admin", "", "")
	f := Add(set, map[string]string{server: "servers"})
	f.Getenv = func(name string) string { return g.variables[name] }
	f.Profiles = write(t, "profiles", g.profiles)
	if g.answer != "" {
		f.Ask = func(string) (string, error) { return g.answer, nil }
	}
	if err := set.Parse(strings.Fields(g.args)); err != nil {
		t.Fatal(err)
	}
	c, err := f.Connection()
	if err != nil {
		return "", nil, err
	}
	servers, _ := set.GetString("servers")
	text := fmt.Sprintf("%s tls=%v", servers, c.TLS != nil)
	for _, a := range c.Auth {
		text += " " + a.Scheme + ":" + string(a.Auth)
	}
	return text, c, nil
}

func write(t *testing.T, name, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestWhatCountsFirst(t *testing.T) {
	ca := certtest.New(t, "authority").Trust()
	profiles := "[prod]\nserver=prod\ntls-trust-store=" + ca + "\nauth=digest:a:1\nauth=digest:b:2\n[plain]\nserver=plain\n"
	zookeeper := write(t, "client.cfg", "zookeeper.client.secure=true\nzookeeper.ssl.trustStore.location="+ca)
	credentials := write(t, "auth", "# ours\ndigest:c:3\r\n\ndigest:d:4")
	type variables = map[string]string
	const secure, plain = "-Dzookeeper.client.secure=true", "-Dzookeeper.client.secure=false"
	for name, c := range map[string]struct {
		args      string
		variables variables
		want      string
	}{
		"nothing":                 {"", nil, "local tls=false"},
		"variables":               {"", variables{"TROUPE_SERVER": "v", "TROUPE_TLS": "true", "TROUPE_AUTH": "x:y"}, "v tls=true x:y"},
		"flags before them":       {"--servers f --tls=false", variables{"TROUPE_SERVER": "v", "TROUPE_TLS": "1"}, "f tls=false"},
		"a profile":               {"--context prod", nil, "prod tls=true digest:a:1 digest:b:2"},
		"before variables":        {"--context prod", variables{"TROUPE_TLS": "0", "TROUPE_AUTH": "x:y"}, "prod tls=true digest:a:1 digest:b:2"},
		"of a variable, behind":   {"", variables{"TROUPE_PROFILE": "prod", "TROUPE_SERVER": "v"}, "v tls=true digest:a:1 digest:b:2"},
		"of a flag instead":       {"--context plain", variables{"TROUPE_PROFILE": "prod"}, "plain tls=false"},
		"zkCli's configuration":   {"--client-configuration " + zookeeper, nil, "local tls=true"},
		"the shell's JVM":         {"", variables{"JVMFLAGS": "-Xmx1g " + secure}, "local tls=true"},
		"of two flags the last":   {"", variables{"CLIENT_JVMFLAGS": secure, "JVMFLAGS": plain}, "local tls=false"},
		"a server's key store":    {"", variables{"JVMFLAGS": "-Dzookeeper.ssl.keyStore.location=/none"}, "local tls=false"},
		"a store implies TLS":     {"--tls-trust-store " + ca, nil, "local tls=true"},
		"a file of credentials":   {"--auth ip:1 --auth-file " + credentials, nil, "local tls=false ip:1 digest:c:3 digest:d:4"},
		"a password is asked for": {"--auth digest:ann", nil, "local tls=false digest:ann:se:cret"},
	} {
		g := given{args: c.args, variables: c.variables, profiles: profiles, answer: "se:cret"}
		if got, _, err := g.connect(t); got != c.want {
			t.Errorf("%s: %q, want %q (%v)", name, got, c.want, err)
		}
	}
}

func TestErrorsNameThePlace(t *testing.T) {
	for name, c := range map[string]struct {
		given
		want string
	}{
		"credential":         {given{args: "--auth geheim"}, "--auth: expected scheme:credential"},
		"variable":           {given{variables: map[string]string{"TROUPE_TLS": "maybe"}}, `TROUPE_TLS: invalid value "maybe"`},
		"profile":            {given{args: "--context prod", profiles: "[prod]\ntls=maybe"}, `profiles:2: tls: invalid value "maybe"`},
		"unknown profile":    {given{variables: map[string]string{"TROUPE_PROFILE": "prod"}}, `TROUPE_PROFILE: context "prod" not found`},
		"store":              {given{args: "--context prod", profiles: "[prod]\ntls-trust-store=ca.pem"}, "/ca.pem"},
		"configuration":      {given{args: "--client-configuration /none"}, "/none"},
		"line of that":       {given{args: "--client-configuration " + write(t, "c", "a=b\n\\u1")}, "/c:2: malformed"},
		"credential in file": {given{args: "--auth-file " + write(t, "auth", "#\ngeheim")}, "/auth:2: expected"},
	} {
		_, _, err := c.connect(t)
		if err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "geheim") {
			t.Errorf("%s: %v, want %s", name, err, c.want)
		}
	}
}

// TestPasswordsThatOthersSee checks that exposed passwords work but produce a warning with the remedy.
func TestPasswordsThatOthersSee(t *testing.T) {
	credentials := write(t, "auth", "digest:a:geheim")
	if err := os.Chmod(credentials, 0o644); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		given
		want string
	}{
		"command line":         {given{args: "--auth digest:ann:geheim"}, "TROUPE_AUTH"},
		"nothing to hide":      {given{args: "--auth troupe:reads=fresh"}, ""},
		"variable":             {given{variables: map[string]string{"TROUPE_AUTH": "digest:ann:geheim"}}, ""},
		"file others can read": {given{args: "--auth-file " + credentials}, "chmod 600 " + credentials},
		"file they can't":      {given{args: "--auth-file " + write(t, "auth", "digest:a:geheim")}, ""},
	} {
		_, conn, err := c.connect(t)
		if err != nil {
			t.Fatal(err)
		}
		notes := strings.Join(conn.Notes, "\n")
		if !strings.Contains(notes, c.want) || (notes == "") != (c.want == "") || strings.Contains(notes, "geheim") || len(conn.Auth) != 1 {
			t.Errorf("%s: notes %q, want %q", name, notes, c.want)
		}
	}
}

func TestNoTerminalForPrompt(t *testing.T) {
	set := pflag.NewFlagSet("", pflag.ContinueOnError)
	f := Add(set, nil)
	f.Getenv = func(string) string { return "" }
	f.Ask = func(string) (string, error) { return "", ErrInterrupted }
	if err := set.Parse([]string{"--auth", "digest:ann"}); err != nil {
		t.Fatal(err)
	}
	if _, err := f.Connection(); !errors.Is(err, ErrInterrupted) {
		t.Errorf("error %v", err)
	}
}

// TestServerKeepsQuiet checks that a server does not mistake these environment variables for misspelled configuration keys.
func TestServerKeepsQuiet(t *testing.T) {
	var env []string
	for _, name := range names() {
		env = append(env, variable(name)+"=1")
	}
	_, warnings, err := config.Load("", env, map[string]string{"dataDir": t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	for _, w := range warnings {
		if strings.Contains(fmt.Sprint(w), "TROUPE_") {
			t.Error(w)
		}
	}
}

func TestContainerServerIsTheDefault(t *testing.T) {
	t.Setenv("ZOOKEEPER_CLIENT_PORT", "22181")
	image := map[string]string{"TROUPE_DEFAULTS": "dataDir=/data"}
	for want, g := range map[string]given{
		"local": {}, "127.0.0.1:22181": {variables: image}, "zk1": {variables: image, args: "--servers zk1"},
	} {
		if got, _, err := g.connect(t); err != nil || got != want+" tls=false" {
			t.Errorf("got %q, %v; want %s", got, err, want)
		}
	}
}

func TestCommentsInAContext(t *testing.T) {
	g := given{args: "--context a", profiles: "[a] # ours\nserver = zk1/app  # old: zk2\nprotected = true ; yes\nauth = digest:ann:x #y\n"}
	if got, c, err := g.connect(t); err != nil || got != "zk1/app tls=false digest:ann:x #y" || !c.Context.Protected {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestContainerServerOnAllAddresses(t *testing.T) {
	t.Setenv("ZOO_MY_ID", "1")
	t.Setenv("ZOO_DATA_DIR", t.TempDir())
	g := given{variables: map[string]string{"TROUPE_DEFAULTS": "dataDir=/data"}}
	for _, address := range []string{"2182", "0.0.0.0:2182", "[::]:2182"} {
		t.Setenv("ZOO_SERVERS", "server.1=127.0.0.1:2888:3888;"+address+" server.2=127.0.0.2:2888:3888;2181")
		if got, _, err := g.connect(t); err != nil || got != "127.0.0.1:2182 tls=false" {
			t.Errorf("%s: got %q, %v", address, got, err)
		}
	}
}
