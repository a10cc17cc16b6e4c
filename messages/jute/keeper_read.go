package jute

import (
	"errors"
	"fmt"

	"github.com/troupekeeper/troupe/messages"
)

// ListFilter selects the children that one of Keeper's listings returns.
type ListFilter uint8

// The filters. Containers and TTL nodes count as persistent.
const (
	ListAll ListFilter = iota
	ListPersistent
	ListEphemeral
)

// The versions of listWithOptions.
const (
	ListUnordered int32 = 1
	ListOrdered   int32 = 2 // adds StartAfter, and returns names in byte order
)

// ErrListVersion reports a listWithOptions request of an unknown version. The decoder's error wraps ErrMalformed as well.
var ErrListVersion = errors.New("unknown version of listWithOptions")

// ListRequest is the record of Keeper's four listings. Each operation uses only some of the fields:
//
//	filteredList           Path, Watch, Filter
//	filteredListWithStats  Path, Watch, Filter, WithStat, WithData
//	listRecursive          Path, Limit
//	listWithOptions        all
type ListRequest struct {
	Version    int32
	Path       []byte // shares the decoder's bytes
	Watch      bool
	Filter     ListFilter
	WithStat   bool
	WithData   bool
	Recursive  bool
	Limit      uint32 // maximum number of names; 0 means no limit for listWithOptions, but no names for listRecursive
	Shuffle    bool
	StartAfter string
}

// Append appends the record in the form that op has.
func (r *ListRequest) Append(dst []byte, op messages.OpCode) []byte {
	if op == messages.OpListWithOptions {
		dst = AppendInt(dst, r.Version)
	}
	dst = AppendBuffer(dst, r.Path)
	if op == messages.OpListRecursive {
		return AppendInt(dst, int32(r.Limit))
	}
	dst = append(AppendBool(dst, r.Watch), byte(r.Filter))
	if op == messages.OpFilteredList {
		return dst
	}
	dst = AppendBool(AppendBool(dst, r.WithStat), r.WithData)
	if op == messages.OpFilteredListWithStats {
		return dst
	}
	dst = AppendBool(AppendInt(AppendBool(dst, r.Recursive), int32(r.Limit)), r.Shuffle)
	if r.Version == ListOrdered {
		dst = AppendString(dst, r.StartAfter)
	}
	return dst
}

// DecodeListRequest reads the record in the form that op has. A null path is malformed.
func DecodeListRequest(d *Decoder, op messages.OpCode) ListRequest {
	r := decodeListOptions(d, op)
	if r.Version == ListOrdered {
		r.StartAfter, _ = d.NullableString()
	}
	return r
}

// decodeListOptions reads the fields before StartAfter.
func decodeListOptions(d *Decoder, op messages.OpCode) (r ListRequest) {
	if op == messages.OpListWithOptions {
		if r.Version = d.Int(); d.err == nil && r.Version != ListUnordered && r.Version != ListOrdered {
			d.err = fmt.Errorf("%w: %w: %d", ErrMalformed, ErrListVersion, r.Version)
		}
	}
	r.Path = decodePathView(d)
	if op == messages.OpListRecursive {
		r.Limit = uint32(d.Int())
		return r
	}
	r.Watch = d.Bool()
	if b := d.take(1); b != nil {
		r.Filter = ListFilter(b[0])
	}
	if op == messages.OpFilteredList {
		return r
	}
	r.WithStat, r.WithData = d.Bool(), d.Bool()
	if op == messages.OpFilteredListWithStats {
		return r
	}
	r.Recursive, r.Limit, r.Shuffle = d.Bool(), uint32(d.Int()), d.Bool()
	return r
}

// ListReply is the reply to one of Keeper's listings. Stats and Data are parallel to Names, or empty if the request did not include them.
type ListReply struct {
	Names     []string      // full paths for listRecursive, and otherwise relative to the listed node
	Stat      messages.Stat // of the listed node; zero for listRecursive
	Stats     []messages.Stat
	Data      [][]byte
	Truncated bool // the limit of a listWithOptions has excluded names
}

// DecodeListReply reads the record in the form that op has.
func DecodeListReply(d *Decoder, op messages.OpCode) ListReply {
	r := ListReply{Names: d.Strings()}
	if op == messages.OpListRecursive {
		return r
	}
	if r.Stat = DecodeStat(d); op == messages.OpFilteredList {
		return r
	}
	for n, _ := d.Count(StatSize); n > 0; n-- {
		r.Stats = append(r.Stats, DecodeStat(d))
	}
	for n, _ := d.Count(4); n > 0; n-- {
		r.Data = append(r.Data, d.Buffer())
	}
	r.Truncated = op == messages.OpListWithOptions && d.Bool()
	return r
}

// DecodeKeeperMultiRead reads the operations of a multiRead as Keeper accepts them. Each record is a PathWatch or a ListRequest.
// DecodeMulti accepts only the two operations that ZooKeeper allows.
func DecodeKeeperMultiRead(d *Decoder) (ops []MultiOp) {
	for {
		h := DecodeMultiHeader(d)
		switch {
		case h.Done || d.Err() != nil:
			return ops
		case h.Op.IsKeeper() && !h.Op.IsWrite():
			ops = append(ops, MultiOp{Op: h.Op, Record: DecodeListRequest(d, h.Op)})
		case h.Op == messages.OpExists, h.Op == messages.OpGetData, h.Op.Base() == messages.OpGetChildren:
			ops = append(ops, MultiOp{Op: h.Op, Record: DecodePathWatch(d)})
		default:
			d.fail("operation %v is not allowed in a multiRead", h.Op)
		}
	}
}

// KeeperReadResult is one result of a multiRead in Keeper's form. A failed one has the type of its operation, Err, and nothing else.
type KeeperReadResult struct {
	Op    messages.OpCode // getChildren2 for a filteredList
	Err   messages.ErrCode
	Value []byte // the data of a getData
	ListReply
}

// DecodeKeeperReadResults reads the results of a multiRead in Keeper's form.
func DecodeKeeperReadResults(d *Decoder) (list []KeeperReadResult) {
	for {
		h := DecodeMultiHeader(d)
		r := KeeperReadResult{Op: h.Op, Err: h.Err}
		switch {
		case h.Done || d.Err() != nil:
			return list
		case h.Op == messages.OpError:
			d.fail("the result has ZooKeeper's form of an error")
		case h.Err != messages.ErrOK:
		case h.Op == messages.OpExists:
			r.Stat = DecodeStat(d)
		case h.Op == messages.OpGetData:
			r.Value, r.Stat = d.Buffer(), DecodeStat(d)
		case h.Op.Base() == messages.OpGetChildren:
			reply := DecodeChildrenReply(d, h.Op)
			r.Names, r.Stat = reply.Children, reply.Stat
		case h.Op.IsKeeper() && !h.Op.IsWrite():
			r.ListReply = DecodeListReply(d, h.Op)
		default:
			d.fail("unknown multiRead result type %d", h.Op)
		}
		list = append(list, r)
	}
}
