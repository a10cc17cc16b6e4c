package model

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// Result is the content of a reply, or of one part of a multi's reply. Fields that the operation's reply lacks are zero.
type Result struct {
	Op        messages.OpCode
	Code      messages.ErrCode
	Path      string
	Data      []byte
	Stat      messages.Stat
	ACL       []messages.ACL
	Children  []Child // also the paths of getEphemerals, and the identities of whoAmI
	Truncated bool
	Count     int32
	Parts     []Result
	// Missed are the events that precede the reply to setWatches.
	Missed []Trigger

	// The choices that the protocol leaves to the service.
	ordered bool // the order of Children is fixed
	omitted int  // how many of Children a limit excludes
	mayDeny bool // a listing may fail with NoAuth instead, depending on the nodes that it reaches
	opaque  bool // only the code is known
}

// Child is an entry of a listing.
type Child struct {
	Name string
	Stat messages.Stat
	Data []byte
}

func named(names []string) (children []Child) {
	for _, name := range names {
		children = append(children, Child{Name: name})
	}
	return children
}

// addIdentity adds an entry of whoAmI. It omits the client's address, which a history does not record.
func (r *Result) addIdentity(scheme, user string) {
	if scheme != messages.SchemeIP {
		r.Children = append(r.Children, Child{Name: scheme + ":" + user})
	}
}

// Failure returns the error of the request, or the first error in a multi.
func (r Result) Failure() messages.ErrCode {
	code := r.Code
	for _, part := range r.Parts {
		if r.Op == messages.OpMulti {
			code = cmp.Or(code, part.Code)
		}
	}
	return code
}

// Decode returns the content of a reply. It reads a multiRead in Keeper's form if keeper is set.
func Decode(op messages.OpCode, code messages.ErrCode, d *jute.Decoder, keeper bool) Result {
	r := Result{Op: op, Code: code}
	if code != messages.ErrOK {
		return r
	}
	switch op.Base() {
	case messages.OpCreate:
		reply := jute.DecodeCreateReply(d, op)
		r.Path, r.Stat = reply.Path, reply.Stat
	case messages.OpCreateIfNotExists, messages.OpSync:
		r.Path = d.String()
	case messages.OpExists, messages.OpSetData, messages.OpSetACL:
		r.Stat = jute.DecodeStat(d)
	case messages.OpGetData:
		r.Data, r.Stat = d.Buffer(), jute.DecodeStat(d)
	case messages.OpGetACL:
		r.ACL, r.Stat = jute.DecodeACL(d), jute.DecodeStat(d)
	case messages.OpGetChildren, messages.OpGetEphemerals:
		reply := jute.DecodeChildrenReply(d, op)
		r.Children, r.Stat = named(reply.Children), reply.Stat
	case messages.OpGetAllChildrenNumber, messages.OpAddWatch: // the reply to addWatch repeats the code 0
		r.Count = d.Int()
	case messages.OpWhoAmI:
		for _, id := range jute.DecodeWhoAmIReply(d) {
			r.addIdentity(id.Scheme, id.ID)
		}
	case messages.OpFilteredList, messages.OpFilteredListWithStats, messages.OpListRecursive, messages.OpListWithOptions:
		r.setList(jute.DecodeListReply(d, op))
	case messages.OpMulti, messages.OpMultiRead:
		r.Parts = decodeParts(d, keeper && op == messages.OpMultiRead)
	}
	return r
}

func decodeParts(d *jute.Decoder, keeperForm bool) (parts []Result) {
	if !keeperForm {
		for _, p := range jute.DecodeMultiResults(d) {
			parts = append(parts, Result{Op: p.Op, Code: p.Err, Path: p.Path, Data: p.Data, Stat: p.Stat, Children: named(p.Children)})
		}
		return parts
	}
	for _, p := range jute.DecodeKeeperReadResults(d) {
		part := Result{Op: p.Op, Code: p.Err, Data: p.Value}
		part.setList(p.ListReply)
		parts = append(parts, part)
	}
	return parts
}

func (r *Result) setList(list jute.ListReply) {
	r.Stat, r.Truncated = list.Stat, list.Truncated
	r.Children = make([]Child, max(len(list.Names), len(list.Stats), len(list.Data)))
	for i, name := range list.Names {
		r.Children[i].Name = name
	}
	for i, stat := range list.Stats {
		r.Children[i].Stat = stat
	}
	for i, data := range list.Data {
		r.Children[i].Data = data
	}
}

// Accepts reports whether a decoded reply is correct, given that r is the model's result.
func (r Result) Accepts(got Result) bool {
	switch {
	case r.Op != got.Op:
		return false
	case r.mayDeny && got.Code == messages.ErrNoAuth:
		return true
	case r.Code == errNotEmptyOrNoAuth:
		return got.Code == messages.ErrNotEmpty || got.Code == messages.ErrNoAuth
	case r.Code != got.Code || r.opaque:
		return r.Code == got.Code
	}
	return r.Path == got.Path && reflect.DeepEqual(r.Data, got.Data) && r.Stat == got.Stat && slices.Equal(r.ACL, got.ACL) &&
		(r.Truncated == got.Truncated || r.mayDeny) && r.Count == got.Count && r.acceptsChildren(got.Children) &&
		slices.EqualFunc(r.Parts, got.Parts, Result.Accepts)
}

func (r Result) acceptsChildren(got []Child) bool {
	want := r.Children
	if len(got) != len(want)-r.omitted {
		return false
	}
	depth := func(c Child) int { return strings.Count(c.Name, "/") }
	if r.Op == messages.OpListRecursive && !slices.EqualFunc(want[:len(got)], got, func(a, b Child) bool { return depth(a) == depth(b) }) {
		return false // it is not breadth first
	}
	if !r.ordered {
		want, got = sortedByName(want), sortedByName(got)
		want = slices.DeleteFunc(want, func(c Child) bool {
			_, listed := slices.BinarySearchFunc(got, c, compareNames)
			return !listed
		})
	}
	return len(want) >= len(got) && slices.EqualFunc(want[:len(got)], got, func(a, b Child) bool { return reflect.DeepEqual(a, b) })
}

func compareNames(a, b Child) int { return strings.Compare(a.Name, b.Name) }

func sortedByName(children []Child) []Child {
	return slices.SortedFunc(slices.Values(children), compareNames)
}

// String describes the fields that are set.
func (r Result) String() string {
	text := []string{r.Op.String(), r.Code.Error()}
	add := func(set bool, format string, value any) {
		if set {
			text = append(text, fmt.Sprintf(format, value))
		}
	}
	add(r.Path != "", "%s", r.Path)
	add(r.Data != nil, "%.40q", r.Data)
	add(r.Stat != messages.Stat{}, "%+v", r.Stat)
	add(r.ACL != nil, "%v", r.ACL)
	add(len(r.Children) > 0, "%.2000s", fmt.Sprint(sortedByName(r.Children)))
	add(r.Truncated, "truncated: %v", r.Truncated)
	add(r.omitted > 0, "without %d of them", r.omitted)
	add(r.Count != 0, "%d", r.Count)
	add(r.Parts != nil, "%v", r.Parts)
	return "{" + strings.Join(text, ", ") + "}"
}

// String returns the name, and the other fields if they are set.
func (c Child) String() string {
	if c.Stat == (messages.Stat{}) && c.Data == nil {
		return c.Name
	}
	return fmt.Sprintf("%s(%.40q, %+v)", c.Name, c.Data, c.Stat)
}
