package subtree

import (
	"cmp"
	"context"
	"slices"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
)

// Measured summarizes a subtree for a user who is about to delete or move it.
type Measured struct {
	Path       string   `json:"path"`
	Nodes      int64    `json:"nodes"`
	Bytes      int64    `json:"bytes"` // total data size
	Ephemerals int64    `json:"ephemerals"`
	Holders    []Holder `json:"holders"` // sessions that own the ephemeral nodes, those with the most first
}

// Holder is a session that owns ephemeral nodes in a subtree.
type Holder struct {
	Session    string `json:"session"` // in the form 0x…
	Ephemerals int64  `json:"ephemerals"`
	Example    string `json:"example"` // path of one of them
}

// Measure counts the nodes, data and ephemeral nodes of a subtree. p.Progress may be nil.
func Measure(ctx context.Context, p Place) (*Measured, error) {
	u, err := p.Client.Usage(ctx, p.Path, client.UsageOptions{Most: 1, Progress: p.Progress})
	if err != nil {
		return nil, err
	}
	m := &Measured{Path: p.Path, Nodes: NodesOf(u), Bytes: u.Total.Bytes}
	return m, m.walk(ctx, p.Client, client.WalkOptions{Find: client.Find{Ephemeral: true}, Progress: p.Progress}, func(*client.Walked) {})
}

// NodesOf returns the number of nodes in a report, including those that the user may delete without being allowed to read them.
func NodesOf(u *client.UsageReport) int64 { return u.Total.Nodes + int64(u.Denied) }

// walk calls each for the nodes that o selects, and counts the ephemeral ones.
func (m *Measured) walk(ctx context.Context, c *client.Client, o client.WalkOptions, each func(*client.Walked)) error {
	m.Holders = []Holder{}
	owners := map[int64]*Holder{}
	err := c.Walk(ctx, m.Path, o, func(n *client.Walked) error {
		each(n)
		id := n.Stat.EphemeralOwner
		if id == 0 {
			return nil
		}
		m.Ephemerals++
		if owners[id] == nil {
			owners[id] = &Holder{Session: messages.SessionID(id).String(), Example: n.Path}
		}
		owners[id].Ephemerals++
		return nil
	})
	for _, s := range owners {
		m.Holders = append(m.Holders, *s)
	}
	slices.SortFunc(m.Holders, func(a, b Holder) int {
		return cmp.Or(cmp.Compare(b.Ephemerals, a.Ephemerals), cmp.Compare(a.Session, b.Session))
	})
	return err
}
