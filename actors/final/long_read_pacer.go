package final

import "slices"

// pacer lets the code of a read pause if it runs as a long read. For any other read its methods only do the work itself.
type pacer struct {
	running *longRead // nil between the steps
}

// pace counts the work of a read. If the read is a long one and has used up its step, pace returns in the next step.
func (p *pacer) pace(work int) {
	if l := p.running; l != nil {
		l.work += work
		if l.work >= l.pauseAt {
			l.pause()
		}
	}
}

// pause ends a step, and returns in the next one.
func (l *longRead) pause() {
	if !l.yield(struct{}{}) {
		panic(readCanceled{})
	}
}

// willRead is called before a read uses a node or its descendants.
func (p *pacer) willRead(path []byte) {
	if l := p.running; l != nil {
		l.widen(string(path))
	}
}

// appendPaced is like append, but lets a long read pause.
func (p *pacer) appendPaced(dst, src []byte) []byte {
	for part := range slices.Chunk(src, copyStep) {
		dst = append(dst, part...)
		p.pace(len(part))
	}
	return dst
}
