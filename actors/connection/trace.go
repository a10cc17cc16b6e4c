package connection

import (
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// updateObserver starts or ends the observation of this connection by traces.
func (a *connActor) updateObserver() {
	switch create := a.rt.Metrics.NewConnObserver.Load(); {
	case create == nil:
		a.core.observer = nil
	case a.core.observer == nil:
		a.core.observer = (*create)(a.stats)
	}
}

// observeStep reports to traces that the connection has answered or forwarded these requests. beganUs is for engine.Step.
func (a *connActor) observeStep(items []messages.Request, beganUs int64) {
	if observe := a.rt.Metrics.StepObserver.Load(); observe != nil {
		(*observe)(engine.Step{Actor: "connection", BeganUs: beganUs}, &messages.Requests{Items: items})()
	}
}

// observeRequest reports a request to traces, unless its reply can overtake others.
func (c *Conn) observeRequest(h jute.RequestHeader, body []byte, nowUs int64) {
	if h.Op != messages.OpPing && !c.isProbe(h) {
		c.observer.Request(h.Xid, h.Op, body, nowUs)
	}
}
