package link_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster/link"
)

// dialRecorder is a network that only records the dialed addresses. The test supplies the results.
type dialRecorder struct {
	link.Network
	dialled []string
	done    map[string]func(engine.Transport, error)
}

func (b *dialRecorder) Dial(address string, timeout time.Duration, done func(engine.Transport, error)) {
	b.dialled = append(b.dialled, address+" "+timeout.String())
	b.done[address] = done
}

type closable struct {
	engine.Transport
	closed bool
}

func (c *closable) Close() { c.closed = true }

// The first address that connects is used, and an error lists the failures of all addresses.
func TestSeveralAddressesAtOnce(t *testing.T) {
	book := &dialRecorder{done: map[string]func(engine.Transport, error){}}
	n := link.Several(book, link.SeveralOptions{AtOnce: true, Timeout: time.Second})
	var got []engine.Transport
	var failed error
	dial := func() {
		n.Dial(link.JoinAddresses([]string{"a:1", "b:2", "c:3"}), time.Minute, func(t engine.Transport, err error) {
			got, failed = append(got, t), err
		})
	}
	dial()
	if want := []string{"a:1 1s", "b:2 1s", "c:3 1s"}; !slices.Equal(book.dialled, want) {
		t.Fatalf("dialled %v, want %v", book.dialled, want)
	}
	first, second := &closable{}, &closable{}
	book.done["b:2"](nil, errors.New("nobody"))
	book.done["c:3"](first, nil)
	book.done["a:1"](second, nil)
	if len(got) != 1 || got[0] != engine.Transport(first) || failed != nil || first.closed || !second.closed {
		t.Errorf("got %v, %v; closed %v, %v", got, failed, first.closed, second.closed)
	}
	got = nil
	dial()
	for _, at := range []string{"a:1", "b:2", "c:3"} {
		book.done[at](nil, errors.New(at+" is down"))
	}
	if len(got) != 1 || failed == nil || !strings.Contains(failed.Error(), "a:1 is down") || !strings.Contains(failed.Error(), "c:3 is down") {
		t.Errorf("got %v, %v", got, failed)
	}
}

func TestSeveralAddressesInTurns(t *testing.T) {
	book := &dialRecorder{done: map[string]func(engine.Transport, error){}}
	n := link.Several(book, link.SeveralOptions{})
	for range 3 {
		n.Dial(link.JoinAddresses([]string{"a:1", "b:2"}), time.Minute, nil)
		n.Dial("d:4", time.Minute, nil)
	}
	if want := []string{"a:1 1m0s", "d:4 1m0s", "b:2 1m0s", "d:4 1m0s", "a:1 1m0s", "d:4 1m0s"}; !slices.Equal(book.dialled, want) {
		t.Errorf("dialled %v, want %v", book.dialled, want)
	}
}
