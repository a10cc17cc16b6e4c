package custom

import (
	"fmt"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// Filter selects the items that a stage receives. All other items bypass the stage, even while it is slow or has failed; they wait only
// for earlier items of their own session, or at BeforeProposal for earlier transactions. The zero Filter selects every item.
//
// An item is selected if it may perform one of the operations on one of the paths. A multi is selected as a whole if any part is. If the
// server cannot determine in advance which nodes a request affects, it selects the request. A stage must therefore still check each
// item before it rejects it.
type Filter struct {
	// Ops lists the operations; empty means all. An operation includes the other opcodes with the same effect. For example, OpCreate
	// includes containers, TTL nodes and restored nodes, and OpDelete includes the deletion of ephemeral nodes when a session ends.
	Ops []messages.OpCode
	// Paths lists the roots of the subtrees; empty means all. Unless it is empty or contains "/", operations without a path, such as
	// opening a session, are not selected.
	Paths []string
}

// WriteOps returns all operations that become transactions, including those that open and close sessions. They also select
// Keeper's writes, which a stage receives as their equivalents.
func WriteOps() []messages.OpCode {
	return slices.DeleteFunc(messages.OpCodes(), func(op messages.OpCode) bool { return !op.IsWrite() || op.IsKeeper() })
}

// filter returns the stage's Filter for its settings.
func (s Active) filter() Filter {
	if s.Filter == nil {
		return Filter{}
	}
	return s.Filter(s.Settings)
}

func (f Filter) check() error {
	for _, op := range f.Ops {
		if bit(op) == 0 {
			return fmt.Errorf("invalid operation %v in the stage's Filter: use the opcode of a client request, such as messages.OpCreate", op)
		}
	}
	for _, path := range f.Paths {
		if !messages.ValidPath(path) {
			return fmt.Errorf("invalid path %q in the stage's Filter: use an absolute path without a trailing slash, such as /app", path)
		}
	}
	return nil
}

// checkReach returns an error if a part of the stage's Roles or Filter is valid, but selects nothing at its hook point.
func (s Active) checkReach() error {
	if s.Roles != nil && !slices.ContainsFunc(s.Roles, s.RunsOn) {
		return fmt.Errorf("the stage never runs, because none of its Roles has the hook point %v: leave Roles unset", s.Place)
	}
	f := s.filter()
	if s.consumer != nil {
		f.Paths = []string{s.Settings.Text(pathKey)}
	}
	m := newMatcher(f)
	for _, op := range f.Ops {
		if !s.receives(op, &m) {
			return fmt.Errorf("the stage's Filter lists %v, but never selects it at %v: change the Filter or the Place", op, s.Place)
		}
	}
	for _, path := range f.Paths { // last, so that the warning hides no failure
		if strings.Contains(path, "*") {
			return fmt.Errorf("the stage's path %q is not a pattern: %w", path, warning("it selects only the subtree with exactly that name"))
		}
	}
	return nil
}

// receives reports whether an operation in the stage's filter can reach the stage.
func (s Active) receives(op messages.OpCode, m *matcher) bool {
	switch {
	case op == messages.OpPing, op == messages.OpAuth, op == messages.OpSASL, op == messages.OpWhoAmI && m.roots != nil:
		return false
	case s.Place == BeforeReply && s.Values:
		return !op.IsWrite()
	case op == messages.OpCreateSession && m.ops&bit(messages.OpMulti) == 0: // as a part of WriteOps, it is harmless
		return m.roots == nil && s.Place != BeforeRequest && s.Place != BeforeReply
	case op == messages.OpCheck && m.ops&bit(messages.OpMulti) == 0: // a transaction does not record the path of a check
		return m.roots == nil || s.Place != AfterCommit
	}
	return op.IsWrite() || s.Place == BeforeRequest || s.Place == BeforeReply
}

// opSet is a set of operations. Opcodes that are variants of one operation share a bit.
type opSet uint64

const allOps = ^opSet(0)

// bit returns the set that contains only op, or the empty set if op is not an operation that a stage can receive.
func bit(op messages.OpCode) opSet {
	switch op = op.Equivalent().Base(); op {
	case messages.OpDeleteContainer:
		op = messages.OpDelete
	case messages.OpChildrenPage:
		op = messages.OpGetChildren
	}
	switch {
	case op >= messages.OpCreate && op <= messages.OpMultiRead:
		return 1 << op
	case op >= messages.OpAuth && op <= messages.OpWhoAmI:
		return 1 << (op - messages.OpAuth + 32)
	case op >= messages.OpPut && op.Known():
		return 1 << (op - messages.OpPut + 48)
	case op == messages.OpCreateSession || op == messages.OpCloseSession:
		return 1 << (op - messages.OpCloseSession + 62)
	}
	return 0
}

// effects returns op together with the other operations whose effect it can have.
func effects(op messages.OpCode) opSet {
	set := bit(op)
	switch op.Base() {
	case messages.OpPut:
		set |= bit(messages.OpCreate) | bit(messages.OpDelete) | bit(messages.OpSetData) | bit(messages.OpSetACL)
	case messages.OpReconfig:
		set |= bit(messages.OpSetData)
	case messages.OpCloseSession:
		set |= bit(messages.OpDelete)
	case messages.OpWalk:
		set |= bit(messages.OpExists) | bit(messages.OpGetData) | bit(messages.OpGetACL) | bit(messages.OpGetChildren)
	case messages.OpChildrenPage:
		set |= bit(messages.OpExists)
	case messages.OpGetAllChildrenNumber, messages.OpGetEphemerals:
		set |= bit(messages.OpGetChildren)
	case messages.OpSetWatches:
		set |= bit(messages.OpAddWatch)
	}
	return set
}

// matcher is a compiled Filter. It is immutable, so any goroutine may use it.
type matcher struct {
	ops   opSet
	roots []string // nil means all paths
}

func newMatcher(f Filter) matcher {
	m := matcher{ops: allOps}
	if len(f.Ops) > 0 {
		m.ops = 0
		for _, op := range f.Ops {
			m.ops |= bit(op)
		}
	}
	if len(f.Paths) > 0 && !slices.Contains(f.Paths, messages.RootPath) {
		m.roots = slices.Clone(f.Paths)
	}
	return m
}

func (m *matcher) selectsAll() bool { return m.ops == allOps && m.roots == nil }

// item reports whether the filter selects a request with its transaction. Either may be nil.
func (m *matcher) item(r *messages.Request, txn *messages.Proposal) bool {
	switch {
	case r != nil && messages.IsUserStore(r.Identities), txn != nil && writesUsers(txn.Body): // no stage may see the secrets
		return false
	case m.selectsAll():
		return true
	case txn == nil:
		return m.request(r)
	case r == nil || r.Op == messages.OpCloseSession: // only the transaction lists the ephemeral nodes
		return m.txn(txn)
	}
	return m.request(r) || m.txn(txn)
}

// writesUsers reports whether a transaction is the server's own write of the stored users, limits or codec records.
func writesUsers(body messages.TxnBody) bool {
	switch t := body.(type) {
	case *messages.SetDataTxn:
		return t.Path == messages.UsersTablePath || t.Path == messages.SubtreesPath || t.Path == messages.LimitsTablePath ||
			messages.HasPathPrefix(t.Path, messages.CodecsPath)
	case *messages.CreateTxn:
		return messages.IsUserStoreACL(t.ACL)
	case *messages.MultiTxn:
		if len(t.Ops) > 0 {
			first, ok := t.Ops[0].Body.(*messages.CreateTxn)
			return ok && messages.IsUserStoreACL(first.ACL)
		}
	}
	return false
}

// request reports whether the filter selects a request.
func (m *matcher) request(r *messages.Request) bool {
	whole := m.ops&effects(r.Op) != 0
	restores := r.Op.Base() == messages.OpSetWatches
	switch {
	case isMulti(r.Op) || r.Op.IsKeeper():
		return m.parts(r)
	case !whole && !restores:
		return false
	case whole && (m.roots == nil || restores || r.Op == messages.OpCloseSession || r.Op == messages.OpAuth || r.Op == messages.OpSASL):
		return true
	case r.Op >= messages.OpDelete && r.Op <= messages.OpGetChildren2: // a shortcut for the most frequent requests, which have ReachNode
		return m.contains(jute.PeekPath(r.Body))
	}
	d := jute.NewDecoder(r.Body)
	for t := range jute.Targets(&d, r.Op) {
		if r.Op == messages.OpAddWatch { // a watch on an ancestor is selected in either mode
			t.Reach = jute.ReachSubtree
		}
		if (whole || m.ops&bit(t.Op) != 0) && m.covers(&t) {
			return true
		}
	}
	return false
}

// parts reports whether the filter selects any part of a multi or multiRead request, or one of Keeper's operations.
func (m *matcher) parts(r *messages.Request) bool {
	anyPart := isMulti(r.Op) && m.ops&bit(r.Op) != 0
	if anyPart && m.roots == nil {
		return true
	}
	possible := bit(messages.OpMultiRead) | bit(messages.OpExists) | bit(messages.OpGetData) | bit(messages.OpGetChildren)
	if r.Op.IsWrite() {
		possible = bit(messages.OpMulti) | bit(messages.OpCreate) | bit(messages.OpDelete) | bit(messages.OpSetData) | bit(messages.OpCheck)
	}
	if m.ops&possible == 0 {
		return false
	}
	d := jute.NewDecoder(r.Body)
	for t := range jute.Targets(&d, r.Op) {
		ops := bit(t.Op)
		if t.Op == messages.OpExists { // the stage receives it as a getData; see equivalent
			ops |= bit(messages.OpGetData)
		}
		named := m.contains(t.Path) || (t.Reach == jute.ReachSequential && m.covers(&t))
		if (named && (anyPart || m.ops&ops != 0)) || m.reaches(&t) {
			return true
		}
	}
	return d.Err() != nil && isMulti(r.Op)
}

// covers reports whether a target reaches a node in one of the subtrees.
func (m *matcher) covers(t *jute.Target) bool {
	return m.roots == nil || slices.ContainsFunc(m.roots, t.Touches)
}

// txn reports whether the filter selects a transaction.
func (m *matcher) txn(p *messages.Proposal) bool {
	anyChange := m.ops&bit(p.Header.Op) != 0
	if p.Header.Op == messages.OpPut {
		anyChange = m.ops&effects(messages.OpPut) != 0
	}
	return anyChange && m.roots == nil || m.body(p.Body, anyChange)
}

// body reports whether a transaction makes a selected change in one of the subtrees. With anyChange, every kind of change is selected.
func (m *matcher) body(body messages.TxnBody, anyChange bool) bool {
	selected := func(op messages.OpCode) bool { return anyChange || m.ops&bit(op) != 0 }
	switch t := body.(type) {
	case *messages.CreateTxn:
		return selected(messages.OpCreate) && m.contains(t.Path)
	case *messages.DeleteTxn:
		return selected(messages.OpDelete) && m.contains(t.Path)
	case *messages.SetDataTxn:
		return selected(messages.OpSetData) && m.contains(t.Path)
	case *messages.SetACLTxn:
		return selected(messages.OpSetACL) && m.contains(t.Path)
	case *messages.CloseSessionTxn:
		return selected(messages.OpDelete) && slices.ContainsFunc(t.Paths, m.contains)
	case *messages.MultiTxn:
		for _, part := range t.Ops {
			if m.body(part.Body, anyChange) || m.roots == nil && m.ops&bit(part.Op) != 0 { // a check has no body
				return true
			}
		}
	}
	return false
}

// contains reports whether a path is in one of the subtrees.
func (m *matcher) contains(path string) bool {
	for _, root := range m.roots {
		if messages.HasPathPrefix(path, root) {
			return true
		}
	}
	return m.roots == nil
}
