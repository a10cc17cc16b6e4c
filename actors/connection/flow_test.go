package connection

import (
	"math"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

func TestRoom(t *testing.T) {
	for name, x := range map[string]struct {
		others contention
		sole   bool
		want   int64
	}{
		"no other busy connection": {contention{limit: 1000}, false, 1000},
		"only writer":              {contention{limit: 1000}, true, 8000},
		"only writer, one reader":  {contention{1000, 1, 900}, true, 500},
		"equal shares":             {contention{1000, 19, 990}, false, 50},
		"unused shares":            {contention{1000, 19, 100}, false, 900},
		"smallest share":           {contention{1000, 5000, 20000}, false, 15},
		"smallest limit":           {contention{limit: 1}, false, fewRequests},
		"largest limit":            {contention{limit: math.MaxInt64}, true, math.MaxInt64},
	} {
		if got := x.others.room(x.sole); got != x.want {
			t.Errorf("%s: got %d, want %d", name, got, x.want)
		}
	}
}

func TestGate(t *testing.T) {
	for name, x := range map[string]struct {
		gate            gate
		weight, replies int64
		read, write     bool
	}{
		"nothing in flight":    {gate{room: 4, scarce: true}, 0, 0, true, true},
		"output is backed up":  {gate{}, 0, 0, false, false},
		"below both limits":    {gate{room: 4}, 3, replyRoom - 1, true, true},
		"share is used":        {gate{room: 4}, 4, 0, false, false},
		"replies do not fit":   {gate{room: 4}, 1, replyRoom, true, false},
		"memory is scarce too": {gate{room: 4, scarce: true}, 1, scarceReplyRoom, false, false},
	} {
		read, write := x.gate.admits(false, x.weight, x.replies), x.gate.admits(true, x.weight, x.replies)
		if read != x.read || write != x.write {
			t.Errorf("%s: admits a read %v, a write %v", name, read, write)
		}
	}
}

func TestIntake(t *testing.T) {
	for name, x := range map[string]struct {
		pressure pressure
		want     intakeMode
	}{
		"within its share":         {pressure{forwarded: 3, queued: 1, share: 4, unused: -9}, intakeRead},
		"above its share":          {pressure{forwarded: 4, queued: 1, share: 4}, intakeStop},
		"below the limit":          {pressure{forwarded: 4, queued: 9, share: 4, unused: 9}, intakeRead},
		"only writer":              {pressure{soleWriter: true, forwarded: 8, share: 4, unused: -4}, intakeRead},
		"only writer far ahead":    {pressure{soleWriter: true, forwarded: 10, share: 4, unused: -6}, intakeDecode},
		"only writer without room": {pressure{soleWriter: true, forwarded: 9, queued: 1, share: 4, unused: -1}, intakeStop},
		"output is backed up":      {pressure{backedUp: true}, intakeStop},
		"listening":                {pressure{listening: true, backedUp: true, queued: 9}, intakeRead},
		"listening without memory": {pressure{listening: true, full: true}, intakeStop},
		"listening behind a login": {pressure{listening: true, mustWait: true}, intakeStop},
	} {
		if got := x.pressure.intake(); got != x.want {
			t.Errorf("%s: got %d, want %d", name, got, x.want)
		}
	}
}

func TestSoleWriterYieldsToAnyOtherTransaction(t *testing.T) {
	var f flight
	for i, x := range []struct {
		zxid messages.Zxid
		atUs int64
		sole bool
	}{{10, 0, false}, {11, 0, true}, {13, 0, false}, {14, soleWriterAfterUs - 1, false}, {15, soleWriterAfterUs, true}} {
		f.add(forwarded{weight: 1, write: true})
		f.answered(1, x.zxid, x.atUs)
		if f.soleWriter != x.sole {
			t.Errorf("reply %d: soleWriter is %v", i, f.soleWriter)
		}
	}
}

func TestReplyToAPingFreesNoWeight(t *testing.T) {
	c := serving(t)
	for xid, op := range []messages.OpCode{messages.OpSetData, messages.OpSetData, messages.OpPing} {
		c.Bytes(requestFrame(int32(xid), op), 0)
	}
	if got := c.takeAdmitted(gate{room: 1}, nil, false).Items; len(got) != 2 || got[1].Op != messages.OpPing {
		t.Fatalf("forwarded %v, want a write and the ping", got)
	}
	for _, want := range []bool{false, true} {
		c.Output(&messages.Output{Replies: 1})
		if got := c.takeAdmitted(gate{room: 1}, nil, false) != nil; got != want {
			t.Errorf("the second write was forwarded: %v", got)
		}
	}
}

// Pings cannot be found behind a full queue, so replies count as signs of life.
func TestLivenessOfAFullQueue(t *testing.T) {
	const maxPause = 800
	for _, wrote := range []bool{true, false} {
		var v liveness
		for now := int64(0); now < 10*maxPause; now += maxPause / checksPerPause {
			if got := v.check(signs{full: true, wrote: wrote}, maxPause, now); got != (wrote || now < maxPause*3/2) {
				t.Fatalf("with replies %v, at %d: touch %v", wrote, now, got)
			}
		}
	}
}

func TestTurnIsLongOnlyWithoutOtherLargeOutput(t *testing.T) {
	var last atomic.Uint64
	a, b := &socket{id: 1, lastWriter: &last}, &socket{id: 2, lastWriter: &last}
	for i, x := range []struct {
		socket *socket
		want   int
	}{{a, shortTurnSize}, {a, turnSize}, {b, shortTurnSize}, {a, shortTurnSize}} {
		if got := x.socket.largeTurn(); got != x.want {
			t.Errorf("turn %d has %d bytes, want %d", i, got, x.want)
		}
	}
}

// The shortcut for ordinary requests must admit and record exactly what the general path does.
func TestShortcutAgreesWithTheGate(t *testing.T) {
	ops := []messages.OpCode{messages.OpSetData, messages.OpGetData, messages.OpMulti, messages.OpGetChildren, messages.OpSync}
	sizes := []int{0, 0, 0, 0, 0, 0, smallBody - 1, smallBody}
	random := rand.New(rand.NewPCG(1, 1))
	for range 2000 {
		g := gate{room: random.Int64N(20)}
		f := flight{weight: random.Int64N(10), replies: random.Int64N(replyRoom)}
		items := make([]messages.Request, random.IntN(10))
		for i := range items {
			items[i] = messages.Request{Op: ops[random.IntN(len(ops))], Body: make([]byte, sizes[random.IntN(len(sizes))])}
		}
		want := f
		for i := range f.addOrdinary(items, g.room) {
			if !want.admit(&items[i], g, nil, false) {
				t.Fatalf("the gate does not admit request %d", i)
			}
		}
		if !slices.Equal(f.requests, want.requests) || f.weight != want.weight || f.replies != want.replies || f.writes != want.writes {
			t.Fatalf("got %+v, want %+v", f, want)
		}
	}
}

// A silent client stays alive only at a pace that ends its backlog, or that its share imposes.
func TestLivenessOfASilentClient(t *testing.T) {
	const maxPause = 800
	for name, x := range map[string]struct {
		perCheck, inFlight int64
		alive              bool
	}{
		"fast server": {steadyProgress / checksPerPause, 9000, true},
		"small share": {1, 4, true},
		"slow server": {10, 9000, false},
		"only events": {0, 0, false},
	} {
		var v liveness
		var answered int64
		for now := int64(0); now < 10*maxPause; now += maxPause / checksPerPause {
			answered += x.perCheck
			got := v.check(signs{wrote: true, answered: answered, inFlight: x.inFlight}, maxPause, now)
			if got != (x.alive || now < maxPause*3/2) {
				t.Fatalf("%s, at %d: touch %v", name, now, got)
			}
		}
	}
}
