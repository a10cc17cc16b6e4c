package words

import (
	"sync"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
)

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
