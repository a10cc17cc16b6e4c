//go:build unix

package replay

import (
	"maps"
	"sort"
)

// An access is the way in which a step uses a path. Steps commute if they all read the node, or all create and delete its children.
type access int

const (
	reads access = iota + 1
	changesChildren
	writes
)

type lock struct {
	path   string
	access access
}

// A queue holds the two latest groups of commuting steps on a path. Each step of the current group waits for the previous group.
type queue struct {
	access            access
	current, previous []*mark
}

type answered struct {
	at   int64
	mark *mark
}

// ordering computes the dependencies between steps.
type ordering struct {
	queues    map[string]*queue
	timeline  []answered // prefixes of the writes, by the time of their recorded replies
	lastWrite *mark      // the prefix of the latest write
	barrier   *mark
	retired   int64 // steps up to this index are complete in all copies
	floor     *mark // the prefix of the latest retired write, which stands in for forgotten steps
	pruned    int64
}

// pruneInterval is the number of retired steps after which unused queues are removed.
const pruneInterval = 16384

// add sets the dependencies of a step.
func (o *ordering) add(d *draft) {
	for _, l := range d.locks {
		q := o.queues[l.path]
		if q == nil {
			q = &queue{}
			o.queues[l.path] = q
		}
		if q.access != l.access || l.access == writes {
			q.access, q.previous, q.current = l.access, q.current, nil
		}
		q.previous, q.current = o.open(q.previous), append(o.open(q.current), d.mark)
		if len(q.previous) > 0 {
			d.conflicts = append(d.conflicts, q.previous)
		}
	}
	others := []*mark{o.floor}
	if d.barrier || d.prefix != nil {
		others = append(others, o.barrier)
	}
	if d.barrier {
		others, o.barrier = append(others, o.lastWrite), d.mark
	}
	for _, e := range d.events {
		others = append(others, e.cause)
	}
	d.conflicts = append(d.conflicts, others)
	if i := sort.Search(len(o.timeline), func(i int) bool { return o.timeline[i].at > d.at }); i > 0 {
		d.after = append(d.after, o.timeline[i-1].mark)
	}
	if d.prefix != nil {
		o.lastWrite = d.prefix
	}
}

// answer notes when the recorded reply to a write arrived. Its prefix supersedes earlier prefixes with later replies.
func (o *ordering) answer(at int64, prefix *mark) {
	for len(o.timeline) > 0 && o.timeline[len(o.timeline)-1].at >= at {
		o.timeline = o.timeline[:len(o.timeline)-1]
	}
	o.timeline = append(o.timeline, answered{at, prefix})
}

// open returns the marks that are not retired.
func (o *ordering) open(marks []*mark) []*mark {
	for len(marks) > 0 && marks[0].index <= o.retired {
		marks = marks[1:]
	}
	return marks
}

// retire forgets a step that is complete in all copies. Steps retire in order.
func (o *ordering) retire(s *step) {
	o.retired = s.index
	if s.prefix != nil {
		o.floor = s.prefix
	}
	for len(o.timeline) > 0 && o.timeline[0].mark.index <= o.retired {
		o.timeline = o.timeline[1:]
	}
	if o.retired-o.pruned < pruneInterval {
		return
	}
	o.pruned = o.retired
	maps.DeleteFunc(o.queues, func(_ string, q *queue) bool { return len(o.open(q.current)) == 0 })
}
