package console

import (
	"context"
	"errors"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
)

// firstBytes limits the part of a value that a response contains, unless the complete value is requested.
const firstBytes = 256 << 10

// Node describes a node to a page. It contains only information that the user may read.
type Node struct {
	Path string  `json:"path"`
	Data []byte  `json:"data"` // null if the node has no value
	Size int     `json:"size"` // size of the complete value in bytes; Data may be only a prefix
	Stat Stat    `json:"stat"`
	ACL  []Grant `json:"acl"`
	Kind string  `json:"kind"`          // persistent, ephemeral, container or ttl
	TTL  int64   `json:"ttl,omitempty"` // the node expires after this many milliseconds without changes or children
	Made int64   `json:"made"`          // children ever created, which is the next sequence number; -1 if unknown
	Most int64   `json:"most"`          // maximum size of the value in bytes
	Self string  `json:"self"`          // the console's own session
	// Later is the number of transactions since the value was written. It bounds the search of the log for the value's author. It is -1 if
	// the value was written in an earlier epoch.
	Later int64 `json:"later"`
	// Warnings describe the limits of clients that the node approaches or exceeds.
	Warnings []string `json:"warnings,omitempty"`
}

// Stat is a node's Stat with zxids and session ids as strings, because JavaScript rounds large numbers.
type Stat struct {
	Created   string `json:"czxid"`
	Modified  string `json:"mzxid"`
	Below     string `json:"pzxid"` // zxid of the last change to the list of children
	CreatedMs int64  `json:"ctime"`
	ChangedMs int64  `json:"mtime"`
	Version   int32  `json:"version"`
	Cversion  int32  `json:"cversion"`
	Aversion  int32  `json:"aversion"`
	Owner     string `json:"owner,omitempty"` // the session that owns an ephemeral node
	Children  int32  `json:"children"`
}

// Grant is one entry of an ACL.
type Grant struct {
	Scheme string `json:"scheme"`
	ID     string `json:"id"`
	Perms  string `json:"perms"` // a subset of the letters cdrwa
	// Password appears only in requests, for the digest scheme. ID is then a user name without a hash.
	Password string `json:"password,omitempty"`
}

func statOf(s messages.Stat) Stat {
	out := Stat{
		Created: s.Czxid.String(), Modified: s.Mzxid.String(), Below: s.Pzxid.String(), CreatedMs: s.Ctime, ChangedMs: s.Mtime,
		Version: s.Version, Cversion: s.Cversion, Aversion: s.Aversion, Children: s.NumChildren,
	}
	if s.EphemeralOwner != 0 {
		out.Owner = messages.SessionID(s.EphemeralOwner).String()
	}
	return out
}

func (r *Request) users() []string {
	list := []string{}
	for _, id := range r.Caller.IDs {
		list = append(list, id.Scheme+":"+auth.UserName(id))
	}
	return list
}

// node returns a node's value, Stat and ACL: GET /console/api/node?path=/app&whole=true. Without whole=true, a long value is truncated.
func (s *Service) node(r *Request) (any, error) {
	path, err := pathOf(r.Request)
	if err != nil {
		return nil, err
	}
	c, err := r.Client()
	if err != nil {
		return nil, err
	}
	ctx := r.Context()
	n := &Node{Path: path, Kind: "persistent", Made: -1, Most: s.maxValueSize(path), ACL: []Grant{}}
	id, _ := c.Session()
	n.Self = id.String()
	data, stat, err := c.Get(ctx, path)
	if err != nil {
		return nil, r.denied(err, "read", path)
	}
	if n.Later = int64(c.LastZxid() - stat.Mzxid); c.LastZxid().Epoch() != stat.Mzxid.Epoch() {
		n.Later = -1
	}
	n.Stat, n.Size, n.Data = statOf(stat), int(stat.DataLength), data
	n.Warnings = s.status.NodeWarnings(path)
	if r.URL.Query().Get("whole") == "" {
		n.Data = data[:min(len(data), firstBytes)]
	}
	acl, _, err := c.ACL(ctx, path)
	if err != nil && !errors.Is(err, messages.ErrNoAuth) {
		return nil, err
	}
	for _, a := range acl {
		n.ACL = append(n.ACL, Grant{Scheme: a.ID.Scheme, ID: a.ID.ID, Perms: a.Perms.String()})
	}
	return n, n.addOwner(ctx, c)
}

// maxValueSize returns the largest value, in bytes, for which a setData request on path fits the server's frame limit.
func (s *Service) maxValueSize(path string) int64 {
	const others = 64 // the request's fields other than path and value
	return max(s.env.Config.Limits.FrameMax-int64(len(path))-others, 0)
}

var errEnough = errors.New("stop after the first node")

// addOwner adds the node's kind, TTL and sequence counter, which a Stat does not contain.
func (n *Node) addOwner(ctx context.Context, c *client.Client) error {
	err := c.Walk(ctx, n.Path, client.WalkOptions{}, func(w *client.Walked) error {
		n.Made = w.Creates
		switch {
		case w.Owner.IsContainer():
			n.Kind = "container"
		case w.Owner.TTL() != 0:
			n.Kind, n.TTL = "ttl", w.Owner.TTL()
		}
		return errEnough
	})
	if n.Stat.Owner != "" {
		n.Kind = "ephemeral"
	}
	if errors.Is(err, errEnough) {
		return nil
	}
	return err
}
