package words

import (
	"sync"
	"time"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
)

// Ensemble is what this server tells of itself as a member; false on a server that runs alone, also if it does so since it has taken over
// from a ZooKeeper.
func (env *Environment) Ensemble() (cluster.Status, bool) {
	if env.Board == nil {
		return cluster.Status{}, false
	}
	s := env.Board.Status()
	if s.Alone && s.State == messages.Leading {
		return cluster.Status{}, false
	}
	return s, true
}

// EnsembleID returns the id of this server's ensemble, or 0 if no quorum has confirmed one yet.
func (env *Environment) EnsembleID() messages.EnsembleID {
	if s, ok := env.Ensemble(); ok {
		return s.Ensemble
	}
	if env.Store == nil {
		return 0
	}
	return env.Store.EnsembleID()
}

// refusalWindow is how long a refusal counts. A refused server that is still running retries much sooner.
const refusalWindow = 15 * time.Second

// Refusals returns the servers that are currently being refused because of their identity.
func (env *Environment) Refusals() (current []cluster.Refusal) {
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

// member is ensemble for what only a server with a role can tell: not while it looks, also if it serves reads then.
func (env *Environment) member() (cluster.Status, bool) {
	s, ok := env.Ensemble()
	return s, ok && s.State != messages.Looking
}

// readOnly tells whether reads alone are served.
func (env *Environment) readOnly() bool {
	s, ok := env.Ensemble()
	return ok && s.State == messages.Looking && s.ReadOnly
}

// state is the server's role as srvr and mntr print it.
func (env *Environment) state() string {
	s, ok := env.Ensemble()
	switch {
	case !ok:
		return "standalone"
	case env.readOnly():
		return "read-only"
	}
	return s.State.Role()
}

// State is the server's role in the words of srvr and mntr: leader, follower, observer, standalone, read-only or looking.
func (env *Environment) State() string { return env.state() }

// OpenFiles counts the files that the process has open and may have; -1 where the system doesn't tell.
func OpenFiles() (open, limit int64) { return fileDescriptors() }

// self is this server's line in the membership in effect, or else in the configuration, as that of a server that is still
// to be added. It is empty if neither has one.
func (env *Environment) self(s cluster.Status) messages.Member {
	if m, ok := s.Members.Member(s.ID); ok {
		return m
	}
	m, _ := env.Config.Ensemble.Self()
	return m
}

// since is how long the present state has lasted, in milliseconds.
func (env *Environment) since(s cluster.Status) int64 {
	return (env.Runtime.Clock.MonoUs() - s.SinceUs) / 1000
}

// observerCounts remembers what the counters of the connections to observers stood at when an operator set them to zero.
// The handlers go on counting: nobody has to be asked.
type observerCounts struct {
	mu   sync.Mutex
	zero map[observerConn]zab.LearnerStatus
}

// observerConn is one connection: after a new one everything counts from its beginning.
type observerConn struct {
	id          messages.ServerID
	established int64
}

func connOf(l zab.LearnerStatus) observerConn { return observerConn{l.ID, l.EstablishedMs} }

// reset makes the present counters the new zero.
func (o *observerCounts) reset(learners []zab.LearnerStatus) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.zero = map[observerConn]zab.LearnerStatus{}
	for _, l := range learners {
		if l.Observer {
			o.zero[connOf(l)] = l
		}
	}
}

// counted is the learner with its counters since the last reset.
func (o *observerCounts) counted(l zab.LearnerStatus) zab.LearnerStatus {
	o.mu.Lock()
	defer o.mu.Unlock()
	z := o.zero[connOf(l)]
	l.Received -= z.Received
	l.Sent -= z.Sent
	l.Requests -= z.Requests
	return l
}
