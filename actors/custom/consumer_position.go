package custom

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// consumersPath is the parent of the position nodes. Each of them contains a zxid in hexadecimal. Only the leader's own prep accepts the
// requests that write them, which have no session and name the node's version. A deposed leader therefore cannot move a position, and
// the leader cannot overwrite an operator's change.
const consumersPath = messages.ConsumersPath

// snapshotText replaces the position until the consumer has accepted a complete snapshot. A member that does not know this text waits and
// reports an invalid position, so it cannot skip the snapshot.
const snapshotText = "snapshot"

// recoveryTxns is the number of transactions that `troupe recover` writes.
const recoveryTxns = 2

func positionPath(id string) string { return consumersPath + "/" + id }

// positionText returns the value of a position node. snapshot means that a snapshot is due or in progress.
func positionText(position messages.Zxid, snapshot bool) string {
	if snapshot {
		return snapshotText
	}
	return position.String()
}

// positionNode is the state of a consumer's position node.
type positionNode struct {
	exists   bool
	text     string
	version  int32
	mzxid    messages.Zxid
	snapshot bool          // the text is snapshotText
	position messages.Zxid // 0 if err is set
	err      error         // the text is invalid
}

func readPosition(t *tree.Tree, s *Active) positionNode {
	path := positionPath(s.ID)
	node, ok := t.LookupString(path)
	if !ok {
		return positionNode{}
	}
	p := positionNode{exists: true, text: string(node.Data()), version: node.Version(), mzxid: node.Mzxid()}
	text := strings.TrimSpace(p.text)
	digits, prefixed := strings.CutPrefix(text, "0x")
	n, err := strconv.ParseUint(digits, 16, 64)
	switch {
	case text == snapshotText && s.consumer.Snapshot:
		p.position, p.snapshot = p.mzxid, true
	case text == "now" && persistence.IsRestore(p.mzxid):
		p.position = p.mzxid - 1 // the consumer must receive the restore as a gap
	case text == "now":
		p.position = p.mzxid
	case err != nil || !prefixed || messages.Zxid(n) > p.mzxid:
		p.err = fmt.Errorf("invalid position %.40q in %s: set the node to \"now\" or to a zxid from 0x0 to %v", text, path, p.mzxid)
	default:
		p.position = pastPositionWrites(t, messages.Zxid(n))
	}
	return p
}

// pastPositionWrites advances a position over the position writes that directly follow it. Otherwise a consumer that is up to date would
// report a gap on a leader whose log starts after these writes.
func pastPositionWrites(t *tree.Tree, position messages.Zxid) messages.Zxid {
	parent, _ := t.LookupString(consumersPath)
	var writes []messages.Zxid
	for child := range parent.Children {
		writes = append(writes, child.Mzxid())
	}
	for slices.Contains(writes, position+1) && !persistence.IsRestore(position+1) {
		position++
	}
	return position
}

// firstPosition returns the position of a consumer that has no node yet.
func firstPosition(t *tree.Tree) messages.Zxid {
	last := t.LastZxid()
	if persistence.IsRestore(last) {
		return last - 1 // the backup has no position node, and the consumer must receive the restore as a gap
	}
	if mark, _ := persistence.RecoveryMarkOf(t); mark != nil && last == messages.MakeZxid(mark.Epoch, recoveryTxns) {
		return mark.LastZxid // the node may have been among the lost changes
	}
	return last
}

// setUpPosition returns the requests that create a position node and its parent, or take them over if a client has created them. Every
// client may read them. Only the super user and the given users may write.
func setUpPosition(t *tree.Tree, s *Active, text string, users []messages.ACL) (requests []messages.Request) {
	acl := messages.WorldACL(messages.PermRead)
	for _, entry := range users {
		if !isWorld(entry) {
			acl = append(slices.Clip(acl), entry)
		}
	}
	foreign := func(entry messages.ACL) bool { return !slices.Contains(acl, entry) }
	add := func(op messages.OpCode, body []byte) {
		requests = append(requests, messages.Request{Op: op, Body: body})
	}
	for _, r := range []jute.CreateRequest{
		{Path: consumersPath, Data: []byte{}, ACL: acl}, {Path: positionPath(s.ID), Data: []byte(text), ACL: acl},
	} {
		switch node, ok := t.LookupString(r.Path); {
		case ok && node.Owner() != 0 && node.NumChildren() == 0: // it would expire, and an ephemeral parent can have no children
			add(messages.OpDelete, jute.AppendInt(jute.AppendString(nil, r.Path), -1))
			fallthrough
		case !ok:
			add(messages.OpCreate, r.Append(nil, messages.OpCreate))
		case slices.ContainsFunc(node.ACL(), foreign):
			protect := jute.SetACLRequest{Path: r.Path, ACL: acl, Version: -1}
			add(messages.OpSetACL, protect.Append(nil))
			if r.Path != consumersPath && readPosition(t, s).err != nil {
				reset := jute.SetDataRequest{Path: r.Path, Data: r.Data, Version: node.Version()}
				add(messages.OpSetData, reset.Append(nil))
			}
		}
	}
	return requests
}

func isWorld(entry messages.ACL) bool { return entry.ID.Scheme == messages.SchemeWorld }

// FirstRequests is low-level server plumbing. It returns the writes that a new leader must pass to prep before those of any client: they
// create the consumer's position node, so that no commit can precede the node, or they record the codec.
func (s Active) FirstRequests(env *stage.Env) (requests []messages.Request) {
	if s.consumer != nil && s.RunsOn(env.Role) {
		env.Tree.ReadSystem(func(t *tree.Tree) {
			requests = setUpPosition(t, &s, positionText(firstPosition(t), s.consumer.Snapshot), env.Options.Prep.RootACL)
		})
	}
	return append(requests, s.unpromptedRecord(env)...)
}
