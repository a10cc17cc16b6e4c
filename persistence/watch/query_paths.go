package watch

// EachPath calls yield with each watched path and the number of connections that watch it. Like Below, it scans up to limit paths from
// the index given as from, and returns the index at which to continue, or 0 if the scan is complete.
func (t *Table) EachPath(from, limit int, yield func(path string, conns int)) (next int) {
	end := min(from+limit, t.paths.size)
	for i := from; i < end; i++ {
		p := t.paths.at(uint32(i))
		if p.name == "" {
			continue
		}
		conns := 0
		for r := p.first; r != none; r = t.records.at(r).pathNext {
			conns++
		}
		yield(p.name, conns)
	}
	if end >= t.paths.size {
		return 0
	}
	return end
}
