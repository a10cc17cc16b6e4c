package request

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// testStage runs the request stage by itself. All clients use the connection 1.
type testStage struct {
	env     *stage.Env
	steps   *actortest.Steps
	pid     *actor.PID
	client  *actor.PID
	sent    []string
	session messages.SessionID // of the last request for the commit processor
}

func newTestStage(t *testing.T, role stage.Role, o *stage.Options) *testStage {
	s := &testStage{steps: actortest.NewSteps()}
	rt := engine.NewRuntime(engine.World{
		Clock: actortest.NewClock(), Random: rand.NewChaCha8([32]byte{}), Dispatchers: s.steps, Fatal: func(err error) { t.Error(err) },
	})
	o.Passwords = stage.PasswordsRandom
	s.env = &stage.Env{Runtime: rt, Role: role, Options: o, Tree: tree.NewShared(tree.New())}
	receiver := func(name string) *actor.PID {
		return actortest.Hearer(func(msg any) {
			s.sent = append(s.sent, name+": "+describeMessage(msg))
			if m, ok := msg.(*messages.Requests); ok {
				s.session = m.Items[0].Session
			}
		}).At(rt.System, name)
	}
	s.env.Commit, s.env.Writes, s.env.Leader = receiver("commit"), receiver("prep"), receiver("leader")
	s.env.LocalSessions, s.client = receiver("local"), receiver("conn")
	engine.Shared(rt, newPersistent).lastRequest.Store(1000)
	s.pid = rt.System.Root.Spawn(rt.SharedProps("request", func() actor.Actor { return NewStage(s.env) }))
	return s
}

// send returns what the stage sends in response to a message.
func (s *testStage) send(msg any) []string {
	s.sent = nil
	s.env.System.Root.Send(s.pid, msg)
	s.steps.Settle()
	return s.sent
}

// connect asks for a session. If stats is nil, the connection has already ended.
func (s *testStage) connect(stats *engine.ConnStats, session messages.SessionID) []string {
	if stats != nil {
		s.env.Conns.Add(engine.ConnEntry{ID: 1, PID: s.client, Stats: stats})
	}
	return s.send(&messages.Connect{Conn: 1, Session: session, Timeout: 4000, Password: make([]byte, messages.PasswordLength)})
}

func plainClient() *engine.ConnStats { return &engine.ConnStats{Remote: "10.0.0.1:5000"} }

// Without free memory, only a new session of a remote client is refused.
func TestSessionsThatNeedNoMemory(t *testing.T) {
	var (
		opened, resumed = []string{"commit: createSession#1001", "prep: createSession#1001"}, []string{"leader: revalidate 7 for 1"}
		ofStage         = &engine.ConnStats{Remote: stage.RemotePrefix + "audit"}
	)
	for name, c := range map[string]struct {
		stats                      *engine.ConnStats
		session                    messages.SessionID
		unlimited, local, readOnly bool
		want                       []string
	}{
		"a new session":                {stats: plainClient(), want: []string{"conn: close 1"}},
		"without a limit":              {stats: plainClient(), unlimited: true, want: opened},
		"a reconnect":                  {stats: plainClient(), session: 7, want: resumed},
		"a client in the process":      {stats: &engine.ConnStats{InProcess: true}, want: opened},
		"a stage's session is global":  {stats: ofStage, local: true, want: opened},
		"a stage reconnects":           {stats: ofStage, session: 7, want: resumed},
		"a stage in read-only mode":    {stats: ofStage, readOnly: true, want: []string{"local: *messages.SessionOpened", "conn: ready 1"}},
		"the client has left":          {},
		"it has left, without a limit": {unlimited: true, want: opened},
		"it has left in a reconnect":   {session: 7, want: resumed},
	} {
		o, role := &stage.Options{LocalSessions: c.local}, stage.RoleFollower
		if !c.unlimited {
			o.ClientMemory = &stage.ClientMemory{Limit: 1}
		}
		if c.readOnly {
			role = stage.RoleReadOnly
		}
		if got := newTestStage(t, role, o).connect(c.stats, c.session); !slices.Equal(got, c.want) {
			t.Errorf("%s: sent %q, want %q", name, got, c.want)
		}
	}
}

// After a change of leader, an address is no longer charged for a session that was never created and never will be.
func TestSessionThatWasLostWithItsLeaderIsNotCharged(t *testing.T) {
	for name, c := range map[string]struct{ committed, connected, local, charged bool }{
		"it was lost":       {},
		"it was committed":  {committed: true, charged: true},
		"it is resubmitted": {connected: true, charged: true},
		"it is local":       {local: true, charged: true},
	} {
		memory := &stage.ClientMemory{Limit: 1 << 20}
		s := newTestStage(t, stage.RoleFollower, &stage.Options{ClientMemory: memory, LocalSessions: c.local})
		s.connect(plainClient(), 0)
		if c.committed {
			committed, header := tree.New(), &messages.TxnHeader{Zxid: 1, Session: s.session, Op: messages.OpCreateSession}
			if err := committed.Apply(header, &messages.CreateSessionTxn{Timeout: 4000}, &tree.Result{}); err != nil {
				t.Fatal(err)
			}
			s.env.Tree = tree.NewShared(committed)
		}
		if !c.connected {
			s.send(&messages.ConnClosed{Conn: 1, Session: s.session})
		}
		s.send(stage.Resubmitted{})
		memory.Limit = 1 // any address that holds memory is now reported with the next change
		s.send(&messages.SessionClosed{Session: 1})
		if holder := memory.Sessions.Largest.Load(); (holder != nil && holder.Count == 1) != c.charged {
			t.Errorf("%s: the address holds %+v", name, holder)
		}
	}
}
