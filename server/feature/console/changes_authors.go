package console

import (
	"context"
	"strings"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/history"
)

const (
	maxAuthors       = 1000                   // sessions that one stream caches
	maxAuthorLookups = 8                      // sessions looked up per line; further changes have no author
	authorTimeout    = 300 * time.Millisecond // limits the lookups, so that a stalled member does not delay a line
)

// author identifies the client of a session. It is empty if the client is unknown, for example because its member is stalled.
type author struct{ user, address string }

// authorCache caches the authors of the changes that a stream has reported.
type authorCache map[messages.SessionID]author

// annotate adds the user and the client address to each change in list.
func (p authorCache) annotate(ctx context.Context, s *Service, list []history.Change) {
	if len(p) > maxAuthors {
		clear(p)
	}
	var asked []messages.SessionID
	for i := range list {
		id := list[i].Session
		if _, known := p[id]; !known && id != 0 && len(asked) < maxAuthorLookups {
			asked = append(asked, id)
			p[id] = author{}
		}
	}
	ctx, cancel := context.WithTimeout(ctx, authorTimeout)
	defer cancel()
	found := make([]author, len(asked))
	var all sync.WaitGroup
	for i, id := range asked {
		all.Go(func() {
			if c, _ := s.clients.Holder(ctx, id); c != nil { // sessions on a stalled member remain unknown
				found[i] = author{user: strings.Join(c.Users, ", "), address: c.Address}
				if c.Via != "" {
					found[i].address += " (" + c.Via + ")"
				}
				return
			}
			users, address := s.clients.Authors(ctx, []messages.SessionID{id})(id, s.env.Runtime.Clock.WallMs()) // the session has ended
			found[i] = author{user: strings.Join(users, ", "), address: address}
		})
	}
	all.Wait()
	for i, id := range asked {
		p[id] = found[i]
	}
	for i := range list {
		who := p[list[i].Session]
		list[i].User, list[i].Address = who.user, who.address
	}
}
