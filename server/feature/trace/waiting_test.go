package trace

import (
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
)

func TestOverdueRequestsAreReportedOnce(t *testing.T) {
	const write, read = "/a " + waitsForCommit, "/b behind an earlier request of its session"
	for query, want := range map[string]string{
		"": write + ", " + read, "path=/b": read, "errors=true": "", "slower=1m": "", "user=eve": "",
	} {
		r := newRig(t)
		r.conn.(*follower).stats.Outstanding.Store(2)
		s := r.start(query)
		r.clock.Advance(time.Second, func() {})
		r.request(1, messages.OpSetData, pathRecord("/a"))
		r.request(2, messages.OpGetData, pathRecord("/b"))
		for i, want := range []string{"", want, ""} {
			r.clock.Advance(600*time.Millisecond, func() {})
			var got []string
			for _, rec := range s.harvest(poll{}, r.clock.MonoUs()).Waiting {
				got = append(got, rec.Event.Path+" "+rec.Event.Where)
			}
			if strings.Join(got, ", ") != want {
				t.Errorf("%q, poll %d: got %q, want %q", query, i, got, want)
			}
		}
		r.conn.Closed()
		for range s.followers.Range {
			t.Errorf("%q: the trace keeps a closed connection", query)
		}
	}
}

func TestOverdueRequestsAreLocated(t *testing.T) {
	request := record{Key: key{Session: 0xab, Xid: 1}}
	request.Event.Member = 1
	request.Event.Where = waitsForCommit
	for want, harvests := range map[string]map[messages.ServerID]harvest{
		"in stage gate on server 2": {1: {Stages: []string{""}, DiskWait: time.Second}, 2: {Stages: []string{"gate"}}},
		waitsForCommit + "; the disk of server 2 has not responded for 1.0 s": {1: {}, 2: {DiskWait: time.Second}},
		waitsForCommit: {1: {Stages: []string{""}}, 2: {}},
		"":             {1: {Records: []record{request}}},
	} {
		var c collector
		c.locate([]record{request}, harvests)
		if (len(c.events) == 0) != (want == "") || (want != "" && c.events[0].Where != want) {
			t.Errorf("got %+v, want %q", c.events, want)
		}
	}
}
