package limits

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/messages"
)

// noUserName is how lists of clients show a digest login without a user name.
const noUserName = "(no user name)"

// ruleIndex finds the rules that select a request: by user, then by address, then by path. The work depends on the client's identities and
// the request's operations, but not on the rules that select other requests. An index is immutable.
type ruleIndex struct {
	rules    []*rule // in the order in which a request passes them
	anyUser  addressIndex
	byUser   map[userKey]*addressIndex
	nameless bool // a rule selects a login without a user name
}

// userKey is a name with a scheme, or with an empty scheme if any may match.
type userKey struct{ scheme, name string }

// addressIndex holds the rules that have the same user.
type addressIndex struct {
	anyAddress *pathIndex // nil if there are no such rules
	byBlock    map[netip.Prefix]*pathIndex
	lengths    []int // the distinct prefix lengths of the blocks
}

func newRuleIndex(rules []*rule) *ruleIndex {
	x := &ruleIndex{rules: rules, byUser: map[userKey]*addressIndex{}}
	for position, r := range rules {
		x.ofUser(r.User).ofBlock(r.block).add(r.Path, position)
	}
	return x
}

// ofUser returns the index for the user of a selector, and creates it if necessary.
func (x *ruleIndex) ofUser(user string) *addressIndex {
	if user == "" {
		return &x.anyUser
	}
	a := x.byUser[userKey{name: user}]
	if a == nil {
		a = &addressIndex{}
		x.byUser[userKey{name: user}] = a
		if scheme, name, ok := strings.Cut(user, ":"); ok && scheme != "" { // the colon may also be part of a name
			x.byUser[userKey{scheme, name}] = a
		}
		x.nameless = x.nameless || strings.HasSuffix(user, noUserName)
	}
	return a
}

// ofBlock returns the index for a block, and creates it if necessary. The zero block stands for all addresses.
func (a *addressIndex) ofBlock(block netip.Prefix) *pathIndex {
	if !block.IsValid() {
		a.anyAddress = cmp.Or(a.anyAddress, &pathIndex{})
		return a.anyAddress
	}
	if a.byBlock == nil {
		a.byBlock = map[netip.Prefix]*pathIndex{}
	}
	if !slices.Contains(a.lengths, block.Bits()) {
		a.lengths = append(a.lengths, block.Bits())
	}
	a.byBlock[block] = cmp.Or(a.byBlock[block], &pathIndex{})
	return a.byBlock[block]
}

// needs returns the cost of a request for each rule that selects it, in the order of the rules.
func (x *ruleIndex) needs(ids []messages.Identity, op messages.OpCode, body []byte) (needs []need) {
	selected := x.appendSelected(make([]*pathIndex, 0, 4), ids)
	for _, c := range costsOf(selected, op, body) {
		lane := &x.rules[c.position].requests
		if op == messages.OpCreateSession {
			lane = &x.rules[c.position].sessions
		}
		needs = append(needs, need{lane, float64(c.operations)})
	}
	return needs
}

// appendSelected appends the indexes whose user and address select a client, each once.
func (x *ruleIndex) appendSelected(list []*pathIndex, ids []messages.Identity) []*pathIndex {
	list = x.anyUser.appendSelected(list, ids)
	if len(x.byUser) == 0 {
		return list
	}
	for _, id := range ids {
		if id.Scheme == messages.SchemeIP {
			continue
		}
		names := []string{auth.UserName(id)}
		if x.nameless { // only then, because ReportedName computes a hash
			names = append(names, auth.ReportedName(id))
		}
		for _, name := range names {
			list = x.byUser[userKey{name: name}].appendSelected(list, ids)
			list = x.byUser[userKey{id.Scheme, name}].appendSelected(list, ids)
		}
	}
	return list
}

// appendSelected appends the indexes that select a client's address, which is its first identity. a may be nil.
func (a *addressIndex) appendSelected(list []*pathIndex, ids []messages.Identity) []*pathIndex {
	if a == nil {
		return list
	}
	list = appendOnce(list, a.anyAddress)
	if len(a.lengths) == 0 || len(ids) == 0 {
		return list
	}
	address, _ := netip.ParseAddr(ids[0].ID) // no block contains the zero address
	for _, bits := range a.lengths {
		if bits <= address.BitLen() {
			block, _ := address.Prefix(bits)
			list = appendOnce(list, a.byBlock[block])
		}
	}
	return list
}

func appendOnce(list []*pathIndex, p *pathIndex) []*pathIndex {
	if p == nil || slices.Contains(list, p) {
		return list
	}
	return append(list, p)
}

// hasUser reports whether the user of a selector selects one of the identities.
func hasUser(ids []messages.Identity, user string) bool {
	r := newRule(limit{Setting: Setting{selector: selector{User: user}}})
	return len(newRuleIndex([]*rule{r}).appendSelected(nil, ids)) > 0
}
