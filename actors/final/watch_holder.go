package final

import (
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/watch"
)

// watcherScanUs is the minimum time in microseconds between two searches for the connection with the most watches, while it has any.
const watcherScanUs = 1_000_000

// watchReporter is the state of publishWatches.
type watchReporter struct {
	largest messages.ConnID
	scanned int64 // monotonic microseconds
}

// publishWatches updates the memory of the watches for the request stage and for operators.
func (a *finalActor) publishWatches() {
	m, table, w := a.core.clientMemory(), a.core.watches.table, &a.watchers
	if m == nil {
		return
	}
	all := table.Memory()
	if m.Watches.Bytes.Load() != all {
		m.Watches.Bytes.Store(all)
	}
	var holder *stage.MemoryHolder
	if allowance := m.Allowance(all, &m.Sessions); stage.NearAllowance(all, allowance) {
		if paths, _ := table.ConnMemory(w.largest); paths == 0 || a.core.replies.now-w.scanned >= watcherScanUs {
			w.largest, w.scanned = a.core.watches.largestWatcher(), a.core.replies.now
		}
		if paths, bytes := table.ConnMemory(w.largest); stage.NearAllowance(bytes, allowance) {
			holder = &stage.MemoryHolder{
				Address: a.env.Conns.Remote(w.largest), Session: a.env.Conns.Session(w.largest), Count: int64(paths), Bytes: bytes,
				Full: bytes+watch.MaxMemory(2, 2*int(bytes)/paths) > allowance,
			}
		}
	}
	if holder != m.Watches.Largest.Load() {
		m.Watches.Largest.Store(holder)
	}
}

// noteWatcher makes a connection that has reached a limit the reported one, unless that one has more.
func (a *finalActor) noteWatcher(conn messages.ConnID) {
	_, reported := a.core.watches.table.ConnMemory(a.watchers.largest)
	if _, bytes := a.core.watches.table.ConnMemory(conn); bytes > reported {
		a.watchers.largest = conn
	}
}

// overLimit logs a request that has exceeded a limit.
func (a *finalActor) overLimit(r *messages.Request, err error) {
	if r.Session == 0 {
		r.Session = a.env.Conns.Session(r.Conn)
	}
	a.noteWatcher(r.Conn)
	a.env.LogLimit(r, err)
}
