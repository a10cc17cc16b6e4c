package history

import (
	"bytes"
	"errors"
	"io"
	"path"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/snapshot"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/internal/lineage"
)

// Node is the complete state of a node at some point in history.
type Node struct {
	Path              string
	Data              []byte // nil is distinct from empty
	ACL               []messages.ACL
	Owner             messages.Owner
	Czxid, Mzxid      messages.Zxid
	Ctime, Mtime      int64 // Unix milliseconds
	Version, Aversion int32
	Creates           int32 // number of children ever created
	ExcessCreates     int64 // the part of that number above 2³¹-1; see messages.SplitCreates
}

// snapshotNodes reads the node at path from a snapshot and, if the argument below is true, its descendants. It reads the file twice.
// The first pass identifies the relevant records, because a record refers to its parent by slot number and parents may come after their
// children.
func (r *reader) snapshotNodes(b lineage.Base, path string, below bool) ([]Node, error) {
	s := &selection{names: strings.Split(strings.Trim(path, "/"), "/"), below: below, named: map[uint32]string{}}
	if path == messages.RootPath {
		s.names = nil
	}
	err := r.eachRecord(b, func(record any) {
		if n, ok := record.(*tree.NodeRecord); ok {
			s.learn(n)
		}
	})
	if err != nil || !s.find() {
		return nil, err
	}
	var found []Node
	var slots []uint32
	acls := map[uint32][]messages.ACL{}
	err = r.eachRecord(b, func(record any) {
		switch n := record.(type) {
		case *tree.ACLRecord:
			acls[n.ID] = n.List
		case *tree.NodeRecord:
			if !s.has(n.Slot) {
				return
			}
			s.named[n.Slot] = string(n.Name)
			slots = append(slots, n.Slot)
			found = append(found, Node{
				Data: bytes.Clone(n.Data), ACL: acls[n.ACL], Owner: n.Owner, Czxid: n.Czxid, Mzxid: n.Mzxid, Ctime: n.Ctime, Mtime: n.Mtime,
				Version: n.Version, Aversion: n.Aversion, Creates: n.Creates, ExcessCreates: n.ExcessCreates,
			})
		}
	})
	for i, slot := range slots {
		found[i].Path = s.path(slot, path)
		found[i].Data = messages.WithoutSecrets(found[i].Path, found[i].Data)
	}
	return found, err
}

// newestNodes is snapshotNodes for the newest readable snapshot at or before a zxid. at is its zxid, or 0 if there is none.
func (r *reader) newestNodes(upto messages.Zxid, path string, below bool) (nodes []Node, at messages.Zxid) {
	for _, b := range slices.Backward(r.line.Bases) {
		if b.Zxid > upto {
			continue
		}
		if nodes, err := r.snapshotNodes(b, path, below); err == nil {
			return nodes, b.Zxid
		}
	}
	return nil, 0
}

// recordReader reads the records of a snapshot or a backup.
type recordReader interface {
	Next() (kind byte, record []byte, err error)
	Close() error
}

func (r *reader) openBase(b lineage.Base) (recordReader, error) {
	if b.Backup {
		return backup.Open(r.Keys.FS(r.FS), b.Path)
	}
	return snapshot.Open(r.FS, b.Path, r.Store.Dir().DatabaseID)
}

// eachRecord calls add for each record of a snapshot. A record is valid only until the next call.
func (r *reader) eachRecord(b lineage.Base, add func(record any)) error {
	in, err := r.openBase(b)
	if err != nil {
		return err
	}
	defer in.Close()
	for {
		kind, record, err := in.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		var decoded any
		if err == nil {
			decoded, err = tree.DecodeRecord(kind, record)
		}
		if err == nil {
			err = r.pace.rest(r.ctx, len(record))
		}
		if err != nil {
			return err
		}
		add(decoded)
	}
}

// selection determines which records of a snapshot belong to a path.
type selection struct {
	names   []string // path components
	below   bool
	parents []uint32          // indexed by slot
	member  []byte            // indexed by slot: 0 (unknown), inside or outside
	named   map[uint32]string // names of the relevant slots
	top     uint32
}

const (
	inside  = 1
	outside = 2
)

func (s *selection) learn(n *tree.NodeRecord) {
	for int(n.Slot) >= len(s.parents) {
		s.parents = append(s.parents, 0)
	}
	s.parents[n.Slot] = n.Parent
	for _, name := range s.names {
		if name == string(n.Name) {
			s.named[n.Slot] = name
		}
	}
}

// find reports whether the snapshot has a node at the path.
func (s *selection) find() bool {
	s.member = make([]byte, len(s.parents))
	for slot := range s.named {
		at, depth := slot, len(s.names)
		for ; depth > 0 && at != 0 && s.named[at] == s.names[depth-1]; depth-- {
			at = s.parents[at]
		}
		if depth == 0 && at == 0 {
			s.top = slot
			s.member[slot] = inside
			return true
		}
	}
	if len(s.names) == 0 && len(s.member) > 0 {
		s.member[0] = inside
		return true
	}
	return false
}

// has reports whether the record in a slot is selected.
func (s *selection) has(slot uint32) bool {
	if !s.below || s.member[slot] != 0 {
		return s.member[slot] == inside
	}
	at := slot
	for s.member[at] == 0 && at != 0 {
		at = s.parents[at]
	}
	result := s.member[at]
	if result == 0 {
		result = outside
	}
	for at = slot; s.member[at] == 0; at = s.parents[at] {
		s.member[at] = result
		if at == 0 {
			break
		}
	}
	return result == inside
}

// path returns the path of a slot in the selected subtree, whose root has the path top.
func (s *selection) path(slot uint32, top string) string {
	var names []string
	for ; slot != s.top; slot = s.parents[slot] {
		names = append(names, s.named[slot])
	}
	slices.Reverse(names)
	return path.Join(top, path.Join(names...))
}
