package console

import (
	"context"
	"errors"
	"net/url"
	"strconv"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/tool/sleep"
)

const (
	waitTimeout  = 25 * time.Second       // the maximum duration of a long poll; it must be shorter than sessionIdle
	waitInterval = 200 * time.Millisecond // between two lookups in the tree
)

// Waited is the state of a node at the end of a long poll.
type Waited struct {
	Gone bool  `json:"gone,omitempty"` // the node does not exist
	Stat *Stat `json:"stat,omitempty"`
}

// differs reports whether the state differs from the parameters of a long poll.
func (w *Waited) differs(known url.Values) bool {
	if w.Gone {
		return known.Get("mzxid") != ""
	}
	other := func(name, value string) bool { return known.Has(name) && known.Get(name) != value }
	return known.Get("mzxid") != w.Stat.Modified || other("pzxid", w.Stat.Below) || other("aversion", strconv.Itoa(int(w.Stat.Aversion)))
}

// wait responds when a node's mzxid, pzxid or aversion differs from the given one, or after waitTimeout: GET
// /console/api/node/wait?path=/app&mzxid=0x100000005. Without mzxid, it waits for the node to be created.
//
// It polls the tree, because no watch reports a new ACL. The response comes from the user's session, so ACLs apply.
func (s *Service) wait(r *Request) (any, error) {
	path, err := pathOf(r.Request)
	if err != nil {
		return nil, err
	}
	c, err := r.Client()
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(r.Context(), waitTimeout)
	defer cancel()
	defer context.AfterFunc(s.life, cancel)()
	for {
		stored := s.storedStat(path)
		stat, err := c.Exists(ctx, path)
		now := &Waited{Gone: errors.Is(err, messages.ErrNoNode)}
		if err == nil {
			now.Stat = new(statOf(stat))
		} else if !now.Gone {
			return nil, err
		}
		if now.differs(r.URL.Query()) {
			return now, nil
		}
		for changed := false; !changed; changed = s.storedStat(path) != stored {
			if sleep.For(ctx, waitInterval) != nil {
				return now, nil //nolint:nilerr // a timeout is the normal end of a long poll
			}
		}
	}
}

// storedStat returns a node's Stat regardless of its ACL. The Stat is zero if the node is missing or the server is not serving.
func (s *Service) storedStat(path string) (stat messages.Stat) {
	if v := s.env.View(); v != nil {
		v.Tree.Read(func(t *tree.Tree) {
			if n, ok := t.LookupString(path); ok {
				stat = n.Stat()
			}
		})
	}
	return stat
}
