package members

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/troupekeeper/troupe/messages"
)

// Server 1 leads for a second. After an election of a second, the next leader answers with its id.
func TestDo(t *testing.T) {
	errNoLeader, errDisk := errors.New("no leader"), errors.New("disk full")
	hangs := func(ctx context.Context) error {
		<-ctx.Done()
		return ctx.Err()
	}
	for name, c := range map[string]struct {
		first func(context.Context) error
		next  messages.ServerID
		want  error
	}{
		"frozen":            {hangs, 2, nil},
		"unreachable":       {func(context.Context) error { return Transient(errors.New("refused")) }, 2, nil},
		"no quorum":         {func(context.Context) error { return Transient(errors.New("refused")) }, 0, errNoLeader},
		"permanent failure": {func(context.Context) error { return errDisk }, 2, errDisk},
	} {
		synctest.Test(t, func(t *testing.T) {
			start := time.Now()
			leader := func() messages.ServerID {
				return []messages.ServerID{1, 0, c.next}[min(time.Since(start)/time.Second, 2)]
			}
			got, err := CallLeader(t.Context(), leader, func(ctx context.Context, id messages.ServerID) (messages.ServerID, error) {
				switch id {
				case 0:
					return 0, Transient(errNoLeader)
				case 1:
					return 0, c.first(ctx)
				}
				return id, nil
			})
			if !errors.Is(err, c.want) || (err == nil && got != c.next) {
				t.Errorf("%s: got %d, %v", name, got, err)
			}
		})
	}
}

// The leader is lost between two attempts. Its successor appears just before the timeout, and needs another second.
func TestChangeBetweenAttemptsRestartsTheTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		leader := func() messages.ServerID {
			switch elapsed := time.Since(start); {
			case elapsed < pollInterval:
				return 1
			case elapsed < electionTimeout-pollInterval:
				return 0
			}
			return 2
		}
		got, err := CallLeader(t.Context(), leader, func(_ context.Context, id messages.ServerID) (messages.ServerID, error) {
			if time.Since(start) < electionTimeout+time.Second {
				return 0, Transient(errors.New("not ready"))
			}
			return id, nil
		})
		if got != 2 || err != nil {
			t.Errorf("got %d, %v", got, err)
		}
	})
}

// Each attempt loses its leader, and the next one appears only between attempts.
func TestRepeatedElectionsDoNotExtendTheCallForever(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		var lostAt atomic.Int64
		leader := func() messages.ServerID {
			if time.Now().UnixNano() == lostAt.Load() {
				return 0
			}
			return 1
		}
		errLost := errors.New("connection lost")
		_, err := CallLeader(ctx, leader, func(context.Context, messages.ServerID) (struct{}, error) {
			lostAt.Store(time.Now().UnixNano())
			return struct{}{}, errLost
		})
		if !errors.Is(err, errLost) || ctx.Err() != nil {
			t.Errorf("got %v; the caller's context: %v", err, ctx.Err())
		}
	})
}
