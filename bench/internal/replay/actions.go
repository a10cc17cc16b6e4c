//go:build unix

package replay

import (
	"cmp"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/messages"
)

// The create flags of the protocol.
const (
	modePersistent = iota
	modeEphemeral
	modeSequential
	modeEphemeralSequential
	modeContainer
	modeTTL
	modeSequentialTTL
)

func isSequential(mode int32) bool {
	return mode == modeSequential || mode == modeEphemeralSequential || mode == modeSequentialTTL
}

func isCreate(code messages.OpCode) bool { return code.Base() == messages.OpCreate }

// plan aligns the model with the recorded result of an operation, applies the operation, and returns its action.
func (p *planner) plan(d *draft, op *Op) action {
	a := action{code: op.OpCode(), op: op, version: op.Version, count: -1}
	if isCreate(a.code) {
		p.create(d, &a)
		return a
	}
	switch a.code {
	case messages.OpMulti, messages.OpMultiRead:
		steps := p.steps
		if a.parts = p.planParts(d, op); p.steps != steps {
			// A write that was added for one operation precedes the whole multi, so it also affects the earlier operations.
			d.revert()
			a.parts = p.planParts(d, op)
		}
	case messages.OpDelete, messages.OpSetData, messages.OpSetACL, messages.OpCheck:
		p.change(d, &a)
	case messages.OpSetWatches, messages.OpSetWatches2:
		w := op.Watches
		for i, paths := range [][]string{w.Data, w.Exist, w.Child, w.Persistent, w.Recursive} {
			for _, watched := range paths {
				a.watches[i] = append(a.watches[i], p.use(d, watched, reads))
			}
		}
	case messages.OpAddWatch, messages.OpCheckWatches, messages.OpRemoveWatches:
		a.place, d.barrier = p.use(d, op.Path, reads), a.code != messages.OpAddWatch || op.Mode == int32(messages.WatchPersistentRecursive)
	case messages.OpGetEphemerals:
		a.place, d.barrier = p.use(d, op.Path, reads), true
		if a.place == (place{node: p.root}) {
			a.count = int64(len(d.owner.ephemerals))
		}
	case messages.OpSync, messages.OpWhoAmI:
		a.place = p.use(d, op.Path, 0)
	default:
		p.read(d, &a)
	}
	return a
}

func (p *planner) planParts(d *draft, multi *Op) []action {
	parts := make([]action, len(multi.Ops))
	for i := range parts {
		p.tentative = len(d.undo) > 0
		parts[i] = p.plan(d, &multi.Ops[i])
	}
	p.tentative = false
	return parts
}

// use locates a path for a step, which must wait for the names of the sequential nodes on it. An access of 0 takes no lock.
func (p *planner) use(d *draft, recorded string, how access) place {
	at := p.locate(recorded)
	for n := at.node; n != nil; n = n.parent {
		if n.assigned != nil && n.created.index != 0 { // the index is 0 within the multi that creates the node
			d.after = append(d.after, n.created)
		}
	}
	if how != 0 {
		d.locks = append(d.locks, lock{recorded, how})
	}
	return at
}

func (p *planner) create(d *draft, a *action) {
	op, sequential := a.op, isSequential(a.op.Mode)
	dir, prefix := path.Split(op.Path)
	dir = path.Clean(dir)
	switch op.Code {
	case messages.ErrNoNode:
		p.absent(dir)
	case messages.ErrNodeExists:
		p.present(op.Path, 0)
	case messages.ErrOK:
		if p.present(dir, 0).owner != nil {
			p.absent(dir)
			p.present(dir, 0)
		}
	}
	created := op.Path
	if sequential {
		// A multi that failed has no name for the node, but its later operations saw the node.
		created = cmp.Or(op.Created, op.Path+"unnamed-"+strconv.Itoa(len(d.undo)))
	}
	succeeds := op.Code == messages.ErrOK
	if succeeds {
		p.absent(created)
	}
	if a.place = p.use(d, dir, changesChildren); sequential {
		a.place.rest += "/" + prefix
	} else {
		a.place = p.use(d, op.Path, writes)
	}
	if !succeeds {
		return
	}
	n := &node{parent: p.find(dir), name: path.Base(created), path: created, size: int32(op.Size), created: d.mark}
	n.key = n.parent.key + "/" + literal(n.name)
	if sequential {
		n.key += "\x00" + strconv.FormatInt(p.steps, 10)
		n.assigned, a.creates = make([]string, p.copies), n
		d.locks = append(d.locks, lock{created, writes})
	}
	if op.Mode == modeEphemeral || op.Mode == modeEphemeralSequential {
		n.owner = d.owner
	}
	n.attach()
	a.stat, a.seed, d.undo = n.stat(), n.seed(), append(d.undo, n.detach)
	d.changes = append(d.changes, event{kind: messages.EventNodeCreated, place: place{node: n}})
}

// change plans a delete, setData, setACL or check.
func (p *planner) change(d *draft, a *action) {
	op := a.op
	switch op.Code {
	case messages.ErrNoNode:
		p.absent(op.Path)
	case messages.ErrNotEmpty:
		if len(p.present(op.Path, 0).children) == 0 {
			child := p.present(messages.JoinPath(op.Path, "unrecorded-child"), 0)
			delete(p.survey.initial, child.path) // a later reply may reveal the real children
		}
	case messages.ErrOK, messages.ErrBadVersion:
		if n := p.present(op.Path, 0); a.code == messages.OpDelete && op.Code == messages.ErrOK {
			p.list(n, nil)
		}
	}
	how := writes
	if a.code == messages.OpCheck {
		how = reads
	}
	a.place = p.use(d, op.Path, how)
	n := a.place.node
	if a.place.rest != "" || op.Code == messages.ErrRuntimeInconsistency {
		a.version = impossibleVersion
		return
	}
	if how == writes && n.created != nil && n.created.index != 0 {
		a.origin, d.after = n.created, append(d.after, n.created)
	}
	if op.Version != -1 {
		if a.version = n.version; a.code == messages.OpSetACL {
			a.version = n.aversion
		}
		if op.Code == messages.ErrBadVersion {
			a.version++
		}
	}
	if op.Code != messages.ErrOK {
		return
	}
	switch a.code {
	case messages.OpDelete:
		d.remove(n)
		return
	case messages.OpSetACL:
		n.aversion++
	case messages.OpSetData:
		size, recorded, unsized := n.size, n.recorded, n.unsized
		d.undo = append(d.undo, func() { n.version, n.size, n.recorded, n.unsized = n.version-1, size, recorded, unsized })
		n.version, n.size, n.recorded, n.unsized = n.version+1, int32(op.Size), unknownVersion, false
		if op.Stat != nil {
			n.recorded = op.Stat.Version
		}
		d.changes = append(d.changes, event{kind: messages.EventNodeDataChanged, place: a.place})
	}
	a.stat, a.seed = n.stat(), n.seed()
}

func (d *draft) remove(n *node) {
	n.detach()
	d.undo = append(d.undo, n.attach)
	d.locks = append(d.locks, lock{n.path, writes}, lock{n.parent.path, changesChildren})
	d.changes = append(d.changes, event{kind: messages.EventNodeDeleted, place: place{node: n}})
}

func (p *planner) read(d *draft, a *action) {
	op := a.op
	d.barrier = d.barrier || a.code == messages.OpGetAllChildrenNumber
	if op.Code != messages.ErrOK {
		p.absent(op.Path)
		a.place = p.use(d, op.Path, reads)
		return
	}
	var size int32
	if op.Stat != nil {
		size = op.Stat.Size
	}
	n := p.present(op.Path, size)
	switch a.code {
	case messages.OpGetChildren, messages.OpGetChildren2:
		a.children = p.list(n, op.Children)
		n = p.find(op.Path)
	case messages.OpGetAllChildrenNumber:
		a.count = n.descendants()
	}
	if op.Stat != nil {
		p.observe(n, op.Stat)
	}
	a.place, a.stat, a.seed = p.use(d, op.Path, reads), n.stat(), n.seed()
}

// obstacle returns the reason why an operation cannot be replayed with a comparable result, or "".
func (p *planner) obstacle(op *Op) string {
	code := op.OpCode()
	switch op.Code {
	case messages.ErrOK, messages.ErrNoNode, messages.ErrNodeExists, messages.ErrBadVersion, messages.ErrNotEmpty,
		messages.ErrNoWatcher, messages.ErrRuntimeInconsistency, messages.ErrNoChildrenForEphemerals:
	case messages.ErrNoAuth, messages.ErrInvalidACL:
		return "refused because of ACLs or credentials"
	default:
		return "refused with: " + op.Code.Error()
	}
	valid := messages.ValidPath(op.Path) && (op.Path != messages.RootPath || op.Code != messages.ErrNoNode)
	switch code.Base() {
	case messages.OpMulti, messages.OpMultiRead:
		for i := range op.Ops {
			if reason := p.obstacle(&op.Ops[i]); reason != "" {
				return reason
			}
			if part := &op.Ops[i]; part.OpCode() == messages.OpExists || part.OpCode() == messages.OpGetChildren2 {
				return "the operation " + part.Name + " in a multiRead is not replayed" // only Keeper accepts it there
			}
		}
		valid = op.Code == messages.ErrOK || slices.ContainsFunc(op.Ops, func(part Op) bool { return part.Code == op.Code })
	case messages.OpCreate:
		return p.createObstacle(op)
	case messages.OpSetWatches:
		w := op.Watches
		valid = w != nil && !slices.ContainsFunc(slices.Concat(w.Data, w.Exist, w.Child, w.Persistent, w.Recursive),
			func(watched string) bool { return !messages.ValidPath(watched) })
	case messages.OpGetEphemerals, messages.OpWhoAmI, messages.OpCloseSession:
		valid = valid || op.Path == ""
	case messages.OpDelete:
		valid = valid && op.Path != messages.RootPath
	case messages.OpGetChildren, messages.OpExists, messages.OpGetData, messages.OpGetACL,
		messages.OpGetAllChildrenNumber:
		valid = valid && (op.Code == messages.ErrOK || op.Code == messages.ErrNoNode) && !slices.ContainsFunc(op.Children, invalidName)
	case messages.OpSetData, messages.OpSetACL, messages.OpCheck, messages.OpSync, messages.OpAddWatch, messages.OpCheckWatches,
		messages.OpRemoveWatches:
	default:
		return "the operation " + op.Name + " is not replayed"
	}
	if !valid {
		return invalidRequest
	}
	return ""
}

const invalidRequest = "invalid request"

func invalidName(name string) bool {
	return name == "" || strings.Contains(name, "/") || !messages.ValidPath("/"+name)
}

func (p *planner) createObstacle(op *Op) string {
	name, sequential := op.Path, isSequential(op.Mode)
	if sequential {
		name += "0"
	}
	if !messages.ValidPath(name) {
		return invalidRequest
	}
	dir := path.Dir(name)
	switch {
	case name == messages.RootPath && op.Code != messages.ErrNodeExists,
		dir == messages.RootPath && op.Code == messages.ErrNoNode,
		sequential && op.Code == messages.ErrNodeExists,
		sequential && op.Created != "" && (!messages.ValidPath(op.Created) || path.Dir(op.Created) != dir || op.Created == dir):
		return invalidRequest
	case op.Code == messages.ErrNoChildrenForEphemerals:
		if parent := p.find(dir); parent == nil || parent.owner == nil {
			return "the parent is an ephemeral node of an unrecorded session"
		}
	}
	return ""
}
