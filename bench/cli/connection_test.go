//go:build full && unix

package cli

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/server/servertest"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
)

func TestRefusedConnectionIsExplained(t *testing.T) {
	t.Parallel()
	// The scenarios that create keys first are not checked for the exact number, because the server may still count those connections.
	for line, want := range map[string]string{
		"idle -c 30":                      "connection 21 of 30 to ",
		"idle -c 30 --auth digest:amy:pw": "connection 21 of 30 to ",
		"churn -c 30 --threads 3":         "connection 21 of 30 to ",
		"write -c 30":                     " of 30 to ",
		"lock -c 30":                      " of 30 to ",
		"storm --watchers 29":             " of 30 to ",
		"failover -c 30":                  " of 30 to ",
	} {
		servertest.Await(t, "the server counts only the run's sessions", func() error {
			m := servertest.Standalone(t, "maxClientCnxns=20")
			_, err := execute(append(strings.Fields(line), "--server", m.Address(), "--keys", "50", "-d", "100ms")...)
			got := fmt.Sprint(err)
			if strings.Contains(got, want+m.Address()+" was refused") &&
				strings.Contains(got, "--set maxClientCnxns=0") && strings.Contains(got, "zoo.cfg") {
				return nil
			}
			if rejected := m.Metrics()["connections_rejected_total"]; rejected > 10 { // the query for its version still had a slot
				return fmt.Errorf("%s: %d rejections: %s", line, rejected, got)
			}
			t.Errorf("%s: got %s, want %q and the remedy", line, got, want)
			return nil
		})
	}
}

func TestHelpNamesTheConnectionLimit(t *testing.T) {
	for _, c := range New().Commands() {
		if c.Flags().Lookup("pid") == nil { // the command starts its own servers
			continue
		}
		for _, name := range []string{"sessions", "watchers"} {
			if n, err := c.Flags().GetInt(name); err == nil && n >= 60 && !strings.Contains(c.Long, "maxClientCnxns") {
				t.Errorf("%s opens %d connections by default, but its help does not name maxClientCnxns", c.Name(), n)
			}
		}
	}
}

func TestServerFlagAndDefaultPort(t *testing.T) {
	for _, flag := range []string{"-s", "--server", "--servers"} {
		f, c := &flags{}, &cobra.Command{}
		f.bind(c)
		if err := c.ParseFlags([]string{flag, "zk1,zk2:2182,[::1]/app"}); err != nil {
			t.Fatal(err)
		}
		if err := f.connect(c); err != nil {
			t.Fatal(err)
		}
		if want := []string{"zk1:2181", "zk2:2182", "[::1]:2181"}; !slices.Equal(f.cfg.Servers, want) || f.cfg.Keys.Root != "/app/bench" {
			t.Errorf("%s: got %v and the root %s, want %v and /app/bench", flag, f.cfg.Servers, f.cfg.Keys.Root, want)
		}
	}
}

func TestEnvironmentNeverSelectsTheServers(t *testing.T) {
	home := t.TempDir()
	dir := filepath.Join(home, "troupe")
	contexts := []byte("[prod]\nserver=zk3\n[web]\nadmin=zk3:8080\n")
	if err := errors.Join(os.Mkdir(dir, 0o700), os.WriteFile(filepath.Join(dir, "profiles"), contexts, 0o600)); err != nil {
		t.Fatal(err)
	}
	t.Setenv("XDG_CONFIG_HOME", home)
	for _, c := range []struct{ variables, args, want string }{
		{"TROUPE_SERVER=zk1", "", "$TROUPE_SERVER does not select"},
		{"TROUPE_SERVER=zk1", "-q --json -", "$TROUPE_SERVER does not select"},
		{"TROUPE_CONTEXT=prod", "", "$TROUPE_CONTEXT does not select"},
		{"TROUPE_ADMIN=zk1:8080", "", "$TROUPE_ADMIN does not select"},
		{"TROUPE_SERVER=127.0.0.1:2181 TROUPE_TLS_TRUST_STORE=ca.pem", "", "$TROUPE_SERVER does not select"},
		{"TROUPE_SERVER=127.0.0.1:2181", "", "[127.0.0.1:2181]"},
		{"TROUPE_SERVER=zk1", "-s zk2", "[zk2:2181]"},
		{"TROUPE_SERVER=zk1", "--context prod", "[zk3:2181]"},
		{"", "--context web", "has no server"},
	} {
		t.Run(c.variables+" "+c.args, func(t *testing.T) {
			for pair := range strings.FieldsSeq(c.variables) {
				name, value, _ := strings.Cut(pair, "=")
				t.Setenv(name, value)
			}
			f, command := &flags{}, &cobra.Command{}
			f.bind(command)
			if err := command.ParseFlags(strings.Fields(c.args)); err != nil {
				t.Fatal(err)
			}
			err := f.connect(command)
			got := fmt.Sprint(f.cfg.Servers)
			if err != nil {
				got = err.Error()
			}
			if !strings.Contains(got, c.want) || (err != nil && !errors.As(err, new(cmdline.UsageError))) {
				t.Errorf("got %s, want %s", got, c.want)
			}
		})
	}
	t.Setenv("TROUPE_SERVER", "zk1")
	missing := filepath.Join(home, "missing", "file")
	if _, err := execute("record", missing, "--listen", "127.0.0.1:0"); !errors.As(err, new(cmdline.UsageError)) {
		t.Errorf("record: %v", err)
	}
}
