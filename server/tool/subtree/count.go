package subtree

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"strconv"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/client"
)

// Counted summarizes the nodes that DeleteCounted would delete.
type Counted struct {
	Measured
	Denied int64 `json:"denied"` // nodes that the user may not read; Nodes includes them, but Bytes and Ephemerals do not
	// Digest identifies the set of nodes. It changes if one is created, deleted or recreated, but not with their values.
	Digest string `json:"digest"`
}

// nodeSet computes the digest of the nodes that a user confirms.
type nodeSet struct {
	sum uint64 // a sum of hashes, because the order of a walk varies
	buf []byte
}

func (s *nodeSet) add(path string, czxid messages.Zxid, version int32) {
	s.buf = jute.AppendInt(jute.AppendLong(append(s.buf[:0], path...), int64(czxid)), version)
	hash := sha256.Sum256(s.buf)
	s.sum += binary.BigEndian.Uint64(hash[:])
}

func (s *nodeSet) digest() string { return strconv.FormatUint(s.sum, 16) }

// Counter counts and changes a subtree inside a server, where the nodes that the user may not read can be identified too.
type Counter struct {
	Place
	Stat   func(path string) messages.Stat // looks up a node regardless of its ACL
	Guards bool                            // the leader supports jute.Guard
}

// Count summarizes the subtree.
func (c Counter) Count(ctx context.Context) (*Counted, error) {
	return c.count(ctx, func(string, *messages.Stat, bool) {})
}

func (c Counter) count(ctx context.Context, each func(path string, stat *messages.Stat, denied bool)) (*Counted, error) {
	out := &Counted{Measured: Measured{Path: c.Path}}
	var set nodeSet
	add := func(path string, stat *messages.Stat, denied bool) {
		set.add(path, stat.Czxid, 0)
		out.Nodes++
		each(path, stat, denied)
	}
	o := client.WalkOptions{Progress: c.Progress, Denied: func(path string) {
		out.Denied++
		add(path, new(c.Stat(path)), true)
	}}
	err := out.walk(ctx, c.Client, o, func(n *client.Walked) {
		out.Bytes += int64(n.Stat.DataLength)
		add(n.Path, &n.Stat, false)
	})
	out.Digest = set.digest()
	return out, err
}

// DeleteCounted deletes the subtree if it still has a digest from Count, or if that digest is empty. Otherwise it deletes nothing and
// returns ErrSinceChanged. It also returns that error if a node is created or recreated during the deletion, and keeps that node and its
// ancestors. Values may change at any time.
func (c Counter) DeleteCounted(ctx context.Context, digest string, progress func(Deletion)) (Deletion, error) {
	var nodes []original
	var obstacle error
	now, err := c.count(ctx, func(path string, stat *messages.Stat, denied bool) {
		g := jute.Guard{Czxid: stat.Czxid, Version: -1, Aversion: -1, Creates: -1}
		if !c.Guards { // see deletePinned
			g.Aversion = stat.Aversion
			g.Creates = creates(stat)
		}
		if denied && stat.NumChildren > 0 {
			obstacle = &client.Error{Op: messages.OpGetChildren, Path: path, Err: messages.ErrNoAuth}
		}
		nodes = append(nodes, original{path: relative(c.Path, path), guard: g})
	})
	switch {
	case err != nil:
		return Deletion{}, err
	case digest != "" && digest != now.Digest:
		return Deletion{}, fmt.Errorf("%s: %w", c.Path, ErrSinceChanged)
	case obstacle != nil:
		return Deletion{}, obstacle
	}
	r := remover{from: c.Place, progress: progress, changed: func(string, error) {}}
	return r.delete(ctx, nodes, c.Guards)
}
