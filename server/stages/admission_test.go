package stages_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/actors/stagetest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/stages"
)

const allow = `{"allowed": true}`

// review is a request to the admission server.
type review struct {
	hookRequest
	Operation, Path string
	Value           []byte
	OldValue        []byte `json:"old_value"`
	OldVersion      *int   `json:"old_version"`
	Restored        bool
}

func (r review) String() string {
	old := "none"
	if r.OldVersion != nil {
		old = fmt.Sprintf("%s@%d", r.OldValue, *r.OldVersion)
	}
	return fmt.Sprintf("%s %s %s>%s", r.Operation, r.Path, old, r.Value)
}

// admitter is an admission server that records its requests. By default it denies the value "bad", and responds to a value that is a JSON
// object with that object.
type admitter struct {
	decide func(http.ResponseWriter, *http.Request, review) string

	mu      sync.Mutex
	reviews []review
}

func (a *admitter) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	got, response := review{hookRequest: hookRequest{r.Header, body}}, allow
	if json.Unmarshal(body, &got) != nil || !got.signedWith(hookKey) {
		w.WriteHeader(http.StatusUnauthorized)
		return
	}
	a.mu.Lock()
	a.reviews = append(a.reviews, got)
	a.mu.Unlock()
	switch {
	case string(got.Value) == "bad":
		response = `{"allowed": false, "reason": "bad value"}`
	case a.decide != nil:
		response = a.decide(w, r, got)
	case strings.HasPrefix(string(got.Value), "{"):
		response = string(got.Value)
	}
	_, _ = io.WriteString(w, response)
}

// take returns the requests since the last call.
func (a *admitter) take() (list []review) {
	a.mu.Lock()
	defer a.mu.Unlock()
	list, a.reviews = a.reviews, nil
	return list
}

func (a *admitter) expect(t *testing.T, want string) {
	t.Helper()
	if got := fmt.Sprint(a.take()); got != want {
		t.Errorf("the admission server received %s, want %s", got, want)
	}
}

func expectValue(t *testing.T, c *stagetest.Client, path, want string) {
	t.Helper()
	if got, code := c.Get(path); got != want || code != messages.ErrOK {
		t.Errorf("%s has the value %.40q (%v), want %q", path, got, code, want)
	}
}

func TestAdmissionConformance(t *testing.T) {
	stagetest.Run(t, hookOptions(t, &admitter{}, map[string]string{"path": "/app"}), stages.Admission())
}

func TestAdmissionHasNoHoles(t *testing.T) {
	deny := &admitter{decide: func(http.ResponseWriter, *http.Request, review) string { return `{"allowed": false}` }}
	for _, root := range []string{"/", "/app", "/app/node"} {
		stagetest.ForbidsWrites(t, hookOptions(t, deny, map[string]string{"path": root}), stages.Admission(), "/app/node")
	}
}

func TestEveryOperationNeedsAdmission(t *testing.T) {
	forEachSample(t, func(t *testing.T, op messages.OpCode, s sample) {
		a := &admitter{}
		options := hookOptions(t, a, nil)
		options.KeeperCompatible = true
		c := prepare(t, stagetest.New(t, options, stages.Admission()))
		a.take()
		send(t, c, op, s.body)
		want := op.IsWrite() && op.Equivalent() != messages.OpCheck && s.path != ""
		if got := a.take(); (len(got) == 1 && got[0].Path == s.path) != want || len(got) > 1 {
			t.Errorf("for %v the admission server received %v; see server/stages/admission_writes.go", op, got)
		}
	})
}

func TestAdmissionRequestFormat(t *testing.T) {
	a := &admitter{}
	c := stagetest.NewEnsemble(t, hookOptions(t, a, nil), stages.Admission()).Followers()[0].Connect()
	wantCode(t, c.Login("alice", "any"), messages.ErrOK)
	world := messages.WorldACL(messages.PermAll)
	digest := []messages.ACL{{Perms: messages.PermRead, ID: messages.Identity{Scheme: "digest", ID: "bob:hunter2"}}}
	create := func(op messages.OpCode, path string, flags int32) []byte {
		return (&jute.CreateRequest{Path: path, ACL: world, Flags: flags, TTL: 5000}).Append(nil, op)
	}
	for _, step := range []struct {
		op   messages.OpCode
		body []byte
		want []string
	}{
		{messages.OpCreate2, create(messages.OpCreate2, "/a", 0), []string{
			`{"operation":"create","path":"/a","value":null,"old_value":null,"version":null,"old_version":null,"identities":[`,
			`{"scheme":"digest","name":"alice","verified":false}`, `"acl":[{"scheme":"world","id":"anyone","perms":"cdrwa"}]}`,
		}},
		{messages.OpSetData, (&jute.SetDataRequest{Path: "/a", Data: []byte{}, Version: -1}).Append(nil), []string{
			`{"operation":"setData","path":"/a","value":"","old_value":null,"version":-1,"old_version":0,`,
		}},
		{messages.OpSetData, (&jute.SetDataRequest{Path: "/a", Data: []byte{0, 0xff}, Version: 1}).Append(nil), []string{
			`"value":"AP8=","old_value":"","version":1,"old_version":1,`,
		}},
		{messages.OpSetACL, (&jute.SetACLRequest{Path: "/a", ACL: digest, Version: -1}).Append(nil), []string{
			`{"operation":"setACL","path":"/a","value":null,"old_value":"AP8=",`, `"acl":[{"scheme":"digest","id":"bob","perms":"r"}]`,
		}},
		{messages.OpDelete, (&jute.PathVersion{Path: "/a", Version: 2}).Append(nil), []string{
			`{"operation":"delete","path":"/a","value":null,"old_value":"AP8=","version":2,"old_version":2,`,
		}},
		{messages.OpCreate, create(messages.OpCreate, "/zookeeper", 3), []string{`"ephemeral":true,"sequential":true}`}},
		{messages.OpCreateContainer, create(messages.OpCreateContainer, "/c", stage.FlagContainer), []string{`"container":true}`}},
		{messages.OpCreateTTL, create(messages.OpCreateTTL, "/t", stage.FlagTTL), []string{`"ttl_ms":5000}`}},
		{messages.OpMulti, jute.AppendMulti(nil, []jute.MultiOp{stagetest.CreateOp("/m", ""), stagetest.DeleteOp("/m")}), []string{
			`"multi":{"index":0,"count":2}}`,
		}},
	} {
		wantCode(t, send(t, c, step.op, step.body).Err, messages.ErrOK)
		got := a.take()[0]
		for _, want := range step.want {
			if !strings.Contains(string(got.body), want) {
				t.Errorf("%v: the request %s lacks %s", step.op, got.body, want)
			}
		}
	}
}

func TestAdmissionDeniesAndReplaces(t *testing.T) {
	a := &admitter{}
	c := stagetest.NewEnsemble(t, hookOptions(t, a, map[string]string{"path": "/app", "policy": "pass"}), stages.Admission()).
		Followers()[0].Connect()
	wantCode(t, c.Create("/application", "bad"), messages.ErrOK)
	wantCode(t, c.Create("/app", "1"), messages.ErrOK)
	a.expect(t, "[create /app none>1]")
	for value, reason := range map[string]string{
		"bad":                "bad value",
		`{"allowed": false}`: "the admission server has denied the write",
		`{"allowed": false, "code": "OK", "reason": "x"}`: "x",
		`{"allowed": false, "reason": 5, "value": "!"}`:   "the admission server has denied the write",
	} {
		wantCode(t, c.Set("/app", value), messages.ErrBadArguments)
		if by := c.Rejection(); by == nil || by.Stage != "admission" || by.Reason != reason {
			t.Errorf("%s: the rejection is %+v", value, by)
		}
		expectValue(t, c, "/app", "1")
	}
	wantCode(t, c.Set("/app", `{"allowed": false, "code": "NoAuth", "reason": "not yours"}`), messages.ErrNoAuth)
	if by := c.Rejection(); by == nil || by.Reason != "not yours" {
		t.Errorf("the rejection with NoAuth is %+v", by)
	}
	for value, want := range map[string]string{
		`{"allowed": true, "value": "AP8="}`: "\x00\xff",
		`{"allowed": true, "value": ""}`:     "",
		`{"allowed": true, "value": null}`:   `{"allowed": true, "value": null}`,
	} {
		wantCode(t, c.Set("/app", value), messages.ErrOK)
		expectValue(t, c, "/app", want)
	}
}

func TestAdmissionOfAMulti(t *testing.T) {
	a := &admitter{decide: func(_ http.ResponseWriter, _ *http.Request, r review) string {
		return fmt.Sprintf(`{"allowed": true, "value": "%s"}`, map[string]string{"a": "QQ==", "b": "Qg=="}[string(r.Value)])
	}}
	c := stagetest.New(t, hookOptions(t, a, map[string]string{"path": "/app"}), stages.Admission()).Connect()
	wantCode(t, c.Multi(stagetest.CreateOp("/other", "a"), stagetest.CreateOp("/app", "a"), stagetest.CheckOp("/app", 0),
		stagetest.SetOp("/app", "b"), stagetest.DeleteOp("/app"), stagetest.CreateOp("/app", "b")), messages.ErrOK)
	a.expect(t, "[create /app none>a setData /app A@0>b delete /app B@1> create /app none>b]")
	expectValue(t, c, "/other", "a")
	expectValue(t, c, "/app", "B")

	wantCode(t, c.Multi(stagetest.SetOp("/other", "b"), stagetest.SetOp("/app", "a"), stagetest.SetOp("/app", "bad"),
		stagetest.DeleteOp("/app")), messages.ErrBadArguments)
	a.expect(t, "[setData /app B@0>a setData /app A@1>bad]")
	expectValue(t, c, "/other", "a")
	expectValue(t, c, "/app", "B")
}

// The manual's rule for a stale old value: a write that passes with version == old_version cannot overwrite another value.
func TestAdmissionWithAStaleOldValue(t *testing.T) {
	a := &admitter{}
	s := stagetest.New(t, hookOptions(t, a, nil), stages.Admission())
	c := s.Connect()
	wantCode(t, c.Create("/a", "1"), messages.ErrOK)
	a.take()
	for _, value := range []string{"2", "3"} {
		c.Ask(messages.OpSetData, (&jute.SetDataRequest{Path: "/a", Data: []byte(value), Version: 0}).Append(nil))
	}
	s.Settle()
	a.expect(t, "[setData /a 1@0>2 setData /a 1@0>3]")
	if r := c.Take(); len(r) != 2 || r[0].Err != messages.ErrOK || r[1].Err != messages.ErrBadVersion {
		t.Errorf("the replies are %v", r)
	}
}

func TestAdmissionOfAPut(t *testing.T) {
	a := &admitter{}
	c := stagetest.New(t, hookOptions(t, a, nil), stages.Admission()).Connect()
	wantCode(t, c.Create("/a", "1"), messages.ErrOK)
	a.take()
	put := func(mode jute.PutMode) {
		send(t, c, messages.OpPut, (&jute.PutRequest{Path: "/a", Mode: mode, Data: []byte("2"), Stored: true}).Append(nil))
	}
	for mode, want := range map[jute.PutMode]string{
		jute.PutChange: "[setData /a 1@0>2 setACL /a 2@1>]", jute.PutReplace: "[delete /a 1@0> create /a none>2]", jute.PutCreates: "[]",
	} {
		put(mode)
		a.expect(t, want)
	}
	put(jute.PutNew)
	if got := a.take(); len(got) != 1 || !got[0].Restored {
		t.Errorf("a stored value is not marked: %v", got)
	}
}

func TestAdmissionRejectsAValueThatIsTooLarge(t *testing.T) {
	for groups, want := range map[int]string{400_000: "jute.maxbuffer", 1_100_000: "response of the admission server is too large"} {
		a := &admitter{decide: func(http.ResponseWriter, *http.Request, review) string {
			return `{"allowed": true, "value": "` + strings.Repeat("AAAA", groups) + `"}`
		}}
		c := stagetest.New(t, hookOptions(t, a, map[string]string{"policy": "pass"}), stages.Admission()).Connect()
		wantCode(t, c.Create("/a", ""), messages.ErrBadArguments)
		if reason := c.Rejection().Reason; !strings.Contains(reason, want) {
			t.Errorf("the reason is %q, want %q", reason, want)
		}
	}
}

func TestAdmissionDoesNotPostMisleadingPaths(t *testing.T) {
	a := &admitter{}
	c := stagetest.New(t, hookOptions(t, a, nil), stages.Admission()).Connect()
	for _, path := range []string{"/a/../b", "/a//b", "/a/", "/a\x00b"} {
		wantCode(t, c.Create(path, "1"), messages.ErrBadArguments)
	}
	if got := a.take(); len(got) != 0 {
		t.Errorf("the admission server received %v", got)
	}
}

func TestAdmissionFailures(t *testing.T) {
	type handler = func(http.ResponseWriter, *http.Request, review) string
	respond := func(status int, body string) handler {
		return func(w http.ResponseWriter, _ *http.Request, _ review) string {
			w.Header().Set("Location", "/hook?token=hunter2")
			w.WriteHeader(status)
			return body
		}
	}
	hang := func(_ http.ResponseWriter, r *http.Request, _ review) string {
		<-r.Context().Done()
		return allow
	}
	for name, test := range map[string]struct {
		decide handler
		want   string
	}{
		"status":   {respond(500, allow), "500 Internal Server Error"},
		"redirect": {respond(307, allow), "redirect"},
		"empty":    {respond(200, ""), "not a JSON object"},
		"trailing": {respond(200, allow+"hunter2"), "not a JSON object"},
		"null":     {respond(200, "null"), `"allowed"`},
		"missing":  {respond(200, `{"reason": "hunter2"}`), `"allowed"`},
		"text":     {respond(200, `{"allowed": "true"}`), `"allowed"`},
		"plain":    {respond(200, `{"allowed": true, "value": "hunter2"}`), "base64"},
		"array":    {respond(200, `{"allowed": true, "value": [1]}`), "base64"},
		"closed":   {func(http.ResponseWriter, *http.Request, review) string { panic(http.ErrAbortHandler) }, "failed to post"},
		"slow":     {hang, "Timeout"},
		"slow body": {func(w http.ResponseWriter, r *http.Request, got review) string {
			_ = http.NewResponseController(w).Flush()
			return hang(w, r, got)
		}, "Timeout"},
	} {
		for policy, want := range map[string]messages.ErrCode{"": messages.ErrSystemError, "pass": messages.ErrOK} {
			t.Run(name+"/"+policy, func(t *testing.T) {
				var log strings.Builder
				options := hookOptions(t, &admitter{decide: test.decide}, nil)
				if options.Log = &log; policy != "" {
					options.Settings["policy"] = policy
				}
				if test.want == "Timeout" {
					options.Settings["timeout"] = "20ms"
				}
				s := stagetest.New(t, options, stages.Admission())
				c := s.Connect()
				wantCode(t, c.Create("/a", "1"), want)
				status, stats := s.Status("admission")
				if !strings.Contains(status.LastFailure, test.want) && !strings.Contains(status.LastFailure, "deadline exceeded") {
					t.Errorf("the last failure is %q, want %q", status.LastFailure, test.want)
				}
				if status.State != "up" || stats.Failures.Load() != 1 || status.Counters["errors"] != 1 ||
					(status.Counters["unchecked"] == 1) != (policy == "pass") {
					t.Errorf("the status is %+v", status)
				}
				shown := fmt.Sprint(status, c.Rejection(), &log)
				if strings.Contains(shown, "hunter2") || !strings.Contains(shown, "failed to process") {
					t.Errorf("the status and the log are %s", shown)
				}
			})
		}
	}
}

// With the policy pass, an operation that makes the admission server fail must not carry a denied one through.
func TestAdmissionChecksTheRestOfAMultiAfterAFailure(t *testing.T) {
	c := stagetest.New(t, hookOptions(t, &admitter{}, map[string]string{"policy": "pass"}), stages.Admission()).Connect()
	wantCode(t, c.Multi(stagetest.CreateOp("/a", "{"), stagetest.CreateOp("/b", "bad")), messages.ErrBadArguments)
}

func TestAdmissionRejectsAMultiThatExceedsTheLimit(t *testing.T) {
	a := &admitter{decide: func(_ http.ResponseWriter, r *http.Request, got review) string {
		if got.Path == "/slow" {
			<-r.Context().Done()
		}
		return allow
	}}
	c := stagetest.New(t, hookOptions(t, a, map[string]string{"policy": "pass", "limit": "1s"}), stages.Admission()).Connect()
	wantCode(t, c.Multi(stagetest.CreateOp("/a", ""), stagetest.CreateOp("/slow", ""), stagetest.CreateOp("/b", "bad")),
		messages.ErrSystemError)
	if reason := c.Rejection().Reason; !strings.Contains(reason, "only 1 of the 3") {
		t.Errorf("the reason is %q", reason)
	}
}

func TestAdmissionDoesNotPostTheServersOwnWrites(t *testing.T) {
	a := &admitter{}
	s := stagetest.New(t, hookOptions(t, a, nil), stages.Admission())
	c, owner := s.Connect(), s.Connect()
	ttl := jute.CreateRequest{Path: "/ttl", ACL: messages.WorldACL(messages.PermAll), Flags: stage.FlagTTL, TTL: 1}
	wantCode(t, send(t, c, messages.OpCreateTTL, ttl.Append(nil, messages.OpCreateTTL)).Err, messages.ErrOK)
	wantCode(t, owner.CreateEphemeral("/lock", ""), messages.ErrOK)
	a.take()
	wantCode(t, owner.Close(), messages.ErrOK)
	wantCode(t, c.Create("/zookeeper/quota/a", "bad"), messages.ErrOK)
	for range 13 {
		s.Pass(10 * time.Second)
		if names, _ := c.Children("/"); slices.Equal(names, []string{"zookeeper"}) {
			a.expect(t, "[]")
			return
		}
	}
	t.Error("the nodes have not expired")
}

func TestAdmissionReloadsItsSecretAfterAFailure(t *testing.T) {
	file := filepath.Join(t.TempDir(), "key")
	store := func(key string) {
		if err := os.WriteFile(file, []byte(hookSecret(key)), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	store(otherHookKey)
	s := stagetest.New(t, hookOptions(t, &admitter{}, map[string]string{"secret": "", "secretFile": file}), stages.Admission())
	c := s.Connect()
	for _, key := range []string{otherHookKey, "too short", hookKey} {
		store(key)
		s.Pass(time.Second)
		wantCode(t, c.Create("/a", ""), messages.ErrSystemError)
	}
	wantCode(t, c.Create("/a", ""), messages.ErrOK)
	if status, _ := s.Status("admission"); status.UnstableUntilMs == 0 {
		t.Error("three failures have not made the stage unstable")
	}
}

func TestAdmissionSettings(t *testing.T) {
	for key, value := range map[string]string{
		"url": "", "secret": "short", "path": "/zookeeper/quota", "concurrency": "0", "timeout": "1h", "caFile": "ca.pem",
	} {
		settings := map[string]string{"url": "http://127.0.0.1:1", "secret": hookSecret(hookKey)}
		settings[key] = value
		if _, err := stages.Admission().Configure(settings); err == nil || !strings.HasPrefix(err.Error(), key+": ") {
			t.Errorf("%s=%s: %v", key, value, err)
		}
	}
}
