package jute

import (
	"math"

	"github.com/troupekeeper/troupe/messages"
)

// This file defines the records of the Troupe extensions that scan large trees in small steps.

// ChildrenPageRequest requests one page of a node's children, sorted by name.
type ChildrenPageRequest struct {
	Path   string
	Prefix string // only names with this prefix
	After  string // only names that sort after this name
	Before string // only the names that sort immediately before this name
	Limit  int32
	// If Now is set, the server returns unsorted children while it is still sorting. Otherwise the page is empty until sorting has
	// finished.
	Now bool
}

// Append appends the record.
func (r *ChildrenPageRequest) Append(dst []byte) []byte {
	dst = AppendString(AppendString(dst, r.Path), r.Prefix)
	dst = AppendString(AppendString(dst, r.After), r.Before)
	return AppendBool(AppendInt(dst, r.Limit), r.Now)
}

// DecodeChildrenPageRequest reads the record.
func DecodeChildrenPageRequest(d *Decoder) ChildrenPageRequest {
	return ChildrenPageRequest{
		Path: d.String(), Prefix: d.String(), After: d.String(), Before: d.String(), Limit: d.Int(), Now: d.Bool(),
	}
}

// ChildrenPageReply answers a ChildrenPageRequest.
type ChildrenPageReply struct {
	Parent   messages.Stat
	Sorted   int32 // number of children sorted so far; less than the total while sorting is in progress
	First    int32 // number of matching children before this page; -1 if not known yet
	Matching int32 // number of children with the prefix; -1 if not known yet
	Children []ChildEntry
}

// ChildEntry is one child. If the client may not read it, only Name and Denied are set.
type ChildEntry struct {
	Name   string
	Denied bool
	Owner  messages.Owner
	Stat   messages.Stat
}

// DecodeChildrenPageReply reads the record.
func DecodeChildrenPageReply(d *Decoder) ChildrenPageReply {
	r := ChildrenPageReply{Parent: DecodeStat(d), Sorted: d.Int(), First: d.Int(), Matching: d.Int()}
	n, _ := d.Count(4 + 1 + 8 + StatSize)
	for range n {
		r.Children = append(r.Children, ChildEntry{Name: d.String(), Denied: d.Bool(), Owner: messages.Owner(d.Long()), Stat: DecodeStat(d)})
	}
	return r
}

// AppendChildEntry appends one child of the reply.
func AppendChildEntry(dst, name []byte, denied bool, owner messages.Owner, s *messages.Stat) []byte {
	return AppendStat(AppendLong(AppendBool(AppendBuffer(dst, name), denied), int64(owner)), s)
}

// WalkRequest requests the next step of a depth-first, preorder traversal of a subtree.
type WalkRequest struct {
	Path   string
	Cursor int64 // from the previous reply; 0 starts a new walk
	End    bool  // ends the walk early and returns the usage counted so far
	Find   messages.Find
	Data   bool // include node data
	ACL    bool
	// If Usage is set, the nodes are counted instead of returned, and the reply to the last step lists subtrees. The Most field limits the
	// number of subtrees, and the Depth field limits how many levels below the first node their roots may be.
	Usage       bool
	Depth, Most int32
	// LongCreates indicates that the client can read counts of creates above 2³¹-1. It is optional on the wire.
	LongCreates bool
	// Single limits the walk to its first node; see IsLookup. It is sent only with LongCreates.
	Single bool
}

// IsLookup reports whether the request reads only the Stat, the type and the count of creates of the node at Path.
func (r *WalkRequest) IsLookup() bool {
	return r.Single && r.Cursor == 0 && !r.Data && !r.ACL && !r.Usage && len(r.Find.Value) == 0
}

// Append appends the record.
func (r *WalkRequest) Append(dst []byte) []byte {
	dst = AppendBool(AppendLong(AppendString(dst, r.Path), r.Cursor), r.End)
	f := &r.Find
	dst = AppendLong(AppendBuffer(AppendString(dst, f.Name), f.Value), int64(f.Owner))
	dst = AppendLong(AppendLong(AppendBool(dst, f.Ephemeral), int64(f.LeastBytes)), int64(f.MostBytes))
	dst = AppendLong(AppendLong(dst, f.ChangedAfter), f.ChangedBefore)
	dst = AppendBool(AppendBool(AppendBool(dst, r.Data), r.ACL), r.Usage)
	if dst = AppendInt(AppendInt(dst, r.Depth), r.Most); r.LongCreates {
		dst = AppendBool(dst, true)
	}
	if r.LongCreates && r.Single {
		dst = AppendBool(dst, true)
	}
	return dst
}

// DecodeWalkRequest reads the record.
func DecodeWalkRequest(d *Decoder) WalkRequest {
	return WalkRequest{
		Path: d.String(), Cursor: d.Long(), End: d.Bool(),
		Find: messages.Find{
			Name: d.String(), Value: d.Buffer(), Owner: messages.SessionID(d.Long()), Ephemeral: d.Bool(),
			LeastBytes: int(d.Long()), MostBytes: int(d.Long()), ChangedAfter: d.Long(), ChangedBefore: d.Long(),
		},
		Data: d.Bool(), ACL: d.Bool(), Usage: d.Bool(), Depth: d.Int(), Most: d.Int(), LongCreates: len(d.Rest()) > 0 && d.Bool(),
		Single: len(d.Rest()) > 0 && d.Bool(),
	}
}

// WalkReply answers a WalkRequest.
type WalkReply struct {
	Nodes  []WalkEntry
	Cursor int64 // for the next step; 0 when the walk is complete
	Lost   bool  // the server does not know the cursor, or the connection has too many walks; the walk must be restarted
	Seen   int64 // nodes visited since the start of the walk
	Usage  *messages.UsageReport
}

// WalkEntry is one node. If the client may not read it, only Path and Denied are set, and its descendants are skipped.
type WalkEntry struct {
	Path    string
	Denied  bool
	Stat    messages.Stat
	Owner   messages.Owner
	Creates int64
	Data    []byte
	ACL     []messages.ACL
}

// AppendWalkCreates appends a node's count of creates in the form that the request allows.
func AppendWalkCreates(dst []byte, r *WalkRequest, count int64) []byte {
	if r.LongCreates && (count > math.MaxInt32 || count == longCreates) {
		return AppendLong(AppendInt(dst, longCreates), count)
	}
	return AppendInt(dst, int32(min(count, math.MaxInt32)))
}

// DecodeWalkReply reads the record.
func DecodeWalkReply(d *Decoder) WalkReply {
	var r WalkReply
	n, _ := d.Count(4 + 1)
	for range n {
		e := WalkEntry{Path: d.String(), Denied: d.Bool()}
		if !e.Denied {
			e.Stat = DecodeStat(d)
			e.Owner = messages.Owner(d.Long())
			e.Creates = int64(d.Int())
			if e.Creates == longCreates {
				e.Creates = d.Long()
			}
			e.ACL, e.Data = DecodeACL(d), d.Buffer()
		}
		r.Nodes = append(r.Nodes, e)
	}
	r.Cursor, r.Lost, r.Seen = d.Long(), d.Bool(), d.Long()
	if d.Bool() {
		r.Usage = &messages.UsageReport{Total: decodeUsage(d), Largest: decodeUsages(d), Widest: decodeUsages(d), Denied: int(d.Int())}
	}
	return r
}

// AppendWalkEnd appends the fields that follow the nodes in the reply.
func AppendWalkEnd(dst []byte, r *WalkReply) []byte {
	dst = AppendLong(AppendBool(AppendLong(dst, r.Cursor), r.Lost), r.Seen)
	if dst = AppendBool(dst, r.Usage != nil); r.Usage == nil {
		return dst
	}
	dst = appendUsage(dst, &r.Usage.Total)
	for _, list := range [][]messages.Usage{r.Usage.Largest, r.Usage.Widest} {
		dst = AppendInt(dst, int32(len(list)))
		for i := range list {
			dst = appendUsage(dst, &list[i])
		}
	}
	return AppendInt(dst, int32(r.Usage.Denied))
}

func appendUsage(dst []byte, u *messages.Usage) []byte {
	return AppendInt(AppendLong(AppendLong(AppendString(dst, u.Path), u.Nodes), u.Bytes), int32(u.Children))
}

func decodeUsage(d *Decoder) messages.Usage {
	return messages.Usage{Path: d.String(), Nodes: d.Long(), Bytes: d.Long(), Children: int(d.Int())}
}

func decodeUsages(d *Decoder) []messages.Usage {
	n, _ := d.Count(4 + 8 + 8 + 4)
	list := make([]messages.Usage, 0, n)
	for range n {
		list = append(list, decodeUsage(d))
	}
	return list
}
