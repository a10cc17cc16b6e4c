package stages

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/stagetest"
	"github.com/troupekeeper/troupe/messages"
)

// A reader that is far behind receives all changes, but holds only some of them in memory at a time.
func TestFeedReadersTakeLittleAtOnce(t *testing.T) {
	const size, changes = 900_000, 20
	feed := NewFeed()
	c := stagetest.New(t, stagetest.Options{}, feed.Stage()).Connect()
	c.Create("/n", "")
	sub, err := feed.Subscribe("/n", Now)
	if err != nil {
		t.Fatal(err)
	}
	for range changes {
		c.Set("/n", strings.Repeat("x", size))
	}
	for range changes {
		e, err := sub.Next(t.Context())
		if err != nil || len(e.Changes) != 1 || len(e.Changes[0].Data) != size {
			t.Fatalf("%+v, %v", e, err)
		}
		if ahead := len(sub.ready) * size; ahead > feedAhead {
			t.Fatalf("%d bytes are in hand, want at most %d", ahead, feedAhead)
		}
	}
}

func TestWaitEndsWithItsContextWhileTheStageHasNotStarted(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := NewFeed().Wait(ctx); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want %v", err, context.Canceled)
	}
}

func TestFeedKeepsALimitedNumberOfBytes(t *testing.T) {
	f, large := NewFeed(), make([]byte, 1<<20)
	for i := range feedKept + 500 { // small transactions, and then one batch of large ones
		txn := &messages.Proposal{Header: messages.TxnHeader{Zxid: messages.Zxid(i + 1)}}
		if i >= feedKept {
			txn.Encoded = large
		}
		f.kept, f.bytes = append(f.kept, txn), f.bytes+len(txn.Encoded)
	}
	if f.trim(); f.bytes != feedBytes || len(f.kept) != feedBytes>>20 || f.base != f.kept[0].Header.Zxid-1 {
		t.Errorf("the feed keeps %d transactions with %d bytes after %v", len(f.kept), f.bytes, f.base)
	}
}

func TestAFeedReaderOverwritesOnlyItsOwnCopy(t *testing.T) {
	feed := NewFeed()
	c := stagetest.New(t, stagetest.Options{}, feed.Stage()).Connect()
	first, _ := feed.Subscribe("/n", Now)
	second, _ := feed.Subscribe("/n", Now)
	c.Create("/n", "value")
	for _, sub := range []*Subscription{first, second} {
		e, err := sub.Next(t.Context())
		if err != nil || string(e.Changes[0].Data) != "value" || e.Changes[0].ACL[0].Perms != messages.PermAll {
			t.Fatalf("got %+v, %v", e, err)
		}
		clear(e.Changes[0].Data)
		clear(e.Changes[0].ACL)
	}
}
