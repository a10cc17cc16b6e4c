package kill

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/cluster/guarantees"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
	"github.com/troupekeeper/troupe/server/tests/modeltest"
)

// ghostDir holds the ephemeral nodes of abandoned sessions.
const ghostDir = "/ghosts"

// ghost is a short session that creates ephemeral nodes and is then abandoned.
type ghost struct {
	*modeltest.Session
	timeout time.Duration
}

// ghosts creates new ghosts in each round, and checks how they expire.
type ghosts struct {
	server *testServer
	rng    *rand.Rand
	living map[messages.SessionID]*ghost
	count  int
}

// run creates up to four ghosts. The last one may keep its session alive until the crash.
func (g *ghosts) run(ctx context.Context) {
	for range 4 {
		g.count++
		one := &ghost{timeout: time.Duration(300+g.rng.IntN(500)) * time.Millisecond}
		one.Session = g.server.newSession(fmt.Sprint("ghost", g.count), one.timeout)
		if one.Connect(ctx, g.server.Address()) != nil {
			return
		}
		g.living[one.ID] = one
		var creates []guarantees.Request
		for i := range 1 + g.rng.IntN(5) {
			creates = append(creates, modeltest.Create(fmt.Sprintf("%s/%s-%d", ghostDir, one.Name, i), nil, client.Ephemeral))
		}
		_, err := one.Call(ctx, creates...)
		for stays := g.rng.IntN(3) == 0; stays && err == nil; {
			pause(ctx, one.timeout/20)
			_, err = one.Call(ctx, modeltest.Read(messages.OpGetChildren2, ghostDir))
		}
		one.Disconnect()
		if err != nil {
			return
		}
	}
}

// expired checks a transaction that closes a session, if that session is a ghost's.
func (g *ghosts) expired(ctx context.Context, end messages.TxnHeader) error {
	one := g.living[end.Session]
	if one == nil {
		return nil
	}
	delete(g.living, end.Session)
	for _, start := range slices.Backward(g.server.starts) {
		ran := time.Duration(end.Time-start.UnixMilli()) * time.Millisecond
		if ran > 0 && ran < one.timeout {
			return fmt.Errorf("%s has a timeout of %v, but %v closed its session %v after a start", one.Name, one.timeout, end.Zxid, ran)
		}
		if ran > 0 {
			break
		}
	}
	one.Zxid = 0
	err := one.Connect(ctx, g.server.Address())
	one.Disconnect()
	if !errors.Is(err, modeltest.ErrSessionLost) {
		return errors.Join(fmt.Errorf("%v closed the session of %s, but the server does not report it as expired", end.Zxid, one.Name), err)
	}
	return nil
}

// awaitExpiry waits until the nodes of all ghosts are gone.
func (*ghosts) awaitExpiry(ctx context.Context, reader *modeltest.Session) error {
	return servertest.Poll(ctx, "the abandoned sessions expire", func() error {
		r, err := reader.Do(ctx, modeltest.Read(messages.OpGetChildren2, ghostDir))
		if names := jute.DecodeChildrenReply(r.Decoder(), messages.OpGetChildren2).Children; len(names) > 0 {
			return fmt.Errorf("%v still exist", names)
		}
		return err
	})
}
