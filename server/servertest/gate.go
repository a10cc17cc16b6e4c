package servertest

import "sync/atomic"

// gate blocks goroutines while it is closed. The zero value is open.
type gate struct {
	opened atomic.Pointer[chan struct{}] // nil while the gate is open
}

func (g *gate) close() {
	opened := make(chan struct{})
	g.opened.CompareAndSwap(nil, &opened)
}

func (g *gate) open() {
	if opened := g.opened.Swap(nil); opened != nil {
		close(*opened)
	}
}

func (g *gate) isClosed() bool { return g.opened.Load() != nil }

// pass returns when the gate is open.
func (g *gate) pass() {
	if opened := g.opened.Load(); opened != nil {
		<-*opened
	}
}

func (g *gate) set(closed bool) {
	if closed {
		g.close()
	} else {
		g.open()
	}
}
