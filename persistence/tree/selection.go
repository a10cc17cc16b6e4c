package tree

import (
	"slices"
	"strings"
	"unsafe"

	"github.com/troupekeeper/troupe/messages"
)

// A RecordScan reads a snapshot from its start and passes each record to add, until add returns an error. It can be called repeatedly.
type RecordScan func(add func(kind byte, record []byte) error) error

// Measure reads a snapshot and returns the bytes of memory that a Loader needs for it. It keeps none of the records.
func (scan RecordScan) Measure() (int64, error) {
	var nodes int64
	others, err := scan.survey(func(r *NodeRecord) error {
		nodes += r.memory()
		return nil
	})
	return nodes + others, err
}

// survey calls f for each node record, which is valid only during the call. It returns the memory that the ACLs and sessions take.
func (scan RecordScan) survey(f func(*NodeRecord) error) (others int64, err error) {
	var r NodeRecord
	err = scan(func(kind byte, record []byte) error {
		switch kind {
		case KindNode:
			if err := r.decode(record); err != nil {
				return err
			}
			return f(&r)
		case KindACL:
			var acl ACLRecord
			if err := acl.decode(record); err != nil {
				return err
			}
			others += listMemory(acl.List)
		case KindSession:
			others += sessionMemory + int64(len(record))
		}
		return nil
	})
	return others, err
}

// memory estimates the bytes that loading the node allocates. Unlike NodeMemory, it includes the loader's slot number, and the space
// that a value wastes at the end of an arena block or of its own allocation.
func (r *NodeRecord) memory() int64 {
	length := int64(len(r.Data))
	bytes := NodeMemory(len(r.Name), len(r.Data), r.Owner) + int64(unsafe.Sizeof(r.Slot)) + min(length*length>>16, 8<<10)
	if r.Creates != 0 {
		bytes += dirMemory
	}
	return bytes
}

// Selection identifies the records of a snapshot that belong to some subtrees. That takes a pass of its own, because a record refers to
// its parent by slot, and parents may come after their children. A Selection needs 16 bytes for each node of the snapshot.
type Selection struct {
	scan   RecordScan
	slots  slotMap[selected]
	names  map[string]uint32 // numbers the components of the selected paths, from 1
	others int64             // see RecordScan.survey
}

// selected is the part of a node's record that a Selection keeps.
type selected struct {
	parent uint32
	name   uint32 // see Selection.names; 0 for any other name
	memory uint32 // see NodeRecord.memory; 0 if the snapshot has no such node
	role   role
}

// role is the relation of a node to the selected subtrees.
type role uint8

const (
	roleUnknown role = iota
	roleVisiting
	roleOutside
	roleAncestor
	roleDescendant
	roleTop
)

// Select reads a snapshot to find the subtrees at the given paths, which need not exist. reserve is called with the number of bytes before
// memory is allocated; its error ends the selection.
func (scan RecordScan) Select(reserve func(bytes int64) error, tops ...string) (*Selection, error) {
	s := &Selection{scan: scan, names: map[string]uint32{}}
	for _, top := range tops {
		for name := range strings.FieldsFuncSeq(top, isSlash) {
			if s.names[name] == 0 {
				s.names[name] = uint32(len(s.names) + 1)
			}
		}
	}
	var err error
	s.others, err = scan.survey(func(r *NodeRecord) error {
		pages := len(s.slots.pages)
		s.slots.at(r.Parent)
		*s.slots.at(r.Slot) = selected{parent: r.Parent, name: s.names[string(r.Name)], memory: uint32(r.memory())}
		return reserve(int64(len(s.slots.pages)-pages) * slotPage * int64(unsafe.Sizeof(selected{})))
	})
	if err != nil {
		return nil, err
	}
	for _, top := range tops {
		s.mark(top)
	}
	s.resolve()
	return s, nil
}

func isSlash(r rune) bool { return r == '/' }

// mark sets the roles of the node at a path and of its ancestors, as far as they exist.
func (s *Selection) mark(top string) {
	at := uint32(rootSlot)
	for name := range strings.FieldsFuncSeq(top, isSlash) {
		n := s.slots.at(at)
		if n.role == roleTop {
			return
		}
		n.role = roleAncestor
		at = s.child(at, s.names[name])
		if at == none {
			return
		}
	}
	s.slots.at(at).role = roleTop
}

func (s *Selection) child(parent, name uint32) uint32 {
	for slot, n := range s.slots.all {
		if n.parent == parent && n.name == name {
			return slot
		}
	}
	return none
}

// resolve derives the remaining roles from the parents. Nodes that a damaged snapshot links in a cycle are outside.
func (s *Selection) resolve() {
	for _, start := range s.slots.all {
		n := start
		for ; n.role == roleUnknown; n = s.slots.at(n.parent) {
			n.role = roleVisiting
		}
		inherited := roleOutside
		if n.role >= roleDescendant {
			inherited = roleDescendant
		}
		for n = start; n.role == roleVisiting; n = s.slots.at(n.parent) {
			n.role = inherited
		}
	}
}

// Each reads the snapshot again, and calls f for the tops and, if descendants is true, the nodes below them. The record is valid only
// during the call.
func (s *Selection) Each(descendants bool, f func(*NodeRecord)) error {
	_, err := s.scan.survey(func(r *NodeRecord) error {
		if role := s.slots.at(r.Slot).role; role == roleTop || (descendants && role == roleDescendant) {
			f(r)
		}
		return nil
	})
	return err
}

// Paths reads the snapshot again, and returns the paths of the given slots, which Each has reported.
func (s *Selection) Paths(slots []uint32) ([]string, error) {
	names := map[uint32]string{}
	for _, slot := range slots {
		for ; slot != rootSlot; slot = s.slots.at(slot).parent {
			names[slot] = ""
		}
	}
	_, err := s.scan.survey(func(r *NodeRecord) error {
		if _, wanted := names[r.Slot]; wanted {
			names[r.Slot] = string(r.Name)
		}
		return nil
	})
	paths := make([]string, len(slots))
	for i, slot := range slots {
		var parts []string
		for ; slot != rootSlot; slot = s.slots.at(slot).parent {
			parts = append(parts, names[slot])
		}
		slices.Reverse(parts)
		paths[i] = messages.RootPath + strings.Join(parts, "/")
	}
	return paths, err
}

// Memory returns the bytes of memory that Load needs.
func (s *Selection) Memory() int64 {
	bytes := s.others
	for _, n := range s.slots.all {
		if n.role >= roleAncestor {
			bytes += int64(n.memory)
		}
	}
	return bytes
}

// Load reads the snapshot again, and builds a partial tree of the selected subtrees and their ancestors, without ephemeral nodes.
// The selection must include /zookeeper. The snapshot's digest is not verified, because it covers all nodes.
func (s *Selection) Load() (*Tree, error) {
	l := NewLoader()
	l.keeps = func(r *NodeRecord) bool { return s.slots.at(r.Slot).role >= roleAncestor && !r.Owner.IsEphemeral() }
	if err := s.scan(l.Add); err != nil {
		return nil, err
	}
	return l.Finish()
}
