package clients

import (
	"context"

	"github.com/troupekeeper/troupe/actors/final"
	"github.com/troupekeeper/troupe/messages"
)

// Below counts the watches on a node and its descendants. Recursive watches on its ancestors are not included.
type Below struct {
	Watches  int       `json:"watches"`
	Sessions int       `json:"sessions"` // sessions that own these watches
	Missing  []Missing `json:"missing"`
}

// Below queries all members for the watches that deleting a subtree would fire.
func (s *Service) Below(ctx context.Context, path string) *Below {
	answers, missing := askAll[*Below](ctx, s, callBelow, path)
	sum := &Below{Missing: missing}
	for _, a := range answers {
		sum.Watches += a.Value.Watches
		sum.Sessions += a.Value.Sessions
	}
	return sum
}

func (s *Service) ownBelow(ctx context.Context, path string) (*Below, error) {
	v := s.env.View()
	if v == nil {
		return &Below{}, nil
	}
	b := &Below{}
	seen := map[messages.ConnID]bool{}
	for next := 0; ; {
		part, err := ask[*final.WatchCount](ctx, s, v.Final, final.WatchesBelow{Path: path, From: next})
		if err != nil {
			return nil, err
		}
		for conn, n := range part.Watches {
			b.Watches += n
			seen[conn] = true
		}
		if next = part.Next; next == 0 {
			b.Sessions = len(seen)
			return b, nil
		}
	}
}
