package migrate

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/tool/subtree"
)

// Node is the result of reading a node on one side.
type Node struct {
	Missing bool
	Stat    *messages.Stat // nil if no reply contained it
	Data    Value
	ACL     []messages.ACL
	NoData  error // error from reading the data; nil if it was read or not requested
	NoACL   error
}

// fingerprint distinguishes two states of a node. Every modification changes at least one of its fields.
type fingerprint struct {
	missing                     bool
	czxid, mzxid, pzxid         messages.Zxid
	version, cversion, aversion int32
}

func (n *Node) fingerprint() fingerprint {
	s := fingerprint{missing: n.Missing}
	if n.Stat != nil {
		s.czxid, s.mzxid, s.pzxid = n.Stat.Czxid, n.Stat.Mzxid, n.Stat.Pzxid
		s.version, s.cversion, s.aversion = n.Stat.Version, n.Stat.Cversion, n.Stat.Aversion
	}
	return s
}

// failure returns the error that prevented reading part of the node, or nil.
func (n *Node) failure() error {
	return cmp.Or(n.NoData, n.NoACL)
}

func (n *Node) children() int32 {
	if n.Stat == nil {
		return 0
	}
	return n.Stat.NumChildren
}

// Difference is one field in which a node differs. A and B have the same type, and can be printed with fmt or encoded as JSON.
type Difference struct {
	What What `json:"what"`
	A    any  `json:"a"`
	B    any  `json:"b"`
}

// differences compares the selected fields of a node on both sides.
func differences(a, b *Node, what What) (found []Difference) {
	add := func(w What, differ bool, x, y any) {
		if what&w != 0 && differ {
			found = append(found, Difference{w, x, y})
		}
	}
	if a.Missing != b.Missing {
		add(Existence, true, presence(a), presence(b))
		return found
	}
	if a.Missing {
		return nil
	}
	if a.NoData == nil && b.NoData == nil && a.Data != b.Data {
		add(Data, true, a.Data.trimCommonPrefix(b.Data), b.Data.trimCommonPrefix(a.Data))
	}
	add(ACL, a.NoACL == nil && b.NoACL == nil && !sameACL(a.ACL, b.ACL), aclText(a.ACL), aclText(b.ACL))
	x, y := a.Stat, b.Stat
	if x == nil || y == nil {
		return found
	}
	add(Version, x.Version != y.Version, x.Version, y.Version)
	add(Cversion, x.Cversion != y.Cversion, x.Cversion, y.Cversion)
	add(Aversion, x.Aversion != y.Aversion, x.Aversion, y.Aversion)
	add(Czxid, x.Czxid != y.Czxid, x.Czxid.String(), y.Czxid.String())
	add(Mzxid, x.Mzxid != y.Mzxid, x.Mzxid.String(), y.Mzxid.String())
	add(Pzxid, x.Pzxid != y.Pzxid, x.Pzxid.String(), y.Pzxid.String())
	add(Ctime, x.Ctime != y.Ctime, unixMillis(x.Ctime), unixMillis(y.Ctime))
	add(Mtime, x.Mtime != y.Mtime, unixMillis(x.Mtime), unixMillis(y.Mtime))
	add(Owner, x.EphemeralOwner != y.EphemeralOwner, owner(x.EphemeralOwner), owner(y.EphemeralOwner))
	return found
}

func presence(n *Node) string {
	if n.Missing {
		return "missing"
	}
	return "there"
}

// unixMillis is a time in Unix milliseconds.
type unixMillis int64

// String formats the time in UTC.
func (m unixMillis) String() string {
	return time.UnixMilli(int64(m)).UTC().Format("2006-01-02 15:04:05.000Z")
}

func owner(session int64) string {
	if session == 0 {
		return "none"
	}
	return messages.SessionID(session).String()
}

// sameACL reports whether two ACLs grant the same permissions, in any order. If one side hides password hashes, only the user names of
// digest ids are compared.
func sameACL(a, b []messages.ACL) bool {
	hide := subtree.IsMasked(a) || subtree.IsMasked(b)
	x, y := rights(a, hide), rights(b, hide)
	return slices.Equal(x, y)
}

func rights(list []messages.ACL, hide bool) []string {
	texts := make([]string, len(list))
	for i, a := range list {
		if hide {
			a.ID = auth.MaskDigest(a.ID)
		}
		texts[i] = a.String()
	}
	slices.Sort(texts)
	return slices.Compact(texts)
}

// aclText formats an ACL in zkCli's syntax.
func aclText(list []messages.ACL) string {
	texts := make([]string, len(list))
	for i, a := range list {
		texts[i] = a.String()
	}
	return strings.Join(texts, ",")
}
