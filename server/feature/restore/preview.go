package restore

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
)

const (
	maxNodes     = 100 // for changed nodes, and again for added and deleted nodes together
	maxText      = 1024
	excerptBytes = 120
	excerptLead  = 30 // the number of equal bytes that precede the first difference in an excerpt
)

// Details tells changes of content from changes of metadata, and lists the first nodes whose content differs.
type Details struct {
	// MetadataOnly counts the changed nodes whose value, ACL and type are equal, so that only timestamps or counters differ.
	MetadataOnly int64  `json:"metadata_only"`
	Changed      []Node `json:"changed,omitempty"` // without the nodes that MetadataOnly counts
	Added        []Node `json:"added,omitempty"`
	Deleted      []Node `json:"deleted,omitempty"`
}

// Node is a node that differs. For a changed node, only the properties that differ are set.
type Node struct {
	Path     string `json:"path"`
	Current  *Side  `json:"current,omitempty"`  // nil if the restore adds the node
	Restored *Side  `json:"restored,omitempty"` // nil if the restore deletes the node
}

// Side holds the properties of a node before or after the restore.
type Side struct {
	Value *Excerpt `json:"value,omitempty"`
	ACL   string   `json:"acl,omitempty"`  // without password hashes
	Type  string   `json:"type,omitempty"` // persistent, container, or a TTL
}

// Excerpt is a part of a value. For a changed node, it contains the first byte that differs.
type Excerpt struct {
	Data   []byte `json:"base64"` // nil for a null value
	Offset int    `json:"offset"`
	Size   int    `json:"size"` // of the whole value, in bytes
}

// Content is the part of a node that applications depend on.
type Content struct {
	Data  []byte
	ACL   []messages.ACL
	Owner messages.Owner
}

// Equal reports whether two nodes have the same content.
func (c Content) Equal(other Content) bool {
	return c.sameValue(other) && slices.Equal(c.ACL, other.ACL) && c.Owner == other.Owner
}

func (c Content) sameValue(other Content) bool {
	return bytes.Equal(c.Data, other.Data) && (c.Data == nil) == (other.Data == nil)
}

// Add records a node that the restore adds.
func (d *Details) Add(path string, restored []byte) {
	if len(d.Added)+len(d.Deleted) < maxNodes {
		d.Added = append(d.Added, Node{Path: shorten(path), Restored: &Side{Value: excerpt(restored, 0)}})
	}
}

// Delete records a node that the restore deletes.
func (d *Details) Delete(path string, current []byte) {
	if len(d.Added)+len(d.Deleted) < maxNodes {
		d.Deleted = append(d.Deleted, Node{Path: shorten(path), Current: &Side{Value: excerpt(current, 0)}})
	}
}

// Change records a node that the restore rewrites.
func (d *Details) Change(path string, current, restored Content) {
	if current.Equal(restored) {
		d.MetadataOnly++
		return
	}
	if len(d.Changed) == maxNodes {
		return
	}
	n := Node{Path: shorten(path), Current: &Side{}, Restored: &Side{}}
	if !current.sameValue(restored) {
		from := excerptStart(current.Data, restored.Data)
		n.Current.Value, n.Restored.Value = excerpt(current.Data, from), excerpt(restored.Data, from)
	}
	if !slices.Equal(current.ACL, restored.ACL) {
		n.Current.ACL, n.Restored.ACL = aclText(current.ACL), aclText(restored.ACL)
	}
	if current.Owner != restored.Owner {
		n.Current.Type, n.Restored.Type = typeText(current.Owner), typeText(restored.Owner)
	}
	d.Changed = append(d.Changed, n)
}

// excerptStart returns the offset of an excerpt that shows the first difference between two values.
func excerptStart(a, b []byte) int {
	if max(len(a), len(b)) <= excerptBytes {
		return 0
	}
	equal := 0
	for equal < min(len(a), len(b)) && a[equal] == b[equal] {
		equal++
	}
	return max(equal-excerptLead, 0)
}

// excerpt copies the data, because the tree may change after the comparison.
func excerpt(data []byte, from int) *Excerpt {
	return &Excerpt{Data: bytes.Clone(data[from:min(len(data), from+excerptBytes)]), Offset: from, Size: len(data)}
}

func aclText(acl []messages.ACL) string {
	var entries []string
	for _, a := range acl {
		a.ID = auth.MaskDigest(a.ID)
		entries = append(entries, a.String())
	}
	return shorten(strings.Join(entries, ","))
}

func typeText(o messages.Owner) string {
	switch {
	case o.IsContainer():
		return "container"
	case o.TTL() > 0:
		return fmt.Sprintf("TTL %d ms", o.TTL())
	}
	return "persistent"
}

func shorten(s string) string {
	return text.Shorten(s, maxText)
}
