package owned

import (
	"encoding/binary"
	"path"
	"regexp"
	"slices"

	"github.com/troupekeeper/troupe/bench/keyspace"
	"github.com/troupekeeper/troupe/bench/wire"
	"github.com/troupekeeper/troupe/messages"
)

// Marker is the data of every directory that a benchmark creates.
const Marker = "created by troupe bench"

// Tag is an ACL entry that matches no client, because its hash is not a possible digest.
var Tag = messages.ACL{Perms: 1, ID: messages.Identity{Scheme: "digest", ID: "troupe-bench:x"}}

var (
	be         = binary.BigEndian
	encodedTag = wire.AppendString(wire.AppendString(be.AppendUint32(nil, uint32(Tag.Perms)), Tag.ID.Scheme), Tag.ID.ID)
	taggedACL  = WithTag(wire.OpenACL)

	keyPath      = regexp.MustCompile(`^(\d{4}/\d{8}|numbered/\d{8}-\d{10})$`)
	recipeName   = regexp.MustCompile(`^((lock|item|ready)-\d+|p-\d+-\d+)$`)
	workloadName = regexp.MustCompile(`^([nc]\d{10}x*|sx*\d{10})$`)
)

// WithTag returns an encoded ACL with [Tag] as an additional entry.
func WithTag(acl []byte) []byte {
	return slices.Concat(be.AppendUint32(nil, be.Uint32(acl)+1), acl[4:], encodedTag)
}

// provingBytes is the size from which a value has 8 bytes of the generator's pattern. The header alone could be an application's numbers.
const provingBytes = keyspace.ValueHeadBytes + 8

// NeedsTag reports whether a value of the given size is too short to identify a benchmark's node.
func NeedsTag(size int) bool { return size < provingBytes }

// ACL returns the encoded open ACL for a node whose values have the given size.
func ACL(size int) []byte {
	if NeedsTag(size) {
		return taggedACL
	}
	return wire.OpenACL
}

func isKey(node string) bool {
	return keyPath.MatchString(path.Base(path.Dir(node)) + "/" + path.Base(node))
}

// generated reports whether a load writes this value to a node with this path. That is no proof if the value needs a tag.
func generated(node string, value []byte) bool {
	dir, name := path.Split(node)
	if isKey(node) {
		key, _ := keyspace.ParseDigits([]byte(name[:keyspace.KeyDigits]))
		return len(value) > 1 && keyspace.CheckValue(value, key, len(value)) == nil // a single byte can match by chance
	}
	if NeedsTag(len(value)) {
		return false
	}
	id, seq := binary.LittleEndian.Uint32(value), keyspace.ValueSeq(value)
	ofRecipe := id == 0 && seq != 0 && recipeName.MatchString(name)
	ofWorkload := seq>>32 == uint64(len(value)) && (workloadName.MatchString(name) || runName.MatchString(path.Base(dir)))
	return (ofRecipe || ofWorkload) && keyspace.CheckValue(value, id, len(value)) == nil
}

// runName matches the root of a workload's run, whose children have names from the workload's file.
var runName = regexp.MustCompile(`.-[a-z2-7]{8}$`)
