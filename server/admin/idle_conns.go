package admin

import (
	"container/list"
	"net"
	"net/http"
	"sync"
)

// maxIdleConns is the maximum number of connections per port without a request in progress. Idle connections of scrapers and browsers
// count too.
const maxIdleConns = 256

// idleConns tracks a port's connections that have no request in progress, longest idle first. Above the limit the longest-idle
// connection is closed, so idle connections cannot lock out new requests.
type idleConns struct {
	limit int

	mu       sync.Mutex
	order    list.List // of net.Conn
	elements map[net.Conn]*list.Element
}

func newIdleConns(limit int) *idleConns {
	return &idleConns{limit: limit, elements: map[net.Conn]*list.Element{}}
}

// changed is the http.Server's ConnState hook. It ignores StateActive: net/http reports that state after the first byte, but idleConns
// treats a connection as idle until its request has arrived.
func (w *idleConns) changed(c net.Conn, state http.ConnState) {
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
func (w *idleConns) add(c net.Conn) net.Conn {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.elements[c] == nil {
		w.elements[c] = w.order.PushBack(c)
	}
	if w.order.Len() <= w.limit {
		return nil
	}
	longest := w.order.Remove(w.order.Front()).(net.Conn)
	delete(w.elements, longest)
	return longest
}

func (w *idleConns) remove(c net.Conn) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if e := w.elements[c]; e != nil {
		w.order.Remove(e)
		delete(w.elements, c)
	}
}

// markActive returns a handler that stops tracking a connection once its request has arrived.
func (w *idleConns) markActive(next http.Handler) http.Handler {
	return http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		w.keep(r)
		next.ServeHTTP(out, r)
	})
}

// keep protects the connection of a request from eviction until the response is complete.
func (w *idleConns) keep(r *http.Request) {
	if c, ok := r.Context().Value(connKey{}).(net.Conn); ok {
		w.remove(c)
	}
}
