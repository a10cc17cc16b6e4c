package feature

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/errcode"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/stages"
	"github.com/troupekeeper/troupe/server/tool/adminport"
)

// allTypes has a parameter of each supported type.
type allTypes struct {
	ID       string             `param:"id"`
	Text     string             `param:"text"`
	List     []string           `param:"list"`
	Bool     bool               `param:"bool"`
	Flag     bool               `param:"flag" empty:"true"`
	Int      int                `param:"int" empty:""`
	Member   *messages.ServerID `param:"member"`
	Zxid     messages.Zxid      `param:"zxid"`
	Duration time.Duration      `param:"duration"`
	Time     time.Time          `param:"time"`
	Address  netip.Addr         `param:"address"`
}

var echo = adminport.Endpoint[allTypes, allTypes]{Pattern: "POST /echo/{id}"}

// auditedEnv returns an environment and its audit log.
func auditedEnv(t *testing.T) (*Env, *bytes.Buffer) {
	conf, _, err := config.Load("", nil, map[string]string{"dataDir": "data", "audit.enable": "true"})
	if err != nil {
		t.Fatal(err)
	}
	active, err := conf.ActiveStages(nil)
	if err != nil {
		t.Fatal(err)
	}
	var log bytes.Buffer
	return &Env{Audit: stages.NewAuditTrail(active, zerolog.New(&log), engine.RealClock())}, &log
}

func post(route Route, target, body string) *httptest.ResponseRecorder {
	mux := http.NewServeMux()
	mux.Handle(route.Pattern, route.Handler)
	w := httptest.NewRecorder()
	mux.ServeHTTP(w, httptest.NewRequest(http.MethodPost, target, strings.NewReader(body)))
	return w
}

// portOf serves a route until the test ends.
func portOf(t *testing.T, route Route) *adminport.Port {
	mux := http.NewServeMux()
	mux.Handle(route.Pattern, route.Handler)
	s := httptest.NewServer(mux)
	t.Cleanup(s.Close)
	port, err := adminport.Find(t.Context(), adminport.Options{Admin: s.URL, HTTP: s.Client()})
	if err != nil {
		t.Fatal(err)
	}
	return port
}

func TestParameters(t *testing.T) {
	var got *allTypes
	route := new(Env).Handle(echo, Rule{}, func(_ *Call, q allTypes) (allTypes, error) {
		got = &q
		return q, nil
	})
	if names := strings.Join(route.Parameters, " "); names != "text list bool flag int member zxid duration time address" {
		t.Errorf("the admin server would reject all parameters except %s", names)
	}
	for query, want := range map[string]*allTypes{ // nil if the request is invalid
		"": {}, "unknown=1": {}, "id=other": {}, "text=": {}, "text=a&text=b": {Text: "a"}, "list=a&list=b": {List: []string{"a", "b"}},
		"bool=true": {Bool: true}, "bool=0": {}, "bool=": nil, "bool=yes": nil,
		"flag": {Flag: true}, "flag=false": {}, "flag=yes": nil,
		"int=-3": {Int: -3}, "int=": {}, "int=1.5": nil,
		"member=0": {Member: new(messages.ServerID)}, "member=": nil, "member=256": nil, "member=-1": nil,
		"zxid=0x1f": {Zxid: 31}, "zxid=10": {Zxid: 16}, "zxid=0x0": nil, "zxid=": nil, "zxid=g": nil,
		"duration=90s": {Duration: 90 * time.Second}, "duration=": nil, "duration=soon": nil,
		"time=1800000000000": {Time: time.UnixMilli(1800000000000)}, "time=": nil, "time=soon": nil,
		"address=10.0.0.1": {Address: netip.MustParseAddr("10.0.0.1")}, "address=10": nil,
	} {
		got = nil
		w := post(route, "/echo/x?"+query, "")
		name, _, _ := strings.Cut(query, "=")
		if want != nil {
			want.ID = "x"
		} else if w.Code != http.StatusBadRequest || !strings.HasPrefix(w.Body.String(), "invalid "+name+" ") {
			t.Errorf("%s: %d %s", query, w.Code, w.Body)
		}
		if !reflect.DeepEqual(got, want) {
			t.Errorf("%s: the handler got %+v, want %+v", query, got, want)
		}
	}
}

func TestCallSendsOnlyTheFieldsThatAreSet(t *testing.T) {
	type received struct {
		request allTypes
		query   string
	}
	requests := make(chan received, 1)
	port := portOf(t, new(Env).Handle(echo, Rule{}, func(c *Call, q allTypes) (allTypes, error) {
		requests <- received{q, c.URL.RawQuery}
		return q, nil
	}))
	for query, q := range map[string]allTypes{
		"":         {ID: "a/b c"},
		"member=0": {ID: "x", Member: new(messages.ServerID)},
		"address=10.0.0.1&bool=true&duration=1m30s&flag=true&int=-3&list=a&list=b&text=%26&time=1800000000000&zxid=0x1f": {
			ID: "x", Text: "&", List: []string{"a", "b"}, Bool: true, Flag: true, Int: -3, Zxid: 31, Duration: 90 * time.Second,
			Time: time.UnixMilli(1800000000000), Address: netip.MustParseAddr("10.0.0.1"),
		},
	} {
		response, err := port.Call(t.Context(), echo, q)
		if err != nil {
			t.Fatal(err)
		}
		if got := <-requests; got.query != query || !reflect.DeepEqual(got.request, q) || response.ID != q.ID {
			t.Errorf("sent %+v; the server got %+v, and the response is %+v", q, got, response)
		}
	}
}

func TestJSONBody(t *testing.T) {
	type request struct {
		Name   string `json:"name"`
		DryRun bool   `param:"dry_run" json:"-"`
	}
	e := adminport.Endpoint[request, string]{Pattern: "POST /body", MaxBody: 20}
	route := new(Env).Handle(e, Rule{}, func(_ *Call, q request) (string, error) { return fmt.Sprint(q), nil })
	if got, err := portOf(t, route).Call(t.Context(), e, request{"ann", true}); got != "{ann true}" || err != nil {
		t.Errorf("got %q, %v", got, err)
	}
	for _, body := range []string{"", "{", `{"other":1}`, `{"DryRun":true}`, `{"name":"longer than the limit"}`} {
		if w := post(route, "/body", body); w.Code != http.StatusBadRequest {
			t.Errorf("%s: %d %s", body, w.Code, w.Body)
		}
	}
}

func TestStatusAndAudit(t *testing.T) {
	marked := errcode.NoLeader.Mark(errors.New("no"))
	for name, c := range map[string]struct {
		query             string
		err               error
		asJSON            bool
		success, status   int
		body, code, audit string
	}{
		"success":           {status: 200, body: "7", audit: "success"},
		"another success":   {success: 202, status: 202, body: "7", audit: "success"},
		"plain error":       {err: errors.New("no"), status: 500, body: "no", audit: "failure"},
		"wrapped status":    {err: fmt.Errorf("a: %w", Failf(409, "b")), status: 409, body: "a: b", audit: "failure"},
		"replaced status":   {err: Fail(404, Failf(409, "b")), status: 404, body: "b", audit: "failure"},
		"JSON and code":     {err: Fail(503, marked), asJSON: true, status: 503, body: `{"error":"no"}`, code: "no_leader", audit: "failure"},
		"invalid request":   {err: Failf(400, "no"), status: 400, body: "no"},
		"invalid parameter": {query: "?int=x", asJSON: true, status: 400, body: `{"error":"invalid int \"x\": must be an integer"}`},
	} {
		env, log := auditedEnv(t)
		e := adminport.Endpoint[allTypes, int]{Pattern: "POST /a", JSONErrors: c.asJSON, Status: c.success}
		w := post(env.Handle(e, Rule{Audit: "ring"}, func(*Call, allTypes) (int, error) { return 7, c.err }), "/a"+c.query, "")
		isJSON := w.Header().Get("Content-Type") == "application/json"
		if w.Code != c.status || w.Body.String() != c.body+"\n" || w.Header().Get(errcode.Header) != c.code ||
			isJSON != (c.asJSON || w.Code < 300) {
			t.Errorf("%s: %d %v %s", name, w.Code, w.Header(), w.Body)
		}
		if (c.audit == "" && log.Len() > 0) || (c.audit != "" && strings.Count(log.String(), `operation=ring\tresult=`+c.audit) != 1) {
			t.Errorf("%s: the audit log is %q, want %q", name, log, c.audit)
		}
	}
}

func TestStream(t *testing.T) {
	e := adminport.Endpoint[allTypes, int]{Pattern: "POST /count"}
	env, log := auditedEnv(t)
	received := make(chan struct{})
	route := env.HandleStream(e, Rule{Audit: "count"}, func(c *Call, q allTypes, send func(...int) error) error {
		if q.Bool {
			if err := send(1, 2); err != nil {
				return err
			}
			<-received // the lines arrive before the handler returns
		}
		return Failf(http.StatusConflict, "failed")
	})
	port := portOf(t, route)
	lines, err := port.Stream(t.Context(), e, allTypes{Bool: true}, nil)
	close(received)
	if err != nil {
		t.Fatal(err)
	}
	defer lines.Close()
	for _, want := range []int{1, 2} {
		if got, err := lines.Next(); got != want || err != nil {
			t.Errorf("got %d, %v; want %d", got, err, want)
		}
	}
	if _, err := lines.Next(); !errors.Is(err, io.EOF) {
		t.Errorf("an error after the first line must not add to the response: %v", err)
	}
	if w := post(route, "/count", ""); w.Code != http.StatusConflict || strings.Count(log.String(), "result=failure") != 2 {
		t.Errorf("an error before the first line: %d, and the audit log is %s", w.Code, log)
	}
	if w := post(route, "/count?bool=true", ""); w.Header().Get("Content-Type") != "application/x-ndjson" || w.Body.String() != "1\n2\n" {
		t.Errorf("got %v %q", w.Header(), w.Body)
	}
}
