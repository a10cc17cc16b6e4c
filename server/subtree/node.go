package subtree

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
)

// Node is one of a subtree, with all that it takes to make it again.
type Node struct {
	Path string // relative to the top, as "a/b"; "" is the top itself
	Data []byte // nil: it has none, which isn't the same as empty data
	ACL  []messages.ACL
	// Owner is the session of an ephemeral, or tells containers and TTL nodes. A server that isn't Troupe keeps the latter to itself.
	Owner        messages.Owner
	Creates      int32 // children ever created: the number in the name of the next sequential one
	Version      int32 // of the data
	Aversion     int32 // of the ACL
	Ctime, Mtime int64 // milliseconds since 1970
	Czxid        messages.Zxid

	keepACL bool // an existing node keeps the ACL that it has
}

// Source has nodes.
type Source interface {
	// Nodes calls f with each node until that fails, parents before their children. f may keep the node.
	Nodes(ctx context.Context, f func(*Node) error) error
}

// WithACL is a source that gives all new nodes the same ACL, for users who could not work with those of the source.
func WithACL(s Source, acl []messages.ACL) Source { return uniform{s, acl} }

type uniform struct {
	Source
	acl []messages.ACL
}

// Nodes implements Source.
func (u uniform) Nodes(ctx context.Context, f func(*Node) error) error {
	return u.Source.Nodes(ctx, func(n *Node) error {
		n.ACL, n.keepACL = u.acl, true
		return f(n)
	})
}

// Place is a node of an ensemble, with all below it.
type Place struct {
	Client *client.Client
	Path   string
	// Denied hears of nodes that the user may not read; nil: nobody does.
	Denied func(path string)
	// Progress hears now and then how many nodes have been seen; may be nil.
	Progress func(seen int)
}

// Nodes implements Source. /zookeeper is part of a subtree only if the place lies in there: each ensemble keeps its own.
func (p Place) Nodes(ctx context.Context, f func(*Node) error) error {
	sorted := sorter{next: f}
	err := p.walk(ctx, true, func(w *client.Walked) error {
		n := Node{
			Path: relative(p.Path, w.Path), Data: w.Data, ACL: w.ACL, Owner: w.Owner, Creates: creates(&w.Stat),
			Version: w.Stat.Version, Aversion: w.Stat.Aversion, Ctime: w.Stat.Ctime, Mtime: w.Stat.Mtime, Czxid: w.Stat.Czxid,
		}
		if w.Stat.EphemeralOwner != 0 {
			n.Owner = messages.Owner(w.Stat.EphemeralOwner)
		}
		return sorted.add(&n)
	})
	if err != nil {
		return err
	}
	return sorted.flush()
}

// walk visits the nodes that belong to the place.
func (p Place) walk(ctx context.Context, whole bool, f func(*client.Walked) error) error {
	o := client.WalkOptions{Data: whole, ACL: whole, Progress: p.Progress, Denied: func(path string) {
		if p.Denied != nil && !p.isSystem(path) {
			p.Denied(path)
		}
	}}
	return p.Client.Walk(ctx, p.Path, o, func(w *client.Walked) error {
		if p.isSystem(w.Path) {
			return nil
		}
		return f(w)
	})
}

// isSystem tells of the nodes that an ensemble keeps for itself.
func (p Place) isSystem(path string) bool {
	return messages.HasPathPrefix(p.Client.ServerPath(path), messages.SystemPath) &&
		!messages.HasPathPrefix(p.Client.ServerPath(p.Path), messages.SystemPath)
}

// at is the path of a node of a subtree that lies at this place.
func (p Place) at(relative string) string {
	if relative == "" {
		return p.Path
	}
	return messages.JoinPath(p.Path, relative)
}

// relative takes the top away from the path of a node at or below it.
func relative(top, path string) string {
	switch {
	case path == top:
		return ""
	case top == messages.RootPath:
		return path[1:]
	}
	return path[len(top)+1:]
}

// above is the relative path of the node above one that isn't the top.
func above(path string) string { return path[:max(strings.LastIndexByte(path, '/'), 0)] }

// creates is how many children a node has ever had. Servers show twice that without the present ones.
func creates(s *messages.Stat) int32 { return int32(uint32(s.Cversion+s.NumChildren) / 2) }

// digest stands for a node's data, or its ACL, when two nodes are compared.
type digest [16]byte

func dataDigest(data []byte) digest {
	if data == nil {
		return digest{}
	}
	sum := sha256.Sum256(data)
	return digest(sum[:16])
}

func aclDigest(acl []messages.ACL) digest {
	var b []byte
	for _, a := range acl {
		b = binary.BigEndian.AppendUint32(b, uint32(a.Perms))
		for _, s := range []string{a.ID.Scheme, a.ID.ID} {
			b = append(binary.BigEndian.AppendUint32(b, uint32(len(s))), s...)
		}
	}
	sum := sha256.Sum256(b)
	return digest(sum[:16])
}

// noHash is what servers show in the place of a password's hash to those who may not administer the node.
const noHash = ":x"

// isMasked tells of an ACL that lacks the hashes of passwords: nobody could use a node that got it.
func isMasked(acl []messages.ACL) bool {
	return slices.ContainsFunc(acl, func(a messages.ACL) bool {
		return a.ID.Scheme == messages.SchemeDigest && strings.HasSuffix(a.ID.ID, noHash)
	})
}

// mask takes the hashes away, as servers do.
func mask(acl []messages.ACL) []messages.ACL {
	acl = slices.Clone(acl)
	for i, a := range acl {
		if a.ID.Scheme == messages.SchemeDigest {
			user, _, _ := strings.Cut(a.ID.ID, ":")
			acl[i].ID.ID = user + noHash
		}
	}
	return acl
}
