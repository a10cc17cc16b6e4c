//go:build unix

package replay

import (
	"bytes"
	"fmt"
	"maps"
	"math"
	"path"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/bench/internal/owned"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// maxTTLMS is the longest TTL that the protocol can express.
const maxTTLMS = 1<<40 - 1

// impossibleVersion makes a write fail. It is sent for a path at which the replay has no node, because another client may have one there.
const impossibleVersion = math.MaxInt32

// openACL is the ACL of all nodes of a replay. The tag permits a cleanup to delete them.
var openACL = []messages.ACL{{Perms: 31, ID: messages.Identity{Scheme: "world", ID: "anyone"}}, owned.Tag}

// encoded is a request record that is already encoded.
type encoded []byte

func (e encoded) Append(dst []byte) []byte { return append(dst, e...) }

// wireCode returns the operation to send. A server deletes containers on its own schedule, which would change later results, so they are
// created as persistent nodes and deleted when the recording shows that they are gone.
func (a *action) wireCode() messages.OpCode {
	if a.code == messages.OpCreateContainer {
		return messages.OpCreate2
	}
	return a.code
}

func (c *player) path(p place) string { return c.root + p.in(c.index) }

// encode appends the record of a request.
func (c *player) encode(b []byte, a *action) []byte {
	switch a.code {
	case messages.OpWhoAmI:
		return b
	case messages.OpMulti, messages.OpMultiRead:
		for i := range a.parts {
			b = c.encode(jute.AppendMultiHeader(b, jute.MultiHeader{Op: a.parts[i].wireCode(), Err: -1}), &a.parts[i])
		}
		return jute.AppendMultiEnd(b)
	case messages.OpSetWatches, messages.OpSetWatches2:
		var paths [5][]string
		for i, places := range a.watches {
			paths[i] = make([]string, len(places))
			for j, p := range places {
				paths[i][j] = c.path(p)
			}
		}
		// The replayed session was never disconnected, so it has missed no change.
		return (&jute.SetWatches{
			RelativeZxid: math.MaxInt64, Data: paths[0], Exist: paths[1], Child: paths[2], Persistent: paths[3], PersistentRecursive: paths[4],
		}).Append(b, a.code)
	}
	op, at := a.op, c.path(a.place)
	if isCreate(a.code) {
		r := jute.CreateRequest{Path: at, Data: filler(a.seed, op.Size), ACL: openACL, Flags: op.Mode, TTL: maxTTLMS}
		if r.Flags == modeContainer {
			r.Flags = modePersistent
		}
		return r.Append(b, a.wireCode())
	}
	b = jute.AppendString(b, at)
	version := a.version
	if a.origin != nil && !a.origin.copies[c.index].succeeded {
		version = impossibleVersion
	}
	switch a.code {
	case messages.OpDelete, messages.OpCheck:
		return jute.AppendInt(b, version)
	case messages.OpSetData:
		return jute.AppendInt(jute.AppendBuffer(b, filler(a.seed, op.Size)), version)
	case messages.OpSetACL:
		return jute.AppendInt(jute.AppendACL(b, openACL), version)
	case messages.OpExists, messages.OpGetData, messages.OpGetChildren, messages.OpGetChildren2:
		return jute.AppendBool(b, op.Watch)
	case messages.OpAddWatch, messages.OpCheckWatches, messages.OpRemoveWatches:
		return jute.AppendInt(b, op.Mode)
	}
	return b
}

// filler returns the data that stands in for a recorded value: the seed's hexadecimal digits, lowest first, repeated.
func filler(seed uint32, size int) []byte {
	digits := fmt.Appendf(nil, "%08x", seed)
	slices.Reverse(digits)
	return bytes.Repeat(digits, size/len(digits)+1)[:size]
}

// hasWrongData reports whether a successful reply that is otherwise as expected has other data than the replay has written.
func (a *action) hasWrongData(reply []byte) bool {
	d := jute.NewDecoder(reply)
	wrong := func(a *action, data []byte) bool { return !bytes.Equal(data, filler(a.seed, len(data))) }
	switch a.code {
	case messages.OpGetData:
		data, _ := d.View()
		return wrong(a, data) || int(jute.DecodeStat(&d).DataLength) != len(data)
	case messages.OpMultiRead:
		for i, result := range jute.DecodeMultiResults(&d) {
			if wrong(&a.parts[i], result.Data) {
				return true
			}
		}
	}
	return false
}

// blank returns an operation into which the reply can be decoded.
func (a *action) blank() Op {
	op := Op{Name: a.wireCode().String()}
	for i := range a.parts {
		op.Ops = append(op.Ops, a.parts[i].blank())
	}
	return op
}

// refusal returns the error code of a reply, or of one of its operations, that the recording does not have.
func (a *action) refusal(got *Op) messages.ErrCode {
	if got.Code != a.op.Code {
		return got.Code
	}
	for i := range a.parts {
		if code := a.parts[i].refusal(&got.Ops[i]); code != messages.ErrOK {
			return code
		}
	}
	return messages.ErrOK
}

func codeText(code messages.ErrCode) string {
	if code == messages.ErrOK {
		return "success"
	}
	return fmt.Sprintf("error %d (%v)", int32(code), code)
}

// compare stores the names of sequential nodes, and returns how a result differs from the expected one. Empty texts mean no difference.
func (c *player) compare(a *action, got *Op) (expected, actual string) {
	for i := range a.parts {
		if e, g := c.compare(&a.parts[i], &got.Ops[i]); e != "" && expected == "" {
			expected, actual = fmt.Sprintf("%s for operation %d (%s %s)", e, i+1, a.parts[i].op.Name, a.parts[i].op.Path), g
		}
	}
	switch {
	case expected != "" && (got.Code == messages.ErrOK) == (a.op.Code == messages.ErrOK):
		return expected, actual
	case (a.code == messages.OpCheckWatches || a.code == messages.OpRemoveWatches) &&
		(got.Code == messages.ErrOK || got.Code == messages.ErrNoWatcher):
		return "", "" // the recorded session may have lost watches with a connection
	case got.Code != a.op.Code:
		return codeText(a.op.Code), codeText(got.Code)
	case got.Code != messages.ErrOK:
		return "", ""
	}
	if got.Created != "" {
		want := c.path(a.place)
		suffix, ok := strings.CutPrefix(got.Created, want)
		if isSequential(a.op.Mode) {
			ok, want = ok && len(suffix) == sequenceDigits && isNumber(suffix), want+"NNNNNNNNNN"
		} else {
			ok = got.Created == want
		}
		if !ok {
			return "the path " + want, got.Created
		}
		if a.creates != nil {
			a.creates.assigned[c.index] = path.Base(got.Created)
		}
	}
	if a.count >= 0 && got.Count != a.count {
		return fmt.Sprintf("a count of %d", a.count), fmt.Sprint(got.Count)
	}
	if a.code == messages.OpGetChildren || a.code == messages.OpGetChildren2 {
		if expected, actual = c.compareChildren(a.children, got.Children); expected != "" {
			return expected, actual
		}
	}
	if got.Stat != nil && a.stat != nil && *got.Stat != *a.stat {
		return fmt.Sprintf("%+v", *a.stat), fmt.Sprintf("%+v", *got.Stat)
	}
	return "", ""
}

func (c *player) compareChildren(want []*node, got []string) (expected, actual string) {
	missing := make(map[string]bool, len(want))
	for _, n := range want {
		missing[n.nameIn(c.index)] = true
	}
	for _, name := range got {
		if !missing[name] {
			return fmt.Sprintf("%d children", len(want)), fmt.Sprintf("%d, including the unexpected %q", len(got), name)
		}
		delete(missing, name)
	}
	if len(missing) > 0 {
		return fmt.Sprintf("%d children", len(want)), fmt.Sprintf("%d, without %q", len(got), slices.Min(slices.Collect(maps.Keys(missing))))
	}
	return "", ""
}
