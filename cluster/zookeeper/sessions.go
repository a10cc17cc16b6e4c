package zookeeper

import (
	"maps"
	"slices"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// sessions tracks ZooKeeper's sessions and their ephemeral nodes, because releases before 3.6 do not list the nodes that closing a
// session deletes.
type sessions struct {
	timeouts map[messages.SessionID]int32 // milliseconds
	owned    map[messages.SessionID]map[string]struct{}
	owners   map[string]messages.SessionID // the owner of each ephemeral node, by path
}

func newSessions(t *tree.Tree) *sessions {
	s := &sessions{
		timeouts: map[messages.SessionID]int32{}, owned: map[messages.SessionID]map[string]struct{}{}, owners: map[string]messages.SessionID{},
	}
	for _, session := range t.Sessions() {
		s.timeouts[session.Session] = session.Timeout
	}
	for _, id := range t.EphemeralOwners() {
		t.EachEphemeral(id, func(path string) { s.own(id, path) })
	}
	return s
}

func (s *sessions) own(id messages.SessionID, path string) {
	paths := s.owned[id]
	if paths == nil {
		paths = map[string]struct{}{}
		s.owned[id] = paths
	}
	paths[path] = struct{}{}
	s.owners[path] = id
}

func (s *sessions) disown(path string) {
	id, ok := s.owners[path]
	if !ok {
		return
	}
	delete(s.owners, path)
	if delete(s.owned[id], path); len(s.owned[id]) == 0 {
		delete(s.owned, id)
	}
}

// apply updates the sessions for a transaction and returns the body that this server must apply. If the transaction closes a session,
// apply adds all of the session's ephemeral nodes to it. If the transaction creates a session a second time, which happens when the
// request was sent to two leaders, apply returns an empty transaction.
func (s *sessions) apply(h *messages.TxnHeader, body messages.TxnBody) messages.TxnBody {
	switch b := body.(type) {
	case *messages.CreateTxn:
		if owner := b.Owner.Session(); owner != 0 {
			s.own(owner, b.Path)
		}
	case *messages.DeleteTxn:
		s.disown(b.Path)
	case *messages.MultiTxn:
		for i := range b.Ops {
			s.apply(h, b.Ops[i].Body)
		}
	case *messages.CreateSessionTxn:
		if _, ok := s.timeouts[h.Session]; ok || h.Session == 0 {
			return &messages.MultiTxn{}
		}
		s.timeouts[h.Session] = b.Timeout
	case *messages.CloseSessionTxn:
		return s.end(h.Session, b)
	}
	return body
}

func (s *sessions) end(id messages.SessionID, listed *messages.CloseSessionTxn) *messages.CloseSessionTxn {
	delete(s.timeouts, id)
	paths := slices.Clone(listed.Paths)
	for _, path := range paths {
		if s.owners[path] == id {
			s.disown(path)
		}
	}
	rest := slices.Sorted(maps.Keys(s.owned[id]))
	for _, path := range rest {
		s.disown(path)
	}
	return &messages.CloseSessionTxn{Paths: append(paths, rest...)}
}
