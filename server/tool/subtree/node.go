package subtree

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"math"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
)

// Node is a node of a subtree, with everything needed to recreate it.
type Node struct {
	Path string // relative to the top, such as "a/b"; "" is the top itself
	Data []byte // nil is distinct from empty data
	ACL  []messages.ACL
	// Owner is the session of an ephemeral node, or marks a container or TTL node. Only Troupe servers report whether a node is a
	// container or TTL node.
	Owner        messages.Owner
	Creates      int64 // number of children ever created, which is the next sequence number
	Version      int32 // data version
	Aversion     int32 // ACL version
	Ctime, Mtime int64 // Unix milliseconds
	Czxid        messages.Zxid

	keepACL bool // an existing node keeps its current ACL
}

// Source provides the nodes of a subtree.
type Source interface {
	// Nodes calls f for each node, parents before their children, until f returns an error. f may retain the node.
	Nodes(ctx context.Context, f func(*Node) error) error
}

// WithACL returns a source that gives all new nodes the same ACL, for users who could not work with the source's ACLs.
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

// Place is a subtree in an ensemble.
type Place struct {
	Client *client.Client
	Path   string
	// Denied is called for each node that the user may not read. It may be nil.
	Denied func(path string)
	// Progress is called periodically with the number of nodes seen. It may be nil.
	Progress func(seen int)
}

// Nodes implements Source. It skips /zookeeper unless the Place is inside it, because each ensemble maintains its own.
func (p Place) Nodes(ctx context.Context, f func(*Node) error) error {
	sorted := sorter{next: f}
	err := p.walk(ctx, func(w *client.Walked) error {
		n := Node{
			Path: relative(p.Path, w.Path), Data: w.Data, ACL: w.ACL, Owner: w.Owner,
			Version: w.Stat.Version, Aversion: w.Stat.Aversion, Ctime: w.Stat.Ctime, Mtime: w.Stat.Mtime, Czxid: w.Stat.Czxid,
			Creates: walkedCreates(w),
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

// walk visits the nodes that belong to the Place.
func (p Place) walk(ctx context.Context, f func(*client.Walked) error) error {
	o := client.WalkOptions{Data: true, ACL: true, Progress: p.Progress, Denied: func(path string) {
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

// isSystem reports whether path is reserved for the ensemble and must be skipped.
func (p Place) isSystem(path string) bool {
	return messages.HasPathPrefix(p.Client.ServerPath(path), messages.SystemPath) &&
		!messages.HasPathPrefix(p.Client.ServerPath(p.Path), messages.SystemPath)
}

// at returns the absolute path for a path relative to the Place.
func (p Place) at(relative string) string {
	if relative == "" {
		return p.Path
	}
	return messages.JoinPath(p.Path, relative)
}

// relative returns path relative to top, which must be the path itself or one of its ancestors.
func relative(top, path string) string {
	switch {
	case path == top:
		return ""
	case top == messages.RootPath:
		return path[1:]
	}
	return path[len(top)+1:]
}

// parentOf returns the relative path of a node's parent. The node must not be the top.
func parentOf(path string) string { return path[:max(strings.LastIndexByte(path, '/'), 0)] }

// creates returns the number of children that a node has ever had, modulo 2³¹. Servers report cversion = 2*creates - numChildren.
func creates(s *messages.Stat) int32 { return int32(uint32(s.Cversion+s.NumChildren) / 2) }

// walkedCreates returns the complete number of children that a node has ever had.
func walkedCreates(w *client.Walked) int64 {
	if w.Creates > math.MaxInt32 {
		return w.Creates
	}
	return int64(creates(&w.Stat))
}

// digest is a hash of a node's data or ACL, used to compare nodes.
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

// noHash is what servers return in place of a password hash to users without the admin permission on the node.
const noHash = ":x"

// IsMasked reports whether an ACL lacks its password hashes. No user could match such an entry.
func IsMasked(acl []messages.ACL) bool {
	return slices.ContainsFunc(acl, func(a messages.ACL) bool {
		return a.ID.Scheme == messages.SchemeDigest && strings.HasSuffix(a.ID.ID, noHash)
	})
}

// mask removes the password hashes, as servers do.
func mask(acl []messages.ACL) []messages.ACL {
	acl = slices.Clone(acl)
	for i, a := range acl {
		acl[i].ID = auth.MaskDigest(a.ID)
	}
	return acl
}
