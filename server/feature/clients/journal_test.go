package clients

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
)

// addSession adds the events that the client's member records for a session that ends for a reason.
func addSession(j *Journal, id messages.SessionID, reason messages.EndReason, paths ...string) {
	client := Event{Kind: engine.ClientDisconnected, Address: fmt.Sprintf("10.0.3.7:%d", id), Users: []string{"sasl:billing"}, Text: "closed"}
	j.Add(id, 10_000, client)
	end := Event{Kind: engine.SessionEnded, Reason: reason.String(), Paths: paths}
	if reason != messages.EndClosed {
		j.Add(id, 10_000, Event{Kind: engine.SessionCondemned, Reason: reason.String()})
		end.Reason = messages.EndUnknown.String()
	}
	j.Add(id, 0, end)
}

func heapBytes() int64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

func TestRoutineEventsDoNotDisplaceExpiries(t *testing.T) {
	var j Journal
	const first, denied, disconnected = 1, 1 << 40, 1<<40 + 1
	j.Add(denied, 0, Event{Kind: engine.ClientDenied, Paths: []string{"/a"}})
	j.Add(disconnected, 0, Event{Kind: engine.ClientDisconnected})
	for id := range messages.SessionID(maxSessions) {
		addSession(&j, first+id, messages.EndExpired, "/billing/workers/worker-0000000001")
	}
	for id := range messages.SessionID(3 * maxSessions) {
		addSession(&j, 1<<20+id, messages.EndClosed)
	}
	for id := range messages.SessionID(3 * maxSessions) {
		j.Add(1<<30+id, 0, Event{Kind: engine.ClientRefused})
	}
	if r := j.Report([]messages.SessionID{first, denied, disconnected, 1 << 20}); len(r.Records) != 3 || r.Forgotten != 0 {
		t.Fatalf("got %+v, want all but the closed session", r)
	}
	if known, _ := j.Knows(1<<20 + 3*maxSessions - 1000); !known {
		t.Error("attempts to resume unknown sessions have displaced a recently closed one")
	}
	addSession(&j, first+maxSessions, messages.EndExpired)
	if r := j.Report([]messages.SessionID{first}); len(r.Records) != 0 || r.Forgotten != 1 {
		t.Errorf("after one more expiry: %+v", r)
	}
}

func TestJournalStaysBelow16MB(t *testing.T) {
	if actortest.RaceDetector {
		t.Skip("the race detector enlarges small allocations")
	}
	for name, paths := range map[string][]string{
		"one path": {"/billing/leader"}, "short paths": slices.Repeat([]string{"/a"}, 300),
		"long paths": slices.Repeat([]string{strings.Repeat("/x", 1000)}, 20),
	} {
		before, j := heapBytes(), &Journal{}
		for id := range messages.SessionID(maxSessions + 1000) {
			addSession(j, id, messages.EndExpired, paths...)
			addSession(j, 1<<20+id, messages.EndClosed, paths...)
			j.Add(1<<30+id, 0, Event{Kind: engine.ClientDenied, Text: strings.Repeat("x", 2000), Users: paths, Paths: paths})
		}
		if used := heapBytes() - before; used > 16e6 || j.records[routine].Len() == 0 || j.records[notable].Len() == 0 {
			t.Errorf("%s: %d bytes, with %d closed and %d open sessions", name, used, j.records[routine].Len(), j.records[notable].Len())
		}
	}
}

func TestEventsOfOneKindDisplaceOnlyEachOther(t *testing.T) {
	var j Journal
	j.Add(1, 0, Event{Kind: engine.ClientDisconnected})
	for i := range maxPerKind + 2 {
		denial := Event{Kind: engine.ClientDenied, Paths: []string{fmt.Sprint("/", i)}}
		if !j.Add(1, 0, denial) || j.Add(1, 0, denial) {
			t.Fatalf("denial %d is not new exactly once", i)
		}
	}
	r := j.Report([]messages.SessionID{1}).Records[0]
	if r.Dropped != 2 || r.Events[0].Kind != engine.ClientDisconnected || r.Events[1].Paths[0] != "/2" || r.Events[1].Repeats != 1 {
		t.Errorf("got %+v", r)
	}
}

func TestSearch(t *testing.T) {
	var j Journal
	addSession(&j, 7, messages.EndExpired, "/billing/leader")
	for filter, want := range map[string]bool{
		"": true, "billing": true, "sasl:billing": true, "10.0.3.7": true, "10.0.3.7:7": true, "/": true, "/billing": true,
		"/billing/leader": true, "/bill": false, "bill": false, "10.0.3": false, "digest:billing": false, "/billing/leader/x": false,
	} {
		if got := j.Search(engine.SessionEnded, filter, 1); (len(got) == 1) != want {
			t.Errorf("%q finds %v", filter, got)
		}
		if got := j.Search(engine.ClientDenied, filter, 1); len(got) > 0 {
			t.Errorf("%q finds denials in %v", filter, got)
		}
	}
}
