package migrate

import (
	"sort"
	"time"

	"github.com/troupekeeper/troupe/server/tool/subtree"
)

// Verdict is the result of comparing a node.
type Verdict string

// The verdicts that are reported.
const (
	Different  Verdict = "different"
	Changing   Verdict = "changing"   // it differed on every read and was modified between reads
	Unreadable Verdict = "unreadable" // on at least one side
)

// Finding reports a node that differs, keeps changing or cannot be read.
type Finding struct {
	Path        string
	Verdict     Verdict
	Differences []Difference // set if the verdict is Different
	A, B        error        // why each side could not be read
}

// Counts summarizes a walk.
type Counts struct {
	Nodes       int64          `json:"nodes"` // nodes compared
	Different   int64          `json:"different"`
	Changing    int64          `json:"changing"`
	Unreadable  int64          `json:"unreadable"`
	Differences int64          `json:"differences"`    // total over all nodes
	Differ      map[What]int64 `json:"differ"`         // number of differing nodes per field
	HiddenACLs  int64          `json:"passwordHidden"` // nodes for which one side hides the password hashes in the ACL
	OnlyA       int64          `json:"onlyA"`          // nodes that exist only in A, excluding their descendants
	OnlyB       int64          `json:"onlyB"`
}

// Looked processes the results of reading a node on both sides.
func (w *Walk) Looked(t *Task, a, b *Node, now time.Time) {
	delete(w.inFlight, t)
	if !t.denied() && (a.NoData != nil && a.Stat == nil || b.NoData != nil && b.Stat == nil) {
		t.Denied = [2]error{a.NoData, b.NoData}
		w.urgent = append(w.urgent, t)
		return
	}
	w.enter(t, a, b)
	what := w.what(t.Path)
	if t.counted { // check only whether it still exists
		what = Existence
	}
	found := differences(a, b, what)
	fingerprints := [2]fingerprint{a.fingerprint(), b.fingerprint()}
	stable := t.attempts > 0 && fingerprints == t.last
	switch t.attempts++; {
	case len(found) == 0 && a.Missing && t.Path == w.o.Path && !t.counted:
		w.startMissing = true
	case len(found) == 0:
		w.settle(t, a, b)
	case stable:
		w.settle(t, a, b)
		w.different(t.Path, found, a.Missing)
	case t.attempts == maxAttempts:
		w.settle(t, a, b)
		w.sum.Changing++
		w.o.Found(Finding{Path: t.Path, Verdict: Changing})
	default:
		t.last, t.due, t.Fresh = fingerprints, now.Add(w.o.recheckDelay), true
		w.retries = append(w.retries, t)
	}
}

func (t *Task) denied() bool { return t.Denied != [2]error{} }

// enter schedules the comparison of the node's children, at most once.
func (w *Walk) enter(t *Task, a, b *Node) {
	if t.entered || a.Missing || b.Missing {
		return
	}
	if n := max(a.children(), b.children()); n > 0 && a.NoData == nil && b.NoData == nil {
		t.entered = true
		w.dirs = append(w.dirs, dir{path: t.Path, children: n, share: float32(t.share)})
		t.share = 0
	}
}

// settle counts a node that does not need to be read again.
func (w *Walk) settle(t *Task, a, b *Node) {
	w.done += t.share
	t.share = 0
	if a.Missing && b.Missing || t.counted {
		return
	}
	w.sum.Nodes++
	if subtree.IsMasked(a.ACL) || subtree.IsMasked(b.ACL) {
		w.sum.HiddenACLs++
	}
	if x, y := a.failure(), b.failure(); x != nil || y != nil {
		w.unreadable(t.Path, x, y)
	}
}

func (w *Walk) different(path string, found []Difference, missingInA bool) {
	w.sum.Different++
	w.sum.Differences += int64(len(found))
	for _, d := range found {
		w.sum.Differ[d.What]++
	}
	if found[0].What == Existence && missingInA {
		w.sum.OnlyB++
	} else if found[0].What == Existence {
		w.sum.OnlyA++
	}
	w.o.Found(Finding{Path: path, Verdict: Different, Differences: found})
}

func (w *Walk) unreadable(path string, a, b error) {
	w.sum.Unreadable++
	w.o.Found(Finding{Path: path, Verdict: Unreadable, A: a, B: b})
}

// namesAfter sorts names in place and returns those that sort after the given name.
func namesAfter(names []string, after string) []string {
	sort.Strings(names)
	if after == "" {
		return names
	}
	return names[sort.Search(len(names), func(i int) bool { return names[i] > after }):]
}
