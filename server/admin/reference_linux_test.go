package admin_test

import (
	"context"
	"flag"
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v4"

	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/admin"
	"github.com/troupekeeper/troupe/server/client"
)

var updateReference = flag.Bool("update", false, "regenerate the manual's references of routes and metrics")

const updateCommand = "go test ./server/admin -run TestReference -update"

// TestReference checks that the manual's references match the routes and metrics of running servers. In case these servers lack an
// optional feature, it also searches the source. It runs only on Linux, because the metrics of the process differ between systems.
func TestReference(t *testing.T) {
	receiver := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	t.Cleanup(receiver.Close)
	secret := "whsec_" + strings.Repeat("dGVzdHMg", 4)
	standalone := embed(t, server.EmbedOptions{Keys: map[string]string{
		"backup.dir": t.TempDir(), "keeper.compatible": "true",
		"maxClientMemory": "67108864", "stages": "admission,feed,ratelimit,schema,webhook",
		"stage.admission.url": receiver.URL, "stage.admission.path": "/unused", "stage.admission.secret": secret,
		"stage.webhook.url": receiver.URL, "stage.webhook.secret": secret,
	}})
	// A loaded machine must not reach these timeouts.
	timeouts := map[string]string{"initLimit": "300", "syncLimit": "300", "failover.leaderTimeout": "30000"}
	ensemble := embed(t, server.EmbedOptions{Servers: 2, Observers: 1, Keys: timeouts})
	servers := []*admin.Server{adminOf(standalone.Server(1))}
	for n := 1; n <= ensemble.Len(); n++ {
		servers = append(servers, adminOf(ensemble.Server(n)))
	}
	t.Run("routes", func(t *testing.T) { checkPage(t, "http-api", "HTTP API reference", "routes", routesPage(t, servers)) })
	t.Run("metrics", func(t *testing.T) {
		useNamespace(t, connect(t, standalone))
		connect(t, ensemble) // a new session is a transaction, which gives the leader its metrics per learner
		checkPage(t, "metrics", "Metrics reference", "metrics", metricsPage(t, servers))
	})
}

func connect(t *testing.T, servers *server.Embedded) *client.Client {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	c, err := client.Connect(ctx, client.Options{Servers: servers.Addresses(), Wait: true, Timeout: time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c
}

// await calls check until it returns nil, and fails the test with the last error after a minute.
func await(t *testing.T, check func() error) {
	t.Helper()
	deadline := time.After(time.Minute)
	for err := check(); err != nil; err = check() {
		select {
		case <-time.After(20 * time.Millisecond):
		case <-deadline:
			t.Fatal(err)
		}
	}
}

func checkPage(t *testing.T, topic, title, source, body string) {
	if t.Failed() {
		return
	}
	file := "../../cmd/troupe/manual/" + topic + ".md"
	want := fmt.Sprintf("# %s\n\n<!-- Generated from the server and server/admin/testdata/%s.yaml: %s -->\n%s",
		title, source, updateCommand, body)
	if *updateReference {
		if err := os.WriteFile(file, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if text, err := os.ReadFile(file); err != nil || string(text) != want {
		t.Errorf("%s is out of date (%v); run: %s", file, err, updateCommand)
	}
}

func readSections[S any](t *testing.T, file string) (sections []S) {
	f, err := os.Open(file)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	d := yaml.NewDecoder(f)
	d.KnownFields(true)
	if err := d.Decode(&sections); err != nil {
		t.Fatalf("%s: %v", file, err)
	}
	return sections
}

func writeSection(b *strings.Builder, title, intro string, columns []string, rows [][]string) {
	if title != "" {
		fmt.Fprintf(b, "\n## %s\n", title)
	}
	if intro != "" {
		fmt.Fprintf(b, "\n%s\n", strings.TrimSpace(intro))
	}
	if len(rows) > 0 {
		fmt.Fprintf(b, "\n| %s |\n%s|\n", strings.Join(columns, " | "), strings.Repeat("|---", len(columns)))
	}
	for _, row := range rows {
		fmt.Fprintf(b, "| %s |\n", strings.Join(row, " | "))
	}
}

var escapeMarkdown = strings.NewReplacer("<", `\<`, "*", `\*`, "|", `\|`).Replace

// codeList formats names as code, separated by commas.
func codeList(names ...string) string {
	if len(names) == 0 {
		return ""
	}
	return "`" + strings.Join(names, "`, `") + "`"
}

// notServer matches the directories below server that hold clients and test support.
var notServer = regexp.MustCompile(`^(adminport|client|connect|interop|testdata|.*test)$`)

// inSource returns the first group of each match in the non-test Go files at or below the paths. It fails if nothing matches.
func inSource(t *testing.T, pattern string, paths ...string) (found []string) {
	expression := regexp.MustCompile(pattern)
	for _, root := range paths {
		err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
			switch {
			case err != nil:
				return err
			case d.IsDir() && notServer.MatchString(d.Name()):
				return fs.SkipDir
			case filepath.Ext(path) != ".go" || strings.HasSuffix(path, "_test.go"):
				return nil
			}
			text, err := os.ReadFile(path)
			for _, m := range expression.FindAllSubmatch(text, -1) {
				found = append(found, string(m[1]))
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if len(found) == 0 {
		t.Fatalf("nothing in %v matches %s", paths, pattern)
	}
	return found
}
