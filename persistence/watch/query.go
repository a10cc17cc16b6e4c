package watch

import "github.com/troupekeeper/troupe/messages"

// Kinds is the set of watch types that a connection has on a path.
type Kinds = modes

// kindNames lists the names of the watch types in bit order.
var kindNames = [...]string{"data", "children", "persistent", "recursive"}

// Names returns the names of the watch types: data and children for one-shot watches, and persistent and recursive for persistent
// watches.
func (m modes) Names() []string {
	var names []string
	for i, name := range kindNames {
		if m&(1<<i) != 0 {
			names = append(names, name)
		}
	}
	return names
}

// EachConn calls yield with each connection that has watches, and the number of paths that it watches.
func (t *Table) EachConn(yield func(conn messages.ConnID, paths int)) {
	for id, c := range t.byConn {
		yield(id, t.conns.at(c).paths)
	}
}

// OfConn calls yield for each path that a connection watches, newest first, until yield returns false. It returns the number of paths.
func (t *Table) OfConn(conn messages.ConnID, yield func(path string, kinds Kinds) bool) int {
	c, ok := t.byConn[conn]
	if !ok {
		return 0
	}
	for r := t.conns.at(c).first; r != none; {
		rec := t.records.at(r)
		if !yield(t.paths.at(rec.path).name, rec.modes) {
			break
		}
		r = rec.connNext
	}
	return t.conns.at(c).paths
}

// OfPath calls yield for each watch that covers a path, until yield returns false. These are the watches on the path itself and the
// recursive watches on its ancestors. The second argument of yield is the path on which the watch is set.
func (t *Table) OfPath(path string, yield func(conn messages.ConnID, at string, kinds Kinds) bool) {
	for at := path; ; at = messages.ParentPath(at) {
		if p := t.path(at); p != none && (at == path || t.paths.at(p).recursive > 0) {
			for r := t.paths.at(p).first; r != none; r = t.records.at(r).pathNext {
				rec := t.records.at(r)
				kinds := rec.modes
				if at != path {
					kinds &= recursive
				}
				if kinds != 0 && !yield(t.conns.at(rec.conn).id, at, kinds) {
					return
				}
			}
		}
		if at == messages.RootPath || at == "" || t.recursive == 0 {
			return
		}
	}
}

// Below calls yield with the connection of each watch at or below path. It scans up to limit of the table's watched paths, starting at
// the index given as from. It returns the index at which to continue, or 0 if the scan is complete.
func (t *Table) Below(path string, from, limit int, yield func(conn messages.ConnID)) (next int) {
	end := min(from+limit, t.paths.size)
	for i := from; i < end; i++ {
		p := t.paths.at(uint32(i))
		if p.name == "" || !messages.HasPathPrefix(p.name, path) {
			continue
		}
		for r := p.first; r != none; r = t.records.at(r).pathNext {
			yield(t.conns.at(t.records.at(r).conn).id)
		}
	}
	if end >= t.paths.size {
		return 0
	}
	return end
}
