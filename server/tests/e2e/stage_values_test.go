package e2e_test

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/feature/console"
	"github.com/troupekeeper/troupe/server/servertest"
	"github.com/troupekeeper/troupe/server/tool/subtree"
)

// hexCodec stores the values below /app in hexadecimal. Encoding twice, or not at all, changes what clients read.
var hexCodec = custom.Codec{ID: "hex", Path: "/app", New: func(*custom.Env) (encode, decode custom.Transform, err error) {
	encode = func(_ string, data []byte) ([]byte, error) { return fmt.Appendf(nil, "0x%x", data), nil }
	decode = func(_ string, data []byte) (plain []byte, err error) {
		if string(data) != "0x" {
			_, err = fmt.Sscanf(string(data), "0x%x", &plain)
		}
		return plain, err
	}
	return encode, decode, nil
}}.Spec()

const plainValue, storedValue = "plain", "0x706c61696e"

// valueRoutes is a server with hexCodec and the node /app/a, which has plainValue.
type valueRoutes struct {
	*servertest.Member
	t     *testing.T
	c     *client.Client
	zxid  messages.Zxid // of the creation of /app/a
	audit string
	env   atomic.Pointer[custom.Env] // of a stage, for reading the tree
}

// envStage returns a stage that provides v.env.
func (v *valueRoutes) envStage() custom.Spec {
	return custom.Spec{ID: "env", Place: custom.BeforePrep, New: func(env *custom.Env) (custom.Stage, error) {
		v.env.Store(env)
		return custom.StageFunc(func(batch []custom.Item) []custom.Item { return batch }), nil
	}}
}

func startValueRoutes(t *testing.T, more ...custom.Spec) *valueRoutes {
	t.Helper()
	v := &valueRoutes{t: t, audit: filepath.Join(t.TempDir(), "audit.log")}
	v.Member = servertest.Start(t, servertest.Options{
		Keys: servertest.Keys("stages=feed", "extendedTypesEnabled=true", "audit.enable=true", "stage.audit.file="+v.audit,
			"DigestAuthenticationProvider.superDigest=super:lK75jTNcA+U9vtVEw5vB51mj/w4=", "admin.rateLimiterIntervalInMS=0", "console.write=true"),
		Stages: append([]custom.Spec{hexCodec, v.envStage()}, more...),
	}).Members[0]
	v.c = v.Connect(asAnn)
	createWithACL(t, v.c, "/app", "")
	createWithACL(t, v.c, "/app/a", plainValue)
	stat, err := v.c.Exists(t.Context(), "/app/a")
	v.must(err)
	v.zxid = stat.Czxid
	return v
}

func (v *valueRoutes) must(err error) {
	v.t.Helper()
	if err != nil {
		v.t.Fatal(err)
	}
}

func (v *valueRoutes) request(method, path, body string) string {
	v.t.Helper()
	r := v.HTTP(method, path, body, "Authorization", "digest super:secret")
	if r.Status != http.StatusOK {
		v.t.Fatalf("%s: %d %s", path, r.Status, r.Body)
	}
	return r.Body
}

// shows checks which form of the value a route returns, as text or in base64. An empty want means neither.
func (v *valueRoutes) shows(route, text, want string) {
	v.t.Helper()
	for _, form := range []string{plainValue, storedValue} {
		has := strings.Contains(text, form) || strings.Contains(text, base64.StdEncoding.EncodeToString([]byte(form)))
		if has != (form == want) {
			v.t.Errorf("%s: got %s, want the value %q", route, text, want)
		}
	}
}

// holds checks that a node's value has been encoded exactly once.
func (v *valueRoutes) holds(path string) {
	v.t.Helper()
	data, _, err := v.c.Get(v.t.Context(), path)
	v.must(err)
	v.env.Load().Read(func(t *tree.Tree) {
		if n, _ := t.LookupString(path); string(data) != plainValue || string(n.Data()) != storedValue {
			v.t.Errorf("%s: a client reads %q, and the tree has %q", path, data, n.Data())
		}
	})
}

// TestRoutesThatReturnValues checks which routes return replaced values; see custom.Item.ReplaceValue.
func TestRoutesThatReturnValues(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	ctx, commits := servertest.Context(t), make(chan string, 1)
	v := startValueRoutes(t, custom.Spec{ID: "reader", Place: custom.AfterCommit, New: func(*custom.Env) (custom.Stage, error) {
		return custom.StageFunc(func(batch []custom.Item) []custom.Item {
			for i := range batch {
				if batch[i].Path() == "/app/a" && batch[i].Op().Base() == messages.OpCreate {
					commits <- string(batch[i].Changes()[0].Data)
				}
			}
			return batch
		}), nil
	}})
	v.holds("/app/a")
	var found, exported bytes.Buffer
	v.must(v.c.Walk(ctx, "/", client.WalkOptions{Find: client.Find{Value: []byte("lai")}, Data: true}, func(n *client.Walked) error {
		_, err := found.Write(n.Data)
		return err
	}))
	v.shows("find", found.String(), plainValue)
	_, err := subtree.Export(ctx, subtree.Place{Client: v.c, Path: "/app"}, &exported)
	v.must(err)
	v.shows("export", exported.String(), plainValue)
	v.shows("console", v.request("GET", "/console/api/node?path=/app/a", ""), plainValue)
	if got := v.request("GET", "/console/api/find?path=/&value=lai", ""); !strings.Contains(got, "/app/a") {
		t.Errorf("the console's search returned %s", got)
	}

	v.shows("a stage at AfterCommit", servertest.Receive(t, "the commit", commits), storedValue)
	done := errors.New("enough")
	feed := client.FeedOptions{Servers: []string{v.AdminAddress()}, Path: "/app/a", Resume: true}
	if err := client.Feed(ctx, feed, func(event *client.FeedEvent) error {
		v.shows("feed", string(event.Changes[0].Data), storedValue)
		return done
	}); !errors.Is(err, done) {
		t.Error(err)
	}

	enqueue(t, v.c, "/app/lock-", plainValue)
	v.shows("the console's locks", v.request("GET", "/console/api/locks?path=/app", ""), "")
	v.shows("the console's changes", v.nextChange(), "")
	servertest.Eventually(t, "the audit log has the write", func() bool {
		text, err := os.ReadFile(v.audit)
		v.shows("audit log", string(text), "")
		return err == nil && bytes.Contains(text, []byte("/app/a"))
	})
}

func TestPastValuesAreDecoded(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	ctx := servertest.Context(t)
	v := startValueRoutes(t)
	backup := v.request("GET", "/backup", "")
	previews := func(change string) {
		for _, route := range []string{"/restore/subtree?path=/app&dry_run=true", "/restore?dry_run=true"} {
			v.shows(route+" "+change, v.request("POST", route, backup), plainValue)
		}
	}
	_, err := v.c.Set(ctx, "/app/a", []byte("other"), -1)
	v.must(err)
	previews("that changes a node")
	_, err = v.c.Set(ctx, "/app/a", []byte(plainValue), -1)
	v.must(err)
	v.must(v.c.Delete(ctx, "/app/a", -1))
	previews("that adds a node")
	for _, route := range []string{
		"/history?path=/app/a", "/history?path=/&all", "/history/value?path=/app/a&zxid=" + v.zxid.String(), "/history/deleted?path=/app/a",
	} {
		v.shows(route, v.request("GET", route, ""), plainValue)
		v.shows(route+" without the admin role", v.HTTP("GET", route, "", "X-Forwarded-For", "192.0.2.1").Body, "")
	}
	backup = v.request("GET", "/backup", "")
	createWithACL(t, v.c, "/app/b", plainValue)
	previews("that deletes a node")
}

// nextChange sets /app/a in the console's editor, and returns what the console's list of changes shows.
func (v *valueRoutes) nextChange() string {
	v.t.Helper()
	page := consolePage{t: v.t, base: "http://" + v.AdminAddress()}
	r, err := http.NewRequestWithContext(servertest.Context(v.t), http.MethodGet, page.base+"/console/api/changes?path=/app", http.NoBody)
	v.must(err)
	stream, err := http.DefaultClient.Do(r)
	v.must(err)
	defer stream.Body.Close()
	lines := json.NewDecoder(stream.Body)
	var line console.ChangesLine
	v.must(lines.Decode(&line)) // the watch is set
	page.wants("node/set", `{"path":"/app/a","version":0,"data":"`+base64.StdEncoding.EncodeToString([]byte(plainValue))+`"}`, http.StatusOK)
	v.holds("/app/a")
	for len(line.Changes) == 0 {
		v.must(lines.Decode(&line))
	}
	return fmt.Sprintf("%+v", line)
}

func TestCopiesAndRestoresEncodeOnce(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	ctx, v := servertest.Context(t), startValueRoutes(t)
	_, err := v.c.CreateWith(ctx, "/app/ttl", []byte(plainValue), client.CreateOptions{Mode: client.PersistentTTL, TTL: time.Hour})
	v.must(err)
	v.holds("/app/ttl")

	var exported bytes.Buffer
	_, err = subtree.Export(ctx, subtree.Place{Client: v.c, Path: "/app/a"}, &exported)
	v.must(err)
	file, err := subtree.OpenFile(ctx, "export", func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(exported.Bytes())), nil })
	v.must(err)
	admin := v.Connect(func(o *client.Options) {
		o.Auth = []client.Auth{{Scheme: messages.SchemeDigest, Auth: []byte("super:secret")}}
	})
	for path, c := range map[string]*client.Client{"/app/created": v.c, "/app/put": admin} {
		plan, err := subtree.Compare(ctx, file, subtree.Place{Client: c, Path: path}, func(subtree.Change) error { return nil })
		v.must(err)
		_, err = plan.Apply(ctx, subtree.ApplyOptions{})
		v.must(err)
		if v.holds(path); plan.Counters != (c == admin) {
			t.Errorf("%s: the import used puts: %v", path, plan.Counters)
		}
	}

	backup := v.request("GET", "/backup", "")
	_, err = v.c.Set(ctx, "/app/a", []byte("changed"), -1)
	v.must(err)
	v.request("POST", "/undelete?path=/app/a&as=/app/earlier&at="+v.zxid.String(), "")
	v.holds("/app/earlier")
	v.must(v.c.Delete(ctx, "/app/created", -1))
	v.request("POST", "/undelete?path=/app/created", "")
	v.holds("/app/created")
	v.must(v.c.Delete(ctx, "/app/put", -1))
	v.request("POST", "/restore/subtree?path=/app", backup)
	v.holds("/app/a")
	v.holds("/app/put")
}

func TestResubmittedWriteIsEncodedOnce(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	var first atomic.Bool
	held := make(chan string, 1)
	holdFirst := custom.Spec{ID: "hold", Place: custom.BeforePrep, Limit: 10 * servertest.Timeout}
	holdFirst.Filter = func(custom.Settings) custom.Filter { return custom.Filter{Paths: []string{"/app"}} }
	holdFirst.New = func(*custom.Env) (custom.Stage, error) {
		return custom.StageFunc(func(batch []custom.Item) []custom.Item {
			if batch[0].Path() != "/app" || first.Swap(true) {
				return batch
			}
			held <- string(batch[0].Changes()[0].Data)
			return nil
		}), nil
	}
	ctx, v := servertest.Context(t), &valueRoutes{t: t}
	e := servertest.Start(t, servertest.Options{Voters: 3, Faults: true, Stages: []custom.Spec{hexCodec, holdFirst}})
	v.c = e.Follower().Connect()
	create := &jute.CreateRequest{Path: "/app", Data: []byte(plainValue), ACL: messages.WorldACL(messages.PermAll)}
	call := v.c.Send(messages.OpCreate, client.CreateRecord(messages.OpCreate, *create))
	v.shows("the next stage", servertest.Receive(t, "the leader holds the write", held), storedValue)
	e.Leader().Kill()
	// If the election outlasts failover.holdClients, the client repeats the write instead of its server.
	servertest.Await(t, "the write is committed", func() error {
		err := call.Wait(ctx)
		if err == nil || errors.Is(err, messages.ErrNodeExists) {
			return nil
		}
		call = v.c.Send(messages.OpCreate, client.CreateRecord(messages.OpCreate, *create))
		return err
	})
	servertest.Await(t, "the node can be read", func() error {
		data, _, err := v.c.Get(ctx, "/app")
		if err == nil {
			v.shows("getData", string(data), plainValue)
		}
		return err
	})
}
