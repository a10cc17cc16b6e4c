//go:build full && unix

package width

import (
	"bufio"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"

	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// The row client/Create is the same work without a stage.
var stageRows = []row{
	{"stage/ratelimit", requests, withStage("ratelimit", "stage.ratelimit.rate=1000000"), createEach, storedAt("/t")},
	{"stage/audit", requests, withAudit, createEach, isAudited},
	{"stage/schema", requests, withStage("schema").then(addSchema), createEach, rejectsInvalidValue},
	{"stage/feed", requests, withStage("feed"), createAndReadFeed, namesAll},
	{"stage/webhook", requests, withReceiver("webhook"), createAndReceive, namesAll},
	{"stage/admission", requests, withReceiver("admission"), createAndReceive, namesAll},
}

func withStage(id string, keys ...string) input {
	return func(f *fixture) { f.start(servertest.Options{}, append([]string{"stages=" + id}, keys...)...) }
}

func withAudit(f *fixture) { withStage("audit", "stage.audit.file="+f.file("audit"))(f) }

func isAudited(f *fixture, _ string) bool {
	servertest.Eventually(f, "the audit log has all items", func() bool {
		log, err := os.ReadFile(f.file("audit"))
		return err == nil && namesAll(f, string(log))
	})
	return true
}

func addSchema(f *fixture) string {
	f.create("/json-schemas", nil)
	f.create("/json-schemas/t", []byte(`{"path":"/t/*","schema":{"required":["host"],"properties":{"port":{"maximum":65535}}}}`))
	return ""
}

func rejectsInvalidValue(f *fixture, _ string) bool {
	_, err := f.client.Create(f.ctx, "/t/invalid", []byte("{}"), client.Persistent)
	return client.RejectionOf(err) != nil
}

// withReceiver starts a stage that posts to an HTTP server, which allows every write.
func withReceiver(id string) input {
	return func(f *fixture) {
		f.posted = make(chan string, 2*f.n+10)
		receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body) // the row's check notices a truncated body
			f.posted <- string(body)
			_, _ = io.WriteString(w, `{"allowed":true}`)
		}))
		f.closers = append(f.closers, receiver.Close)
		key := "stage." + id
		withStage(id, key+".url="+receiver.URL, key+".secret=whsec_"+strings.Repeat("abcd", 8))(f)
		if id == "webhook" { // it omits the changes before its position exists
			servertest.Await(f, "the webhook starts", func() error { return errorOf(f.client.Exists(f.ctx, "/zookeeper/consumers/webhook")) })
		}
	}
}

// createAndCollect creates the items, and returns the results of next up to the one that names the last item.
func (f *fixture) createAndCollect(next func() string) string {
	createEach(f)
	var all strings.Builder
	for part := ""; !strings.Contains(part, f.names[f.n-1]); {
		part = next()
		all.WriteString(part)
	}
	return all.String()
}

func createAndReceive(f *fixture) string {
	return f.createAndCollect(func() string { return servertest.Receive(f, "the stage posts", f.posted) })
}

func createAndReadFeed(f *fixture) string {
	httpClient := http.Client{Timeout: servertest.Timeout}
	response, err := httpClient.Get("http://" + f.server.AdminAddress() + "/feed?path=/t&timeline=any&after=" + f.client.LastZxid().String())
	f.ok(err)
	defer response.Body.Close()
	events := bufio.NewReader(response.Body)
	return f.createAndCollect(func() string {
		line, err := events.ReadString('\n')
		f.ok(err)
		return line
	})
}
