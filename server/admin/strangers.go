package admin

import (
	"container/list"
	"net"
	"net/http"
	"sync"
)

// maxIdleConns is the maximum number of connections per port without a request in progress. Idle connections of scrapers and browsers
// count too.
const adminWaiting = 256

// idleConns tracks a port's connections that have no request in progress, longest idle first. Above the limit the longest-idle
// connection is closed, so idle connections cannot lock out new requests.
type waiting struct {
	most int

	mu    sync.Mutex
	order list.List // of net.Conn
	place map[net.Conn]*list.Element
}

func newWaiting(most int) *waiting { return &waiting{most: most, place: map[net.Conn]*list.Element{}} }

// changed is the http.Server's ConnState hook. It ignores StateActive, which starts at the first byte, because such a connection still
// counts as idle here.
func (w *waiting) changed(c net.Conn, state http.ConnState) {
	switch state {
	case http.StateNew, http.StateIdle:
		if longest := w.add(c); longest != nil {
			go func() { _ = longest.Close() }() // closing a TLS connection may block, and this is the accepting goroutine
		}
	case http.StateClosed, http.StateHijacked:
		w.remove(c)
	}
}

// add tracks c and returns the connection to evict, or nil.
func (w *waiting) add(c net.Conn) net.Conn {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.place[c] == nil {
		w.place[c] = w.order.PushBack(c)
	}
	if w.order.Len() <= w.most {
		return nil
	}
	longest := w.order.Remove(w.order.Front()).(net.Conn)
	delete(w.place, longest)
	return longest
}

func (w *waiting) remove(c net.Conn) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if e := w.place[c]; e != nil {
		w.order.Remove(e)
		delete(w.place, c)
	}
}

// markActive returns a handler that stops tracking a connection once its request has arrived.
func (w *waiting) asked(next http.Handler) http.Handler {
	return http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		if c, ok := r.Context().Value(connKey{}).(net.Conn); ok {
			w.remove(c)
		}
		next.ServeHTTP(out, r)
	})
}
