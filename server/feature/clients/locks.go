package clients

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/internal/access"
)

const (
	// maxLines is the maximum number of queues in a list.
	maxLines = 200
	// maxPlaces is the maximum number of entries shown for one queue.
	maxPlaces = 200
	// maxChildren is the maximum number of children scanned per node. Lock queues are never this long, but work queues can be.
	maxChildren = 20_000
)

// Line is a queue: a node whose sequential children represent clients waiting for a lock, or items of work.
type Line struct {
	Path   string `json:"path"`
	Recipe string `json:"recipe"` // one of the Recipe constants
	Length int    `json:"length"`
	// Places holds the first entries of the queue. In a list of queues it contains only the current lock holders, or the first entries if
	// there are no holders.
	Places []Place `json:"places"`
	// OldestMs is the creation time of the oldest entry in Unix milliseconds, or 0 if there is none.
	OldestMs int64     `json:"oldest_ms"`
	Whole    bool      `json:"whole"` // false if Places and OldestMs cover only some of the children
	Missing  []Missing `json:"missing"`
	// Owners lists the node itself if it is ephemeral, or its first ephemeral children outside the queue. Each Name is a whole path.
	Owners []Place `json:"owners,omitempty"`
	Owned  int     `json:"owned,omitempty"` // the number of such ephemerals
}

// Lines lists the queues of the whole ensemble, longest first.
type Lines struct {
	Lines   []Line    `json:"lines"`
	Total   int       `json:"total"` // includes queues that are omitted from the list
	Whole   bool      `json:"whole"` // false if there are too many ephemerals to scan them all
	Missing []Missing `json:"missing"`
	// Hidden counts the queues that are omitted because of ACLs. It ignores the filter, which could otherwise be used to guess their names.
	Hidden int `json:"hidden,omitempty"`
}

// Lines finds lock queues by scanning the ephemerals. It returns only those whose path contains filter.
func (s *Service) Lines(ctx context.Context, filter string) (*Lines, error) {
	v := s.env.View()
	if v == nil {
		return nil, ErrNotServing
	}
	found, whole := candidates(v.Tree)
	visible, all := s.visibleTo(ctx), len(found)
	found = slices.DeleteFunc(found, func(c *candidate) bool { return !visible.Path(messages.JoinPath(c.path, c.places[0].Name)) })
	hidden := all - len(found)
	found = slices.DeleteFunc(found, func(c *candidate) bool { return !strings.Contains(c.path, filter) })
	l := &Lines{Lines: []Line{}, Total: len(found), Whole: whole, Hidden: hidden}
	var holders [][]Place
	for _, c := range found[:min(len(found), maxLines)] {
		one := Line{Path: c.path, Length: c.length, Places: c.places, Whole: c.length == len(c.places), Missing: []Missing{}}
		one.Recipe = line(one.Places, 0)
		one.Places = slices.DeleteFunc(one.Places, func(p Place) bool { return !p.Holds })
		l.Lines = append(l.Lines, one)
		holders = append(holders, one.Places)
	}
	for part := range slices.Chunk(l.Lines, batchSize/keptPlaces) {
		v.Tree.Read(func(t *tree.Tree) {
			for i := range part {
				for n := range part[i].Places {
					p := &part[i].Places[n]
					if node, ok := t.LookupString(messages.JoinPath(part[i].Path, p.Name)); ok {
						p.CreatedMs = node.Stat().Ctime
					}
				}
				part[i].OldestMs = part[i].Places[0].CreatedMs
			}
		})
	}
	l.Missing = s.nameClients(ctx, holders...)
	return l, nil
}

// nameClients sets the Client of each entry.
func (s *Service) nameClients(ctx context.Context, lists ...[]Place) []Missing {
	var ids []ID
	for _, p := range slices.Concat(lists...) {
		if p.Session != 0 && !slices.Contains(ids, p.Session) && len(ids) < maxRows {
			ids = append(ids, p.Session)
		}
	}
	if len(ids) == 0 {
		return []Missing{}
	}
	l, err := s.List(ctx, Query{Sessions: ids, Limit: len(ids)})
	if err != nil {
		return []Missing{}
	}
	byID := map[ID]*Client{}
	for i := range l.Clients {
		byID[l.Clients[i].Session] = &l.Clients[i]
	}
	for _, places := range lists {
		for i := range places {
			places[i].Client = byID[places[i].Session]
		}
	}
	return l.Missing
}

// Line returns the queue of a node, in order. The argument who lists the caller's identities. It returns messages.ErrNoAuth
// unless the caller is an admin or may read the node.
func (s *Service) Line(ctx context.Context, at string, who []messages.Identity) (*Line, error) {
	l, err := s.lineOf(at, access.NewFilter(s.env.View(), s.env.Auth, access.Caller{IDs: who, Role: access.CallerOf(ctx).Role}))
	if err != nil {
		return nil, err
	}
	l.Places = l.Places[:min(len(l.Places), maxPlaces)]
	l.Owners = l.Owners[:min(len(l.Owners), maxPlaces)]
	l.Missing = s.nameClients(ctx, l.Places, l.Owners)
	return l, nil
}

// lineOf is like Line, but returns all entries and does not look up their clients.
func (s *Service) lineOf(at string, visible *access.Filter) (*Line, error) {
	v := s.env.View()
	if v == nil {
		return nil, ErrNotServing
	}
	l := &Line{Path: at, Places: []Place{}, Whole: true, Missing: []Missing{}}
	var acquiring ID
	var problem error
	client := visible.Client()
	v.Tree.Read(func(t *tree.Tree) {
		node, ok := t.LookupString(at)
		if !ok {
			problem = messages.ErrNoNode
			return
		}
		if !visible.All() && !client.May(messages.PermRead, at, node.ACL()) {
			problem = fmt.Errorf("cannot list the queue: log in as an admin or as a user that may read the node (%w)", messages.ErrNoAuth)
			return
		}
		l.Places, l.Owners, l.Whole = placesOf(node, at, true)
		if l.Length = len(l.Places); !l.Whole && l.Length > 0 {
			l.Length = node.NumChildren()
		}
		acquiring = acquirer(t, at)
		if parent, ok := t.LookupString(path.Dir(at)); ok && node.Stat().EphemeralOwner != 0 {
			_, queued := sequenceOf(path.Base(at), parent.Creates())
			l.Owners[0].Holds = !queued // only the parent's Line has the holders of a queue
		}
	})
	if problem != nil {
		return nil, problem
	}
	for i, p := range l.Places {
		if i == 0 || p.CreatedMs < l.OldestMs {
			l.OldestMs = p.CreatedMs
		}
	}
	l.Recipe = line(l.Places, acquiring)
	l.Owned = len(l.Owners)
	slices.SortFunc(l.Owners, func(a, b Place) int { return strings.Compare(a.Name, b.Name) })
	return l, nil
}

// placesOf lists the sequential children of the node at a path, and the owners for Line.Owners. Persistent children are included only if
// the argument persistent is true. The result whole is true if all children were scanned.
func placesOf(node tree.Node, at string, persistent bool) (places, owners []Place, whole bool) {
	places = []Place{}
	if stat := node.Stat(); stat.EphemeralOwner != 0 {
		return places, []Place{{Name: at, Session: ID(stat.EphemeralOwner), CreatedMs: stat.Ctime, Holds: true}}, true
	}
	scanned := 0
	node.Children(func(child tree.Node) bool {
		if scanned++; scanned > maxChildren {
			return false
		}
		stat := child.Stat()
		if stat.EphemeralOwner == 0 && !persistent {
			return true
		}
		name := string(child.Name())
		if sequence, ok := sequenceOf(name, node.Creates()); ok || (stat.EphemeralOwner == 0 && copiedEntry.MatchString(name)) {
			places = append(places, Place{Name: name, Sequence: sequence, Session: ID(stat.EphemeralOwner), CreatedMs: stat.Ctime})
		} else if stat.EphemeralOwner != 0 {
			owners = append(owners, Place{Name: messages.JoinPath(at, name), Session: ID(stat.EphemeralOwner), CreatedMs: stat.Ctime, Holds: true})
		}
		return true
	})
	return places, owners, scanned <= maxChildren
}

// acquirer returns the session that is in the process of acquiring a lease. Curator's semaphore keeps its leases in one node, and
// serializes acquisition with a lock in a sibling node.
func acquirer(t *tree.Tree, at string) ID {
	if path.Base(at) != "leases" {
		return 0
	}
	node, ok := t.LookupString(path.Join(path.Dir(at), "locks"))
	if !ok {
		return 0
	}
	places, _, _ := placesOf(node, node.Path(), false)
	if line(places, 0); len(places) == 0 {
		return 0
	}
	return places[0].Session
}
