package migrate

import (
	"slices"
	"time"

	"github.com/troupekeeper/troupe/messages"
)

const (
	// maxAttempts is the number of times that a node that keeps changing is read before it is reported as Changing.
	maxAttempts = 5
	// maxRetries is the maximum number of nodes waiting to be re-read. At the limit, no new nodes are read.
	maxRetries = 10_000
	// maxHeldNames limits the total number of child names in memory for nodes that are listed concurrently. A node with more children than
	// this is never listed concurrently with another.
	maxHeldNames = 2_000
)

// Task is a request to send to both sides: read a node, or list its children.
type Task struct {
	Path string
	List bool
	// Denied holds each side's error from reading the data. If either is set, the node is read again without its data.
	Denied [2]error
	// Fresh indicates that the replies must reflect every previously committed write.
	Fresh bool

	share    float64 // fraction of the whole walk
	entered  bool    // the children are already scheduled
	counted  bool    // the node has been counted before
	attempts int     // number of reads so far
	last     [2]fingerprint
	due      time.Time
	dir      dir
}

// dir is a node whose children remain to be compared.
type dir struct {
	path     string
	after    string // the last child that was read
	children int32  // last known number of children
	share    float32
}

// Names is the result of listing a node's children on one side.
type Names struct {
	Names   []string
	Missing bool  // the node does not exist
	Err     error // error from listing the children
}

// listing is a node whose children are being compared. It holds both sides' sorted names, and each step takes the lowest one.
type listing struct {
	path  string
	after string
	names [2][]string
	size  int     // initial length of the longer list
	share float64 // fraction of the walk per child
}

func (l *listing) next() (name string, ok bool) {
	a, b := l.names[0], l.names[1]
	switch {
	case len(a) == 0 && len(b) == 0:
		return "", false
	case len(b) == 0 || len(a) > 0 && a[0] <= b[0]:
		name = a[0]
	default:
		name = b[0]
	}
	for i, side := range l.names {
		for len(side) > 0 && side[0] == name {
			side = side[1:]
		}
		l.names[i] = side
	}
	l.after = name
	return name, true
}

// Walk traverses two trees together and decides what to read next. It compares all children of a node before their descendants. The
// caller takes any number of tasks from Next and may return the results in any order.
type Walk struct {
	o      Options
	exempt []exempt

	dirs     []dir      // a stack; the last element is processed next
	ordered  int        // dirs[:ordered] is in stack order; later elements were appended since, in the order in which they must be processed
	open     []*listing // also a stack
	held     int        // number of names in open and in-flight listings
	urgent   []*Task
	retries  []*Task // nodes to re-read, ordered by due time
	inFlight map[*Task]struct{}

	sum          Counts
	done         float64 // fraction of the walk completed
	startMissing bool    // neither side has the starting node
}

// newWalk returns a walk that starts at o.Path, or resumes from o.From.
func newWalk(o Options) *Walk {
	w := &Walk{o: o, exempt: o.exempt(), inFlight: map[*Task]struct{}{}, sum: Counts{Differ: map[What]int64{}}}
	if o.From != nil {
		w.restore(o.From)
		return w
	}
	w.urgent = []*Task{{Path: o.Path, share: 1}}
	return w
}

// Finished reports whether every node has been compared.
func (w *Walk) Finished() bool {
	return len(w.dirs)+len(w.open)+len(w.urgent)+len(w.retries)+len(w.inFlight) == 0
}

// Next returns the next task. If there is none, the result wait is the time until a task is due, or 0 if the walk must first receive
// the result of a task in flight.
func (w *Walk) Next(now time.Time) (t *Task, wait time.Duration) {
	t, wait = w.next(now)
	if t != nil {
		w.inFlight[t] = struct{}{}
	}
	return t, wait
}

func (w *Walk) next(now time.Time) (*Task, time.Duration) {
	if n := len(w.urgent); n > 0 {
		t := w.urgent[n-1]
		w.urgent = w.urgent[:n-1]
		return t, 0
	}
	wait := time.Duration(0)
	if len(w.retries) > 0 {
		t := w.retries[0]
		if wait = t.due.Sub(now); wait <= 0 {
			w.retries[0] = nil
			w.retries = w.retries[1:]
			return t, 0
		}
		if len(w.retries) >= maxRetries {
			return nil, wait
		}
	}
	for len(w.open) > 0 {
		l := w.open[len(w.open)-1]
		for {
			name, ok := l.next()
			if !ok {
				break
			}
			path := messages.JoinPath(l.path, name)
			if w.what(path) != 0 {
				return &Task{Path: path, share: l.share}, 0
			}
			w.done += l.share
		}
		w.held -= l.size
		w.open[len(w.open)-1] = nil
		w.open = w.open[:len(w.open)-1]
	}
	if n := len(w.dirs); n > 0 {
		slices.Reverse(w.dirs[w.ordered:])
		w.ordered = n
		d := w.dirs[n-1]
		if w.held == 0 || w.held+int(d.children) <= maxHeldNames {
			w.dirs = w.dirs[:n-1]
			w.ordered--
			w.held += int(d.children)
			return &Task{Path: d.path, List: true, dir: d}, 0
		}
	}
	return nil, wait
}

// what returns the fields to compare for a node, or 0 if the node is ignored entirely.
func (w *Walk) what(path string) What {
	what := w.o.What | Existence
	if path == w.o.Path {
		return what
	}
	names := pathNames(path)
	for i := range w.exempt {
		what &^= w.exempt[i].of(names)
	}
	return what
}

// GiveBack requeues a task that could not be completed.
func (w *Walk) GiveBack(t *Task) {
	delete(w.inFlight, t)
	if t.List {
		w.held -= int(t.dir.children)
		w.dirs = append(w.dirs, t.dir)
		return
	}
	w.urgent = append(w.urgent, t)
}

// Listed processes the results of listing a node's children on both sides.
func (w *Walk) Listed(t *Task, a, b Names) {
	delete(w.inFlight, t)
	w.held -= int(t.dir.children)
	share := float64(t.dir.share)
	if a.Missing || b.Missing { // it was deleted since it was read
		w.urgent = append(w.urgent, &Task{Path: t.Path, share: share, counted: true})
		return
	}
	if a.Err != nil || b.Err != nil {
		w.done += share
		w.unreadable(t.Path, a.Err, b.Err)
		return
	}
	l := &listing{path: t.Path, after: t.dir.after, names: [2][]string{namesAfter(a.Names, t.dir.after), namesAfter(b.Names, t.dir.after)}}
	l.size = max(len(l.names[0]), len(l.names[1]))
	if l.size == 0 {
		w.done += share
		return
	}
	l.share = share / float64(l.size)
	w.held += l.size
	w.open = append(w.open, l)
}
