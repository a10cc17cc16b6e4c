//go:build full && unix

package cli

import (
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/troupekeeper/troupe/server/tool/adminport"
)

// ensembleStub responds for the members a, b and c, of which c leads. It never responds to the silent request.
type ensembleStub struct{ silent string }

func (e ensembleStub) RoundTrip(r *http.Request) (*http.Response, error) {
	if strings.HasPrefix(r.URL.Host+r.URL.Path, e.silent) {
		<-r.Context().Done()
		return nil, r.Context().Err()
	}
	id := map[string]string{"a:1": "1", "tunnel:1": "1", "b:1": "2", "c:1": "3"}[r.URL.Host]
	body := `{"asked":` + id + `,"leader":3,"members":[{"id":1,"client_address":"a:1"},{"id":2,"client_address":"b:1"},` +
		`{"id":3,"client_address":"c:1"}]}`
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader(body))}, nil
}

func TestDiscovery(t *testing.T) {
	for _, c := range []struct {
		servers, silent string
		thorough        bool
		want            string
		wait            time.Duration // on the bubble's clock
	}{
		{servers: "a:1", silent: "none", want: "a:1 c:1"},
		{servers: "a:1 b:1 c:1", silent: "none", want: "a:1 c:1 b:1"},
		{servers: "a:1 tunnel:1", silent: "none", want: "a:1 c:1"},
		{servers: "tunnel:1", silent: "none", want: "tunnel:1"},
		{servers: "tunnel:1", silent: "none", thorough: true, want: "tunnel:1 c:1"},
		{servers: "a:1 b:1", silent: "c:1", want: "a:1 b:1", wait: leaderTimeout},
		{servers: "a:1", silent: "a:1/status", want: "a:1", wait: leaderTimeout},
	} {
		synctest.Test(t, func(t *testing.T) {
			d := discovery{thorough: c.thorough, options: adminport.Options{HTTP: &http.Client{Transport: ensembleStub{c.silent}}}}
			began := time.Now()
			ports, err := d.memberPorts(t.Context(), strings.Fields(c.servers))
			var got []string
			for _, port := range ports {
				got = append(got, port.String())
			}
			if err != nil || strings.Join(got, " ") != c.want || time.Since(began) != c.wait {
				t.Errorf("%+v: got %v after %v, error %v", c, got, time.Since(began), err)
			}
		})
	}
}
