package limits

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// addWatchRecursive is the mode of an addWatch that covers all descendants.
const addWatchRecursive = 1

// noUserName is how lists of clients show a digest login without a user name.
const noUserName = "(no user name)"

// request is a request that is being compared with the limits. It decodes its parts only when a limit needs them.
type request struct {
	ids  []messages.Identity
	op   messages.OpCode
	body []byte

	address netip.Addr
	parts   []target // of a multi or multiRead
}

// target is the path of one operation.
type target struct {
	path  string
	below bool // the operation also reaches the descendants
}

func (t target) touches(root string) bool {
	return messages.HasPathPrefix(t.path, root) || t.below && t.path != "" && messages.HasPathPrefix(root, t.path)
}

// cost returns how many operations of the request a rule selects.
func (r *request) cost(rule *rule) int {
	if rule.Address != "" && !rule.block.Contains(r.peer()) || rule.User != "" && !r.hasUser(rule.User) {
		return 0
	}
	multi := r.op == messages.OpMulti || r.op == messages.OpMultiRead
	if multi && r.parts == nil {
		r.parts = multiTargets(r.op, r.body)
	}
	switch {
	case r.op == messages.OpCreateSession || r.op == messages.OpAuth:
		if rule.Path != "" {
			return 0
		}
	case rule.Path == "" || rule.Path == messages.RootPath:
		return max(1, len(r.parts))
	case multi:
		n := 0
		for _, t := range r.parts {
			if t.touches(rule.Path) {
				n++
			}
		}
		return n
	case !touches(r.op, r.body, rule.Path):
		return 0
	}
	return 1
}

// peer returns the client's address, which is its first identity.
func (r *request) peer() netip.Addr {
	if !r.address.IsValid() && len(r.ids) > 0 {
		r.address, _ = netip.ParseAddr(r.ids[0].ID) // no block contains the zero address
	}
	return r.address
}

func (r *request) hasUser(user string) bool {
	for _, id := range r.ids {
		name := auth.UserName(id)
		if strings.HasSuffix(user, noUserName) { // only then, because ReportedName computes a hash
			name = auth.ReportedName(id)
		}
		rest, hasScheme := strings.CutPrefix(user, id.Scheme)
		if id.Scheme != messages.SchemeIP && (user == name || hasScheme && strings.HasPrefix(rest, ":") && rest[1:] == name) {
			return true
		}
	}
	return false
}

// touches reports whether a request other than a multi reads, changes or watches a node in a subtree.
func touches(op messages.OpCode, body []byte, root string) bool {
	d, t := jute.NewFrozenDecoder(body), target{path: jute.PeekPath(body)}
	switch op.Base() {
	case messages.OpSetWatches:
		w := jute.DecodeSetWatches(&d, op)
		return slices.ContainsFunc(slices.Concat(w.Data, w.Exist, w.Child, w.Persistent), func(path string) bool {
			return target{path: path}.touches(root)
		}) || slices.ContainsFunc(w.PersistentRecursive, func(path string) bool { return target{path, true}.touches(root) })
	case messages.OpAddWatch:
		t.below = jute.DecodePathMode(&d).Mode == addWatchRecursive
	case messages.OpWalk, messages.OpGetAllChildrenNumber, messages.OpListRecursive, messages.OpRemoveRecursive:
		t.below = true
	case messages.OpGetEphemerals: // its argument is any prefix of a path
		return strings.HasPrefix(root, strings.TrimSpace(t.path)) || t.touches(root)
	case messages.OpListWithOptions:
		t = targetOf(jute.MultiOp{Op: op, Record: jute.DecodeListRequest(&d, op)})
	case messages.OpReconfig:
		t.path = messages.ConfigPath
	case messages.OpRejected:
		return false
	}
	return t.touches(root)
}

// Paths appends the paths that a request names to list. They may be invalid, and share the memory of body.
func Paths(list []string, op messages.OpCode, body []byte) []string {
	switch op.Base() {
	case messages.OpMulti, messages.OpMultiRead:
		for _, t := range multiTargets(op, body) {
			list = append(list, t.path)
		}
		return list
	case messages.OpSetWatches:
		d := jute.NewFrozenDecoder(body)
		w := jute.DecodeSetWatches(&d, op)
		return slices.Concat(list, w.Data, w.Exist, w.Child, w.Persistent, w.PersistentRecursive)
	case messages.OpListWithOptions: // a version precedes the path
		body = body[min(4, len(body)):]
	case messages.OpReconfig:
		return append(list, messages.ConfigPath)
	}
	return append(list, jute.PeekPath(body))
}

// multiTargets returns the target of each operation. A malformed request counts as far as it can be decoded.
func multiTargets(op messages.OpCode, body []byte) []target {
	d := jute.NewFrozenDecoder(body)
	var ops []jute.MultiOp
	if op == messages.OpMulti {
		ops = jute.DecodeMulti(&d, false)
	} else {
		ops = jute.DecodeKeeperMultiRead(&d)
	}
	targets := make([]target, len(ops))
	for i := range ops {
		targets[i] = targetOf(ops[i])
	}
	return targets
}

func targetOf(op jute.MultiOp) target {
	switch q := op.Record.(type) {
	case jute.CreateRequest:
		return target{path: q.Path}
	case jute.PathVersion:
		return target{path: q.Path}
	case jute.SetDataRequest:
		return target{path: q.Path}
	case jute.CheckStatRequest:
		return target{path: q.Path}
	case jute.PathWatch:
		return target{path: string(q.Path)}
	case jute.RemoveRecursiveRequest:
		return target{q.Path, true}
	case jute.ListRequest:
		return target{string(q.Path), q.Recursive || op.Op == messages.OpListRecursive}
	}
	return target{}
}
