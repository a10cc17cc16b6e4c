package client

import (
	"sync"
	"sync/atomic"
)

// maxUndelivered is how many events and replies may wait for a slow OnEvent. Beyond that, the client stops reading from the server.
const maxUndelivered = 1 << 16

// delivery calls Options.OnEvent on a separate goroutine, so that a slow callback delays neither the replies to pings nor a reconnect.
// Replies that arrive after an event wait in the same queue, because OnEvent must have returned before their calls do.
type delivery struct {
	busy atomic.Bool // the goroutine is running

	mu       sync.Mutex
	queue    []func()
	progress sync.Cond // signals that the queue has become shorter or the goroutine has exited
}

// push runs f after everything that was pushed earlier.
func (d *delivery) push(f func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for len(d.queue) >= maxUndelivered {
		d.progress.Wait()
	}
	d.queue = append(d.queue, f)
	if !d.busy.Swap(true) {
		go d.run()
	}
}

func (d *delivery) run() {
	d.mu.Lock()
	defer d.mu.Unlock()
	for len(d.queue) > 0 {
		f := d.queue[0]
		d.queue[0], d.queue = nil, d.queue[1:]
		d.progress.Broadcast()
		d.mu.Unlock()
		f()
		d.mu.Lock()
	}
	d.queue = nil
	d.busy.Store(false)
	d.progress.Broadcast()
}

// drain waits until everything has been delivered.
func (d *delivery) drain() {
	d.mu.Lock()
	defer d.mu.Unlock()
	for d.busy.Load() {
		d.progress.Wait()
	}
}
