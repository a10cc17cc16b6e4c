package final

import (
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/watch"
)

// watchReport counts the watches, and lists them if list is true. Client requests wait meanwhile, so the caller does the sorting.
func watchReport(t *watch.Table, list bool, sessionOf func(messages.ConnID) messages.SessionID) *messages.WatchReport {
	r := &messages.WatchReport{
		Connections: int64(t.Connections()), Paths: int64(t.Paths()), Total: int64(t.Total()), All: int64(t.All()),
	}
	if !list {
		return r
	}
	r.Watches = make([]messages.WatchEntry, 0, r.Total)
	t.Each(func(conn messages.ConnID, path string) {
		r.Watches = append(r.Watches, messages.WatchEntry{Path: path, Session: sessionOf(conn)})
	})
	return r
}
