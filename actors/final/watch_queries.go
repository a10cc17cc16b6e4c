package final

import (
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/watch"
)

// These are admin queries about watches, which the final stage answers. Their cost does not grow with the total number of watches,
// unlike the cost of a messages.WatchQuery that returns a list.
type (
	// WatchesByConn requests the number of paths that each connection watches. The response is a *ConnWatches.
	WatchesByConn struct{}
	// WatchesOfConn requests a connection's watches, newest first. The Skip field is the number of paths to skip, and the Most field is
	// the maximum number to return. The response is a *WatchList.
	WatchesOfConn struct {
		Conn       messages.ConnID
		Skip, Most int
	}
	// WatchesBelow counts the watches on a path and its descendants. Each query scans only a portion of all watched paths. Set From to 0
	// in the first query, and to the Next field of the previous response after that. The response is a *WatchCount.
	WatchesBelow struct {
		Path string
		From int
	}
	// WatchesOfPath requests the watches that changes to a path would trigger. The Most field is the maximum number to return. The
	// response is a *WatchList.
	WatchesOfPath struct {
		Path string
		Most int
	}
)

type watchAdminQuery interface{ answer(table *watch.Table) any }

// ConnWatches holds the number of watched paths per connection. Connections without watches are omitted.
type ConnWatches struct{ Paths map[messages.ConnID]int }

// WatchCount counts watches by connection.
type WatchCount struct {
	Watches map[messages.ConnID]int
	Next    int // 0 after the last portion
}

// WatchList holds a subset of the requested watches.
type WatchList struct {
	Watches []Watch
	Total   int // includes the watches that were omitted
}

// Watch describes the watches of one connection on one path.
type Watch struct {
	Conn  messages.ConnID
	Path  string
	Kinds []string // see watch.Kinds
}

func (WatchesByConn) answer(table *watch.Table) any {
	a := &ConnWatches{Paths: make(map[messages.ConnID]int, table.Connections())}
	table.EachConn(func(conn messages.ConnID, paths int) { a.Paths[conn] = paths })
	return a
}

func (q WatchesOfConn) answer(table *watch.Table) any {
	a := &WatchList{}
	skip := q.Skip
	a.Total = table.OfConn(q.Conn, func(path string, kinds watch.Kinds) bool {
		if skip--; skip < 0 && len(a.Watches) < q.Most {
			a.Watches = append(a.Watches, Watch{Conn: q.Conn, Path: path, Kinds: kinds.Names()})
		}
		return len(a.Watches) < q.Most
	})
	return a
}

func (q WatchesOfPath) answer(table *watch.Table) any {
	a := &WatchList{}
	table.OfPath(q.Path, func(conn messages.ConnID, at string, kinds watch.Kinds) bool {
		if a.Total++; len(a.Watches) < q.Most {
			a.Watches = append(a.Watches, Watch{Conn: conn, Path: at, Kinds: kinds.Names()})
		}
		return true
	})
	return a
}

// pathsAtOnce is the number of watched paths scanned per query. Client requests wait during the scan.
const pathsAtOnce = 5000

func (q WatchesBelow) answer(table *watch.Table) any {
	a := &WatchCount{Watches: map[messages.ConnID]int{}}
	a.Next = table.Below(q.Path, q.From, pathsAtOnce, func(conn messages.ConnID) { a.Watches[conn]++ })
	return a
}
