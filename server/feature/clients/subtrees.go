package clients

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/members"
)

// byPath is the value of the parameter "group" that selects subtrees instead of clients.
const byPath = "path"

const (
	defaultDepth = 2
	maxDepth     = 10
)

// Subtree holds the traffic and the watches of a node and all its descendants.
type Subtree struct {
	Path     string  `json:"path"`
	Requests float64 `json:"requests"` // per second, like BytesIn and BytesOut; each operation of a multi counts
	BytesIn  float64 `json:"bytes_in"`
	BytesOut float64 `json:"bytes_out"` // includes watch events
	Watches  int64   `json:"watches"`   // pairs of a connection and a path that it watches
}

func (t *Subtree) add(u *Subtree) {
	t.Requests, t.BytesIn, t.BytesOut, t.Watches = t.Requests+u.Requests, t.BytesIn+u.BytesIn, t.BytesOut+u.BytesOut, t.Watches+u.Watches
}

// Subtrees lists the busiest subtrees below a node, summed over all members.
type Subtrees struct {
	Total    Subtree   `json:"total"` // the node below which subtrees were requested
	Subtrees []Subtree `json:"subtrees"`
	Depth    int       `json:"depth"`
	Matching int       `json:"matching"` // the visible subtrees, including those omitted from the list
	// Hidden counts the subtrees that are omitted because of ACLs. They are included in the numbers of their ancestors.
	Hidden int `json:"hidden,omitempty"`
	// Approximate means that there were too many subtrees to count them all. Light ones may be absent, and their numbers may be too low.
	Approximate bool      `json:"approximate"`
	Missing     []Missing `json:"missing"`
}

// subtreeQuery is the argument of a call, and identifies a measurement.
type subtreeQuery struct {
	Path  string `json:"path"`
	Depth int    `json:"depth"`
	By    string `json:"by"`
}

var subtreeColumns = map[string]func(*Subtree) float64{
	"requests": func(t *Subtree) float64 { return t.Requests },
	"bytes":    func(t *Subtree) float64 { return t.BytesIn + t.BytesOut },
	"watches":  func(t *Subtree) float64 { return float64(t.Watches) },
}

func (q *subtreeQuery) check() error {
	switch {
	case subtreeColumns[q.By] == nil:
		return misuse("cannot sort subtrees by %q: use one of bytes, requests, watches", q.By)
	case q.Depth < 1 || q.Depth > maxDepth:
		return misuse("invalid depth %d: use 1 to %d", q.Depth, maxDepth)
	case !messages.ValidPath(q.Path):
		return misuse("invalid path %q: expected a node path, such as /app", q.Path)
	}
	return nil
}

// answerSubtrees lists the busiest subtrees. The parameters are path, depth, by and limit.
func (s *Service) answerSubtrees(ctx context.Context, v ListRequest) (any, error) {
	if cmp.Or(v.Filter, v.Address, v.User, v.State) != "" {
		return nil, misuse("the parameters filter, address, user and state select clients and cannot be combined with group=path")
	}
	q := subtreeQuery{Path: cmp.Or(v.Path, messages.RootPath), By: cmp.Or(v.By, "requests"), Depth: defaultDepth}
	limit := int(v.Limit)
	if v.Depth != "" {
		var depth count
		if err := depth.UnmarshalText([]byte(v.Depth)); err != nil {
			return nil, misuse("invalid depth %q: %v", v.Depth, err)
		}
		q.Depth = int(depth)
	}
	if err := q.check(); err != nil {
		return nil, err
	}
	if !s.visibleTo(ctx).PastPath(q.Path) { // the totals would confirm a guessed name
		return nil, s.hiddenError(q.Path)
	}
	sum, all := s.sumSubtrees(ctx, q)
	visible := s.visibleTo(ctx)
	for t := range maps.Values(all) {
		if visible.PastPath(t.Path) {
			sum.Subtrees = append(sum.Subtrees, *t)
		}
	}
	key := subtreeColumns[q.By]
	slices.SortFunc(sum.Subtrees, func(a, b Subtree) int {
		return cmp.Or(cmp.Compare(key(&b), key(&a)), cmp.Compare(b.Requests, a.Requests), cmp.Compare(b.Watches, a.Watches),
			cmp.Compare(a.Path, b.Path))
	})
	sum.Matching, sum.Hidden = len(sum.Subtrees), len(all)-len(sum.Subtrees)
	sum.Subtrees = sum.Subtrees[:min(sum.Matching, cmp.Or(limit, defaultRows), maxRows)]
	return sum, nil
}

// hiddenError returns the error for a path that the caller may not see.
func (s *Service) hiddenError(path string) error {
	if s.env.View() == nil { // the ACLs are unknown
		return ErrNotServing
	}
	return fmt.Errorf("cannot show %s: an ancestor may not be listed or does not exist: %w", path, messages.ErrNoAuth)
}

// sumSubtrees has all members measure concurrently. It returns the totals and, separately, all subtrees by path.
func (s *Service) sumSubtrees(ctx context.Context, q subtreeQuery) (*Subtrees, map[string]*Subtree) {
	ctx, cancel := context.WithTimeout(ctx, subtreesTimeout)
	defer cancel()
	sum := &Subtrees{Total: Subtree{Path: q.Path}, Subtrees: []Subtree{}, Depth: q.Depth, Missing: []Missing{}}
	all := map[string]*Subtree{}
	for _, a := range members.AskAll[Subtrees](ctx, s.env.Members, callSubtrees, q) {
		if a.Err != nil {
			sum.Missing = append(sum.Missing, Missing{Member: a.ID, Problem: members.Problem(a.Err, subtreesTimeout)})
			continue
		}
		sum.Total.add(&a.Value.Total)
		sum.Approximate = sum.Approximate || a.Value.Approximate
		sum.Missing = append(sum.Missing, a.Value.Missing...)
		for i := range a.Value.Subtrees {
			if t := &a.Value.Subtrees[i]; all[t.Path] == nil {
				all[t.Path] = t
			} else {
				all[t.Path].add(t)
			}
		}
	}
	return sum, all
}
