package trace

import (
	"bytes"
	"context"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	library "github.com/vmihailenco/msgpack/v5"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/members"
)

func encode(t testing.TB, v any) []byte {
	data, err := library.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// FuzzPolls sends arbitrary bytes to a member as the polls of a collector.
func FuzzPolls(f *testing.F) {
	f.Add(bytes.Repeat(encode(f, poll{Keys: []key{{Session: 1, Xid: 2}}, WindowUs: 3, Waiting: []key{{Zxid: 4}}}), 2))
	f.Add([]byte("\x81\xa4Keys\xdd\xff\xff\xff\xff"))
	clock := actortest.NewClock()
	r := newRecorder(engine.NewRuntime(engine.World{Clock: clock}), 1)
	f.Fuzz(func(t *testing.T, data []byte) {
		r.log = newStepLog(clock, 16)
		request := &members.Request{Arguments: []byte(`{"actors":true}`), Body: bytes.NewReader(data)}
		if err := r.serve(t.Context(), request, io.Discard); err == nil || len(*r.traces.Load()) > 0 {
			t.Fatalf("%d traces remain after the end of the polls, which is reported as %v", len(*r.traces.Load()), err)
		}
	})
}

// harvestFrom calls a member that responds with data, and returns what its source reads.
func harvestFrom(t *testing.T, data []byte) (h harvest, err error) {
	calls := members.New(members.Options{Self: 1})
	defer calls.Close()
	calls.Handle(traceCall, func(_ context.Context, _ *members.Request, response io.Writer) error {
		_, err := response.Write(data)
		return err
	})
	s := &source{id: 1}
	err = s.exchange(t.Context(), calls, arguments{}, poll{}, &h)
	s.hangUp()
	return h, err
}

// FuzzHarvest sends arbitrary bytes to a collector as the response of a member.
func FuzzHarvest(f *testing.F) {
	one := []record{{Event: Event{Type: Request, Member: 1, Users: []string{"sasl:ann"}}, Key: key{Session: 1, Zxid: 2}}}
	f.Add(encode(f, harvest{Records: one, Steps: [][]step{{{Actor: "prep", EndedUs: 1}}}, Waiting: one, Stages: []string{"audit"}}))
	f.Add([]byte("\x81\xa7Records\xdd\xff\xff\xff\xff"))
	f.Add([]byte("\x81\xa5Steps\x91\xdd\xff\xff\xff\xff"))
	f.Fuzz(func(t *testing.T, data []byte) {
		h, err := harvestFrom(t, data)
		if len(h.Records)+len(h.Steps)+len(h.Waiting) > len(data) {
			t.Fatalf("%d bytes have produced %d records and %d lists of steps: %v", len(data), len(h.Records), len(h.Steps), err)
		}
		c := &collector{sources: map[messages.ServerID]*source{1: {id: 1}}}
		for i, r := range h.Records {
			c.withSteps(&awaited{record: r}, i, map[messages.ServerID]harvest{1: h}, time.Time{})
		}
	})
}

func TestLargestHarvestIsRead(t *testing.T) {
	event := Event{Path: strings.Repeat("p", maxTextBytes), Users: slices.Repeat([]string{"sasl:ann"}, 100)}
	want := harvest{Records: slices.Repeat([]record{{Event: event}}, maxRecords), Steps: make([][]step, 254*maxRecordsWithSteps)}
	if got, err := harvestFrom(t, encode(t, want)); err != nil || len(got.Records) != maxRecords || len(got.Steps) != len(want.Steps) {
		t.Errorf("%d records and %d lists of steps: %v", len(got.Records), len(got.Steps), err)
	}
}
