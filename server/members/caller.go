package members

import (
	"crypto/rand"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster/call"
	"github.com/troupekeeper/troupe/cluster/link"
)

// NewCaller returns the Calls of a process that is not a running member. It has no id, so it can use only CallAt and AskAt, and only for
// the calls that any server may make. The stop function closes its connections.
func NewCaller(network link.Network) (c *Calls, stop func()) {
	loops, stopLoops := engine.NewLoops(0)
	rt := engine.NewRuntime(engine.World{
		Clock: engine.RealClock(), Random: rand.Reader, Dispatchers: loops, Log: zerolog.Nop(), Fatal: func(error) {},
	})
	root := rt.System.Root
	pid := root.Spawn(call.NewActor(rt, call.Options{Self: link.Identity{Incarnation: 1}, Network: network}))
	c = New(Options{})
	c.ShareNames(network)
	c.Connect(root, pid)
	return c, func() {
		_ = root.StopFuture(pid).Wait() // the remaining connections are no longer needed
		c.Close()
		rt.System.Shutdown()
		stopLoops()
	}
}
