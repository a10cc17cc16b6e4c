package feature

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/members"
	"github.com/troupekeeper/troupe/server/stages"
)

// Env is what every feature sees of its server. No field changes after the start, and all are safe for concurrent use.
type Env struct {
	Config  *config.Config
	Build   Build
	Runtime *engine.Runtime
	View    func() *actors.View  // returns nil while the server is not serving
	Board   *cluster.StatusBoard // nil on a standalone server; see Ensemble
	Members *members.Calls       // calls this server and the others of its ensemble
	Auth    *auth.Registry
	Audit   *stages.AuditTrail // its methods do nothing if there is no audit log
	Store   *persistence.Store
	FS      disk.FS // the file system of Store
	// Connect opens a session on this server for a client with an IP address and identities; see package loopback.
	Connect       func(ctx context.Context, address string, ids []messages.Identity) (*client.Client, error)
	ClientAddress func() string   // returns host:port
	Stages        []custom.Active // the enabled stages, in the configured order
}

// Build identifies the server's binary.
type Build struct {
	Version   string // of Troupe
	ZooKeeper string // the release whose protocol and commands it implements
	Commit    string // "" if unknown
	Text      string // all of the above, ZooKeeper's version first, as tools expect it
	Module    string // the main module of a custom build, with its version; "" for troupe itself
}

// Log returns the logger of a component.
func (env *Env) Log(component string) zerolog.Logger {
	return env.Runtime.Log.With().Str("component", component).Logger()
}

// Ensemble returns this server's status as a member. It returns false on a standalone server, even if that has taken over from ZooKeeper.
func (env *Env) Ensemble() (cluster.Status, bool) {
	if env.Board == nil {
		return cluster.Status{}, false
	}
	s := env.Board.Status()
	if s.Alone && s.State == messages.Leading {
		return cluster.Status{}, false
	}
	return s, true
}

// Leader returns the leader as far as this server knows, or false if there is none. A standalone server is its own leader, with the id 0.
func (env *Env) Leader() (id messages.ServerID, ok bool) {
	if env.Board == nil {
		return env.Members.Self(), true
	}
	s := env.Board.Status()
	return s.Leader, s.State != messages.Looking && s.Leader != 0
}

// State returns the server's role as srvr and mntr print it: leader, follower, observer, standalone, read-only or looking.
func (env *Env) State() string {
	s, member := env.Ensemble()
	switch {
	case !member:
		return "standalone"
	case s.State == messages.Looking && s.ReadOnly:
		return "read-only"
	}
	return s.State.Role()
}

// EnsembleID returns the id of this server's ensemble, or 0 if no quorum has confirmed one yet.
func (env *Env) EnsembleID() messages.EnsembleID {
	if s, ok := env.Ensemble(); ok {
		return s.Ensemble
	}
	return env.Store.EnsembleID()
}

// refusalWindow is how long a refusal counts. A refused server that is still running retries much sooner.
const refusalWindow = 15 * time.Second

// Refusals returns the servers that are currently being refused because of their identity.
func (env *Env) Refusals() (current []cluster.Refusal) {
	if env.Board == nil {
		return nil
	}
	for _, r := range env.Board.Refusals() {
		contact, _ := env.Board.Contact(r.Server)
		repaired := contact.Up && contact.AtMs > r.AtMs
		if !repaired && env.Runtime.Clock.WallMs()-r.AtMs < refusalWindow.Milliseconds() {
			current = append(current, r)
		}
	}
	return current
}

// TreeFacts are the numbers of the tree at one moment.
type TreeFacts struct {
	Zxid                        messages.Zxid
	Nodes, Ephemerals, Sessions int64
	Bytes                       int64
	Memory                      int64 // see tree.Tree.MemorySize
}

// Tree returns the numbers of the tree, which are 0 while the server is not serving.
func (env *Env) Tree() (f TreeFacts) {
	if v := env.View(); v != nil {
		v.Tree.Read(func(t *tree.Tree) {
			f = TreeFacts{
				Zxid: t.LastZxid(), Nodes: int64(t.NodeCount()), Ephemerals: int64(t.EphemeralCount()),
				Sessions: int64(t.SessionCount()), Bytes: t.DataSize(), Memory: t.MemorySize(),
			}
		})
	}
	return f
}

// NotServing is the sentence by which ZooKeeper's clients and tools recognize a server that is waiting, for example for a quorum.
const NotServing = "This ZooKeeper instance is not currently serving requests"

// ErrNotServing has the text NotServing.
var ErrNotServing = errors.New(NotServing)

// Watches queries the final stage for the numbers of watches and, if list is set, for the watches themselves.
func (env *Env) Watches(list bool) (*messages.WatchReport, error) {
	v := env.View()
	if v == nil {
		return nil, ErrNotServing
	}
	return env.Ask[messages.WatchReport](v.Final, &messages.WatchQuery{List: list})
}

// askTimeout is how long Ask waits for a reply.
const askTimeout = 2 * time.Second

// Ask sends a request to an actor and waits for its reply. An actor of the pipeline must not call it.
func (env *Env) Ask[T any](to *actor.PID, request any) (*T, error) {
	reply, err := env.Runtime.System.Root.RequestFuture(to, request, askTimeout).Result()
	if err != nil {
		return nil, fmt.Errorf("%s did not reply within %v: %w", to.Id, askTimeout, err)
	}
	typed, ok := reply.(*T)
	if !ok {
		return nil, fmt.Errorf("unexpected reply from %s: %T", to.Id, reply)
	}
	return typed, nil
}
