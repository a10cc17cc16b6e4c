package prep

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// counting returns a kit whose node /q has the given count of creates.
func counting(t *testing.T, k *stage.Keeper, count int64) *kit {
	d := newKit(t, stage.PrepOptions{Keeper: k})
	d.ids = []messages.Identity{{Scheme: messages.SchemeSuper}}
	d.mustCreate("/q")
	if code := d.putCount("/q", count); code != messages.ErrOK {
		t.Fatal(code)
	}
	d.apply()
	return d
}

func (d *kit) putCount(path string, count int64) messages.ErrCode {
	q := jute.PutRequest{Path: path, Mode: jute.PutCreates}
	q.Creates = count
	return d.code(messages.OpPut, q.Append(nil))
}

// wantNumbers creates sequential nodes without applying them, and checks their numbers.
func (d *kit) wantNumbers(prefix string, want ...int64) {
	d.t.Helper()
	for _, n := range want {
		body := actortest.CreateRequest(prefix, actortest.OpenACL(), stage.FlagSequential)
		p, rejection := d.validate(messages.Request{Conn: 1, Op: messages.OpCreate, Body: body})
		if rejection != nil {
			d.t.Fatalf("number %d: %v", n, rejection.Err)
		}
		if got := messages.TxnPath(p.Body); got != fmt.Sprintf("%s%010d", prefix, n) {
			d.t.Fatalf("created %s, want number %d", got, n)
		}
	}
}

func TestSequenceNumbersContinue(t *testing.T) {
	for _, edge := range []int64{1 << 31, 1 << 32, 1e10} {
		d := counting(t, stage.NewKeeper(true), edge-2)
		d.wantNumbers("/q/n-", edge-2, edge-1, edge)
		d.apply()
		d.wantNumbers("/q/n-", edge+1)
		d.apply()
		if n, _ := d.tree.LookupString("/q"); n.Creates() != edge+2 || n.Stat().Cversion != int32(2*(edge+2)-4) {
			t.Errorf("after %d: count %d, %+v", edge, n.Creates(), n.Stat())
		}
	}
}

// TestSequenceNumbersStop checks ZooKeeper's behavior, and that the setting later continues with unused numbers.
func TestSequenceNumbersStop(t *testing.T) {
	for _, applied := range []bool{false, true} {
		k := stage.NewKeeper(true)
		k.SetMembers(false)
		d := counting(t, k, math.MaxInt32-1)
		d.wantNumbers("/q/a-", math.MaxInt32-1, math.MaxInt32, math.MinInt32)
		d.apply()
		d.wantNumbers("/q/b-", math.MaxInt32)
		if code := d.putCount("/q", 1<<31); code != messages.ErrBadArguments {
			t.Errorf("a put beyond the limit: %v", code)
		}
		if slices.ContainsFunc(d.all, func(p messages.Proposal) bool { return p.Encoded[1] != 1 }) {
			t.Error("a transaction has the version for counts above 2³¹-1")
		}
		if applied {
			d.apply()
		}
		k.SetMembers(true)
		d.wantNumbers("/q/b-", 1<<31, 1<<31+1)
	}
}

func TestLongSequenceNumbersNeedTheSetting(t *testing.T) {
	k := stage.NewKeeper(true)
	d := counting(t, k, 1<<32)
	var logged string
	d.prep.OnLimit(func(_ *messages.Request, err error) { logged = err.Error() })
	k.SetMembers(false)
	code := d.create("/q/n-", stage.FlagSequential)
	if code != messages.ErrBadArguments || !strings.Contains(logged, "/q") || !strings.Contains(logged, "keeper.compatible") {
		t.Errorf("got %v, and logged %q", code, logged)
	}
	d.mustCreate("/q/plain")
	d.apply()
	k.SetMembers(true)
	d.wantNumbers("/q/n-", 1<<32+1)
	if code := d.putCount("/q", math.MaxInt64); code != messages.ErrBadArguments {
		t.Errorf("a count that would overflow: %v", code)
	}
}
