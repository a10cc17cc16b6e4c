package jute

import (
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

func TestTargetsOfWellFormedRequestsAllocateNothing(t *testing.T) {
	for _, s := range requestSamples(t) {
		var err error
		allocations := testing.AllocsPerRun(10, func() {
			d := NewDecoder(s.body)
			for target := range Targets(&d, s.op) {
				target.Touches("/a/b")
			}
			err = d.Err()
		})
		if err == nil && allocations > 0 {
			t.Errorf("%s allocates %v times", s.name, allocations)
		}
	}
}

// FuzzTargets compares Targets with the decoders that the server executes requests with.
func FuzzTargets(f *testing.F) {
	for _, s := range requestSamples(f) {
		f.Add(int32(s.op), s.body)
	}
	f.Fuzz(func(t *testing.T, code int32, body []byte) {
		op := messages.OpCode(code)
		d := NewDecoder(body)
		got := slices.Collect(Targets(&d, op))
		parts, err := decodeParts(op, body)
		if op != messages.OpMulti && op != messages.OpMultiRead {
			alone := NewDecoder(body)
			parts = []MultiOp{{Op: op}}
			switch {
			case admits(messages.OpMulti, op):
				parts[0].Record = decodeMultiRecord(&alone, op, false)
			case op.IsKeeper():
				parts[0].Record = DecodeListRequest(&alone, op)
			case admits(messages.OpMultiRead, op):
				parts[0].Record = DecodePathWatch(&alone)
			default:
				return
			}
			err = alone.Err()
		}
		if (err == nil) != (d.Err() == nil) {
			t.Fatalf("%v: Targets reports %v, but the decoder %v", op, d.Err(), err)
		}
		if err == nil && !slices.EqualFunc(got, parts, func(target Target, p MultiOp) bool { return target == p.Target() }) {
			t.Fatalf("%v: the targets of %+v are %+v", op, parts, got)
		}
	})
}
