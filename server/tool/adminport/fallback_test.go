package adminport_test

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/server/tool/adminport"
)

// fakePorts responds by host:port, with a status code for all routes that are not used for probing. A missing port refuses connections.
type fakePorts map[string]int

// reducedStatus stands for a successful response that omits details.
const reducedStatus = http.StatusNonAuthoritativeInfo

func (f fakePorts) RoundTrip(r *http.Request) (*http.Response, error) {
	status, open := f[r.URL.Host]
	if !open {
		return nil, errors.New("connection refused")
	}
	w, body := httptest.NewRecorder(), `"`+r.URL.Host+`"`
	switch {
	case r.URL.Path == "/members":
		status, body = http.StatusOK, `{"clients": ["zk:2181"]}`
	case status == reducedStatus:
		w.Header().Set(adminport.ReducedHeader, "true")
	}
	w.WriteHeader(status)
	_, _ = w.WriteString(body)
	return w.Result(), nil
}

func TestChoiceOfPort(t *testing.T) {
	const ok, denied = http.StatusOK, http.StatusUnauthorized
	for name, c := range map[string]struct {
		server      string
		anyEnsemble bool
		ports       fakePorts
		want        string // the port that responds, or a part of the error
	}{
		"client port first":      {"zk:2181", false, fakePorts{"zk:2181": ok, "zk:8080": ok}, "zk:2181"},
		"earlier release":        {"zk:2181", false, fakePorts{"zk:8080": ok}, "zk:8080"},
		"open admin port":        {"zk:2181", false, fakePorts{"zk:2181": denied, "zk:8080": ok}, "zk:8080"},
		"complete report":        {"zk:2181", false, fakePorts{"zk:2181": reducedStatus, "zk:8080": ok}, "zk:8080"},
		"only a reduced report":  {"zk:2181", false, fakePorts{"zk:2181": reducedStatus, "zk:8080": denied}, "zk:2181"},
		"both deny":              {"zk:2181", false, fakePorts{"zk:2181": denied, "zk:8080": denied}, `zk:2181: "zk:2181"`},
		"failure is final":       {"zk:2181", false, fakePorts{"zk:2181": http.StatusConflict, "zk:8080": ok}, `zk:2181: "zk:2181"`},
		"denied, other ensemble": {"zk:2281", true, fakePorts{"zk:2281": denied, "zk:8080": ok}, `zk:2281: "zk:2281"`},
		"other ensemble":         {"zk:2281", false, fakePorts{"zk:8080": ok}, "different ensemble"},
		"default server":         {"zk:2281", true, fakePorts{"zk:8080": ok}, "zk:8080"},
	} {
		var got string
		options := adminport.Options{Servers: c.server, HTTP: &http.Client{Transport: c.ports}, AnyEnsemble: c.anyEnsemble}
		p, err := adminport.Find(t.Context(), options)
		if err == nil {
			got, err = p.Call(t.Context(), adminport.Endpoint[adminport.None, string]{Pattern: "POST /route"}, adminport.None{})
		}
		if err == nil && got != c.want || err != nil && (!strings.Contains(c.want, " ") || !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%s: got %q and %v, want %q", name, got, err, c.want)
		}
	}
}
