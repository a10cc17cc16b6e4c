package history_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/backup/archive"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/persistence/history"
)

// logReader returns the value that /a had at a zxid, which is the last one before the node's deletion.
type logReader func(ctx context.Context, s history.Source, at messages.Zxid) (string, error)

var logReaders = map[string]logReader{
	"value": func(ctx context.Context, s history.Source, at messages.Zxid) (string, error) {
		data, err := history.Value(ctx, s, "/a", at)
		return string(data), err
	},
	"undelete": func(ctx context.Context, s history.Source, _ messages.Zxid) (string, error) {
		return undeletedValue(ctx, s, 0)
	},
	"undelete at a zxid": undeletedValue,
	"restore at a zxid": func(ctx context.Context, s history.Source, at messages.Zxid) (string, error) {
		return restoredValue(ctx, s, archive.When{Zxid: at})
	},
	"restore at a time": func(ctx context.Context, s history.Source, at messages.Zxid) (string, error) {
		return restoredValue(ctx, s, archive.When{Time: time.Unix(int64(at.Counter()), 0)})
	},
}

func undeletedValue(ctx context.Context, s history.Source, at messages.Zxid) (string, error) {
	found, err := history.Find(ctx, s, "/a", at)
	if err != nil {
		return "", err
	}
	return string(nodesOf(found)[0].Data), nil
}

func restoredValue(ctx context.Context, s history.Source, when archive.When) (string, error) {
	state, err := archive.TreeAt(ctx, archive.Place{FS: s.FS, Store: s.Store, Upto: s.Upto}, when, nil)
	if err != nil {
		return "", err
	}
	n, ok := state.Tree.LookupString("/a")
	if !ok {
		return "", fmt.Errorf("the node is missing at %v", state.Tree.LastZxid())
	}
	return string(n.Data()), nil
}

// laggingLog is a server that has twice created and deleted /a, and has logged only the first two of these transactions.
type laggingLog struct {
	*kit
	from             history.Source
	logged, unlogged messages.Zxid // the two creates
}

func (l *laggingLog) catchUp() {
	l.create(ann, "/a", "new")
	l.delete(ann, "/a")
	disktest.Must(l.t, l.state.Log.Sync())
}

// withLaggingLog runs a subtest on a simulated clock.
func withLaggingLog(t *testing.T, name string, test func(*testing.T, *laggingLog)) {
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			l := &laggingLog{kit: newKit(t)}
			l.logged = l.create(ann, "/a", "old")
			l.unlogged = l.delete(ann, "/a") + 1
			l.from = l.source()
			l.from.Upto += 2
			test(t, l)
		})
	})
}

func TestReadersWaitForTheLog(t *testing.T) {
	for name, read := range logReaders {
		for _, newSegment := range []bool{false, true} {
			withLaggingLog(t, fmt.Sprint(name, "/new segment ", newSegment), func(t *testing.T, l *laggingLog) {
				if newSegment {
					l.snapshot()
				}
				time.AfterFunc(5*time.Second, l.catchUp)
				if got, err := read(t.Context(), l.from, l.unlogged); err != nil || got != "new" {
					t.Errorf("got %q, %v", got, err)
				}
			})
		}
	}
}

func TestReadersOfAStalledLog(t *testing.T) {
	for name, read := range logReaders {
		withLaggingLog(t, name, func(t *testing.T, l *laggingLog) {
			if got, err := read(t.Context(), l.from, l.unlogged); err == nil || !strings.Contains(err.Error(), "disk is slow") {
				t.Errorf("got %q, %v", got, err)
			}
			ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
			defer cancel()
			if name != "undelete" { // it always needs the whole log
				if got, err := read(ctx, l.from, l.logged); err != nil || got != "old" {
					t.Errorf("a logged state: got %q, %v", got, err)
				}
			}
			if got, err := read(ctx, l.from, l.unlogged); !errors.Is(err, context.DeadlineExceeded) {
				t.Errorf("after a cancellation: got %q, %v", got, err)
			}
		})
	}
}

func TestListOfALaggingLog(t *testing.T) {
	withLaggingLog(t, "stalled and then slow", func(t *testing.T, l *laggingLog) {
		expect := func(changes, notes int) {
			t.Helper()
			got, err := history.Read(t.Context(), l.from, history.Query{Path: "/a", Limit: 10})
			if err != nil || len(got.Changes) != changes || len(got.Notes) != notes {
				t.Errorf("got %+v, %v; want %d changes and %d notes", got, err, changes, notes)
			}
		}
		expect(2, 1)
		time.AfterFunc(time.Second/2, l.catchUp)
		expect(4, 0)
	})
}

// A member that has caught up from a snapshot never logs the second deletion.
func TestSnapshotAheadOfTheLog(t *testing.T) {
	withLaggingLog(t, "deletion in the gap", func(t *testing.T, l *laggingLog) {
		leader := newKit(t)
		for _, value := range []string{"old", "new"} {
			leader.create(ann, "/a", value)
			leader.delete(ann, "/a")
		}
		disktest.Must(t, l.store.WriteSnapshot(leader.state.Tree))
		if got, err := undeletedValue(t.Context(), l.from, 0); err == nil || !strings.HasSuffix(err.Error(), "--at "+l.logged.String()) {
			t.Errorf("the last deletion: got %q, %v", got, err)
		}
		if got, err := undeletedValue(t.Context(), l.from, l.logged); err != nil || got != "old" {
			t.Errorf("the suggested zxid: got %q, %v", got, err)
		}
		if got, err := history.Read(t.Context(), l.from, history.Query{Path: "/a", Limit: 10}); err != nil || len(got.Notes) != 1 {
			t.Errorf("the list has no note: %+v, %v", got, err)
		}
	})
}
