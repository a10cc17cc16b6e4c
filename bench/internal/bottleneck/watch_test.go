//go:build unix

package bottleneck

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/server/tool/adminport"
)

// fakeMember is the admin port of one of three members. It reports a slow stage until the load ends.
type fakeMember struct {
	id          int
	loadEnd     time.Time
	dies        bool          // a second before the load ends
	statusDelay time.Duration // the wait for a silent member
}

func (m fakeMember) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	facts := func(id int) string {
		return fmt.Sprintf(`{"id": %d, "totals": {"at_us": %d}}`, id, time.Now().UnixMicro())
	}
	switch {
	case m.dies && time.Until(m.loadEnd) < time.Second:
		return nil, errors.New("connection refused")
	case r.URL.Path == "/actors" && !time.Now().After(m.loadEnd):
		fmt.Fprint(w, `{"bottleneck": {"cause": "stage"}}`)
	case r.URL.Path != "/status":
		fmt.Fprint(w, `{}`)
	case r.FormValue("member") == "self":
		fmt.Fprint(w, facts(m.id))
	default:
		fmt.Fprintf(w, `{"members": [{"id": 1}, {"id": 2, "facts": %s}, {"id": 3, "facts": %s}]}`, facts(2), facts(3))
		select {
		case <-time.After(m.statusDelay):
		case <-r.Context().Done():
			return nil, r.Context().Err()
		}
	}
	return w.Result(), nil
}

func TestAFailedMemberDoesNotHideTheOthers(t *testing.T) {
	const length, silence = 2 * time.Second, 2500 * time.Millisecond
	for want, members := range map[string][]fakeMember{
		"[stage] [2 3]":       {{id: 1, dies: true}, {id: 2}},
		"[stage stage] [2 3]": {{id: 2, statusDelay: silence}, {id: 3, statusDelay: silence}},
	} {
		synctest.Test(t, func(t *testing.T) {
			var w Watcher
			for _, m := range members {
				m.loadEnd = time.Now().Add(length)
				port, err := adminport.Find(t.Context(), adminport.Options{Admin: "http://127.0.0.1:1", HTTP: &http.Client{Transport: m}})
				if err != nil {
					t.Fatal(err)
				}
				w.Ports = append(w.Ports, port)
			}
			r := &load.Result{Seconds: length.Seconds()}
			end := w.Observe(t.Context())(1)
			<-time.After(length)
			end(r)
			w.Conclude(r, false)
			var causes []string
			for _, b := range r.Bottlenecks {
				causes = append(causes, b.Cause)
			}
			var ids []int
			for _, u := range r.Members {
				ids = append(ids, u.ID)
			}
			if got := fmt.Sprint(causes, ids); got != want {
				t.Errorf("got %s, want %s", got, want)
			}
		})
	}
}
