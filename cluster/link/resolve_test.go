package link_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster/link"
)

func TestAddressesOfOneName(t *testing.T) {
	book, clock := &dialRecorder{done: map[string]func(engine.Transport, error){}}, actortest.NewClock()
	addresses, failure := []string{"::1", "10.0.0.1", "10.0.0.2"}, error(nil)
	n := link.Resolving(book, clock, func(_ string, done func([]string, error)) { done(addresses, failure) })
	var got []engine.Transport
	var failed error
	done := func(t engine.Transport, err error) { got, failed = append(got, t), err }

	// The second address is dialed when the first is slow, and the third is not needed.
	n.Dial("zk:1", time.Minute, done)
	clock.Advance(400*time.Millisecond, func() {})
	first, second := &closable{}, &closable{}
	book.done["10.0.0.1:1"](first, nil)
	book.done["[::1]:1"](second, nil)
	clock.Advance(time.Second, func() {})
	if want := []string{"[::1]:1 1m0s", "10.0.0.1:1 1m0s"}; !slices.Equal(book.dialled, want) {
		t.Fatalf("dialed %v, want %v", book.dialled, want)
	}
	if len(got) != 1 || got[0] != engine.Transport(first) || first.closed || !second.closed {
		t.Fatalf("got %v, %v; closed %v, %v", got, failed, first.closed, second.closed)
	}

	got, addresses, failure = nil, nil, errors.New("no such host")
	n.Dial("zk:2", time.Minute, done)
	for _, at := range []string{"[::1]:2", "10.0.0.1:2", "10.0.0.2:2"} {
		book.done[at](nil, errors.New(at+" is down"))
	}
	if len(got) != 1 || failed == nil || !strings.HasPrefix(failed.Error(), "[::1]:2 is down (at the last known address") {
		t.Errorf("got %v, %v", got, failed)
	}
}
