package limits

import (
	"net/netip"
	"strings"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// noUserName is how lists of clients show a digest login without a user name.
const noUserName = "(no user name)"

// request is a request that is being compared with the limits.
type request struct {
	ids  []messages.Identity
	op   messages.OpCode
	body []byte

	address netip.Addr
}

// cost returns how many operations of the request a rule selects. A malformed request counts as far as it can be decoded.
func (r *request) cost(rule *rule) int {
	if (rule.Address != "" && !rule.block.Contains(r.peer())) || (rule.User != "" && !r.hasUser(rule.User)) {
		return 0
	}
	multi := r.op == messages.OpMulti || r.op == messages.OpMultiRead
	login := r.op == messages.OpCreateSession || r.op == messages.OpAuth
	everywhere := rule.Path == "" || (rule.Path == messages.RootPath && !login)
	if everywhere && !multi {
		return 1
	}
	n := 0
	d := jute.NewDecoder(r.body)
	for t := range jute.Targets(&d, r.op) {
		if everywhere || touches(t, rule.Path) {
			n++
		}
	}
	switch {
	case everywhere:
		return max(n, 1)
	case multi:
		return n
	}
	return min(n, 1)
}

// touches reports whether an operation counts for a subtree.
func touches(t jute.Target, root string) bool {
	switch {
	case t.Op == messages.OpRemoveRecursive: // regardless of its limit on the number of nodes
		t.Reach = jute.ReachSubtree
	case t.Reach == jute.ReachSequential, t.Op == messages.OpChildrenPage: // a limit must not delay siblings, or the console at the parent
		t.Reach = jute.ReachNode
	case t.Reach == jute.ReachPrefix:
		t.Path = strings.TrimSpace(t.Path)
	}
	return t.Touches(root)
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
