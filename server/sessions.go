package server

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/feature/clients"
)

// ExpireSessions ends the ensemble's sessions for which selected returns true, as if they had expired. It omits local sessions and those
// of custom stages, and lists the sessions before it first calls selected. It returns when this server has deleted their ephemeral nodes,
// and fails if this server does not serve clients.
func (s *Server) ExpireSessions(ctx context.Context, selected func(messages.SessionID) bool) error {
	view := s.view.Load()
	if view == nil {
		return fmt.Errorf("expire sessions: %w", clients.ErrNotServing)
	}
	var ids []messages.SessionID
	stages := s.activeStages()
	view.Tree.Read(func(t *tree.Tree) {
		for _, info := range t.Sessions() {
			session, _ := t.Session(info.Session)
			owns := func(a custom.Active) bool {
				return bytes.HasSuffix(session.Password, stage.SessionMark(stage.RemotePrefix+a.ID))
			}
			if !slices.ContainsFunc(stages, owns) {
				ids = append(ids, info.Session)
			}
		}
	})
	for _, id := range ids {
		if !selected(id) {
			continue
		}
		if _, err := s.clients.End(ctx, id); err != nil && !errors.Is(err, clients.ErrNoSession) {
			return fmt.Errorf("expire session %v: %w", id, err)
		}
	}
	return nil
}
