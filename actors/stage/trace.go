package stage

import (
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
)

// DeliveryObserver is notified that a stage has been given the committed transactions from first to last, inclusive. Any goroutine may call
// it. Only the test kit sets one.
type DeliveryObserver func(stage string, first, last messages.Zxid)

// Delivered calls the observer unless it is nil.
func (o DeliveryObserver) Delivered(stage string, first, last messages.Zxid) {
	if o != nil {
		o(stage, first, last)
	}
}

// SetDeliveryObserver installs the observer of a server. It must be called before the server's actors start.
func SetDeliveryObserver(rt *engine.Runtime, o DeliveryObserver) { *observerSlot(rt) = o }

// DeliveryObserverOf returns the observer of a server, or nil if it has none.
func DeliveryObserverOf(rt *engine.Runtime) DeliveryObserver { return *observerSlot(rt) }

func observerSlot(rt *engine.Runtime) *DeliveryObserver {
	return engine.Shared(rt, func() *DeliveryObserver { return new(DeliveryObserver) })
}
