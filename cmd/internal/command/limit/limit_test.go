package limit_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/server/tool/adminport"
)

// mixedEnsemble has members of an earlier release, and the upgraded member "new", which responds only after one of them has been asked.
type mixedEnsemble struct{ asked chan struct{} }

func (e mixedEnsemble) RoundTrip(r *http.Request) (*http.Response, error) {
	response := &http.Response{StatusCode: http.StatusOK, Body: http.NoBody, Request: r}
	switch upgraded, limits := r.URL.Hostname() == "new", r.URL.Path == "/limits"; {
	case upgraded && limits:
		response.Body = r.Body
	case upgraded:
		select {
		case <-e.asked:
		case <-r.Context().Done():
			return nil, r.Context().Err()
		}
	case limits:
		response.StatusCode = http.StatusNotFound
		if r.URL.Hostname() == "old" {
			close(e.asked)
		}
	}
	return response, nil
}

func TestMembersOfAnEarlierReleaseAreSkipped(t *testing.T) {
	post := func(servers string) (string, error) {
		o := adminport.Options{Servers: servers, HTTP: &http.Client{Transport: mixedEnsemble{make(chan struct{})}}}
		r := operate.Request{Feature: "limits", Method: http.MethodPost, Path: "/limits", Body: []byte(`"change"`)}
		return operate.Do[string](t.Context(), o, r)
	}
	if got, err := post("old,new:2181,older:2181"); got != "change" || err != nil {
		t.Errorf("the upgraded member has received %q: %v", got, err)
	}
	if _, err := post("old,older"); err == nil || !strings.Contains(err.Error(), "does not support limits") {
		t.Errorf("without an upgraded member, the error is %v", err)
	}
}
