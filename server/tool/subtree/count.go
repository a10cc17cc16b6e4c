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

// Counter counts and deletes a subtree inside a server, where the nodes that the user may not read can be identified too.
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
	var sum uint64 // a sum of hashes, because the order of a walk varies
	var identity []byte
	add := func(path string, stat *messages.Stat, denied bool) {
		identity = jute.AppendLong(append(identity[:0], path...), int64(stat.Czxid))
		hash := sha256.Sum256(identity)
		sum += binary.BigEndian.Uint64(hash[:])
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
	out.Digest = strconv.FormatUint(sum, 16)
	return out, err
}

// DeleteCounted deletes the subtree if it still has a digest from Count, or if that digest is empty. Otherwise it deletes nothing and
// returns ErrSinceChanged. It also returns that error if a node is created or recreated during the deletion, and keeps that node and its
// ancestors. The top must also have topVersion, unless that is -1.
func (c Counter) DeleteCounted(ctx context.Context, digest string, topVersion int32, progress func(Deletion)) (Deletion, error) {
	var nodes []original
	var obstacle error
	now, err := c.count(ctx, func(path string, stat *messages.Stat, denied bool) {
		g := jute.Guard{Czxid: stat.Czxid, Version: -1, Aversion: -1, Creates: -1}
		if !c.Guards { // see deletePinned
			g = jute.Guard{Czxid: stat.Czxid, Version: stat.Version, Aversion: stat.Aversion, Creates: creates(stat)}
		}
		if path == c.Path && topVersion != -1 {
			g.Version = topVersion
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
