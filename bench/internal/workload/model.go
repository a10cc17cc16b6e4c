//go:build unix

package workload

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/bench/keyspace"
	"github.com/troupekeeper/troupe/bench/wire"
)

var be = binary.BigEndian

// A generated name consists of a letter for its origin, a number and padding. The padding of a sequential node precedes the number,
// because the server appends the number.
const (
	originSetup      = 'n'
	originCreate     = 'c'
	originSequential = 's'
	minNameLength    = 1 + wire.NumberDigits
)

// Numbers of send times that are kept to measure the latency of events.
const (
	nodeHistory = 64
	treeHistory = 1 << 16
)

// tree is the run's knowledge of one subtree.
type tree struct {
	*treeSpec
	top     string
	padding string
	acl     []byte   // encoded
	upper   []string // paths of the nodes above the parents, from the top down
	parents []*node  // the nodes that are listed, and below which clients create nodes
	leaves  []*node  // the nodes that are read and set; in a subtree without children, the same as parents
	feed    counter  // all changes, as a recursive watch reports them
	zipf    map[int]*keyspace.Zipf
}

// node is the run's knowledge of a node that setup creates.
type node struct {
	tree    *tree
	path    string
	id      uint32 // stored in the node's values
	suspect bool   // a reply has claimed that the node does not exist
	data    counter
	dir     *directory // nil unless the node is a parent
	feed    *counter   // all changes, as a persistent watch reports them; nil if there are no such watches

	// The acknowledged set with the highest version.
	writer  *client
	version int32
	seq     uint64
}

// directory is the run's knowledge of a parent's children.
type directory struct {
	changes          counter
	initial          int             // children that setup created
	sum              uint64          // of the scrambled numbers of those children
	creates, deletes int32           // sent by clients
	ending           []time.Duration // for each ephemeral child of an ended session that may still exist, when the session ended
}

// counter counts the changes of a node's data or children. The count corresponds to the version or cversion in the node's Stat.
type counter struct {
	sent, acked int32
	floor       int32 // changes that every server had applied when the phase started
	latest      int32 // highest count that a reply or event has proven
	fresh       int32 // one-shot watches that were set at the count latest
	proven      int32 // latest at the start of the audit
	failed      int32 // sent changes whose outcome is unknown
	unplanned   int32 // changes that the expiry of sessions can add at any time

	forgotten int32           // changes before those in times
	times     []time.Duration // when the latest changes were sent, without those that have failed
}

// unknownTime is the send time of a change that was not expected to happen.
const unknownTime time.Duration = -1

// certain returns the number of changes that have been applied, or will be unless they fail.
func (c *counter) certain() int32 { return c.sent - c.failed }

// possible returns the highest count that a server may report.
func (c *counter) possible() int32 { return c.sent + c.unplanned }

// send counts a change, and keeps the send times of at least the last history changes.
func (c *counter) send(at time.Duration, history int) {
	for c.forgotten+int32(len(c.times)) < c.latest {
		c.times = append(c.times, unknownTime)
	}
	if extra := len(c.times) - history; extra >= history {
		c.times, c.forgotten = slices.Delete(c.times, 0, extra), c.forgotten+int32(extra)
	}
	c.times = append(c.times, at)
	c.sent++
}

// fail counts the failure of the change that was sent at the given time.
func (c *counter) fail(at time.Duration) {
	c.failed++
	for i, sent := range slices.Backward(c.times) {
		if sent == at {
			c.times = slices.Delete(c.times, i, i+1)
			return
		}
	}
	c.forgotten = max(0, c.forgotten-1)
}

// sentAt returns when the change after the first seen changes was sent, or the oldest time that is still known, or unknownTime.
func (c *counter) sentAt(seen int32) time.Duration {
	if i := int(max(0, seen-c.forgotten)); i < len(c.times) {
		return c.times[i]
	}
	return unknownTime
}

// newTree generates the nodes of a subtree and adds them to byPath.
func newTree(spec *treeSpec, root string, byPath map[string]*node) *tree {
	t := &tree{treeSpec: spec, top: root + "/" + spec.name, padding: strings.Repeat("x", spec.nameLength-minNameLength)}
	t.acl, t.zipf = encodeACL(spec.aclEntries), map[int]*keyspace.Zipf{}
	add := func(path string) *node {
		n := &node{tree: t, path: path, id: uint32(len(byPath))}
		byPath[path] = n
		return n
	}
	level, children := []string{t.top}, 0
	for depth, count := range spec.fanout {
		if depth == len(spec.fanout)-1 {
			children = count
			break
		}
		t.upper = append(t.upper, level...)
		var next []string
		for _, path := range level {
			for i := range count {
				next = append(next, string(t.appendChild(nil, path, originSetup, uint32(i))))
			}
		}
		level = next
	}
	for _, path := range level {
		parent := add(path)
		parent.dir = &directory{initial: children}
		t.parents = append(t.parents, parent)
		for i := range children {
			parent.dir.sum += scramble(uint64(i))
			t.leaves = append(t.leaves, add(string(t.appendChild(nil, path, originSetup, uint32(i)))))
		}
	}
	if children == 0 {
		t.leaves = t.parents
	}
	if spec.persistent {
		for _, n := range t.leaves {
			n.feed = &counter{}
		}
	}
	return t
}

// appendChild appends the path of a child.
func (t *tree) appendChild(b []byte, parent string, origin byte, number uint32) []byte {
	var digits [wire.NumberDigits]byte
	for i := len(digits) - 1; i >= 0; i-- {
		digits[i], number = '0'+byte(number%10), number/10
	}
	b = append(append(b, parent...), '/', origin)
	if origin == originSequential {
		return append(append(b, t.padding...), digits[:]...)
	}
	return append(append(b, digits[:]...), t.padding...)
}

// parseName returns the origin and number of a generated name. ok is false for any other name.
func (t *tree) parseName(name []byte) (origin byte, number uint64, ok bool) {
	if len(name) != t.nameLength {
		return 0, 0, false
	}
	digits, padding := name[1:minNameLength], name[minNameLength:]
	switch origin = name[0]; origin {
	case originSetup, originCreate:
	case originSequential:
		padding, digits = name[1:1+len(t.padding)], name[1+len(t.padding):]
	default:
		return 0, 0, false
	}
	for _, c := range digits {
		if c-'0' > 9 {
			return 0, 0, false
		}
		number = number*10 + uint64(c-'0')
	}
	return origin, number, string(padding) == t.padding
}

// scramble hashes a number, so that a sum of hashes identifies a set of numbers regardless of their order.
func scramble(x uint64) uint64 {
	x = (x + 1) * 0x9E3779B97F4A7C15
	return (x ^ x>>31) * 0xD6E8FEB86659FD93
}

// encodeACL returns an ACL whose last entry grants all permissions to world:anyone, so that a server may have to check every entry.
func encodeACL(entries int) []byte {
	const permRead = 1
	b := be.AppendUint32(nil, uint32(entries))
	for i := range entries - 1 {
		b = wire.AppendString(be.AppendUint32(b, permRead), "digest")
		b = wire.AppendString(b, fmt.Sprintf("user%d:%027d=", i, i))
	}
	return append(b, wire.OpenACL[4:]...)
}

// appendValue appends a value with its length. The value's sequence number contains the size, so a reader can detect truncation.
func appendValue(b []byte, id, serial uint32, size int) (record []byte, seq uint64) {
	seq = uint64(size)<<32 | uint64(serial)
	return keyspace.AppendValue(be.AppendUint32(b, uint32(size)), id, seq, size), seq
}
