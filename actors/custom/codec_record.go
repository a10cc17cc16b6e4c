package custom

import (
	"fmt"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// The tree records which codec owns which subtree, so the record travels with the data into snapshots and backups. The node
// /zookeeper/codecs/<id> lists the roots of a codec's subtrees, one on each line. An empty node means that an admin has retired the codec.
// The nodes have the ACL of the stored users, which no client can use or forge on any release.

// CodecRecord is low-level server plumbing. It states that the values of a subtree are stored in the form of a codec.
type CodecRecord struct{ ID, Path string }

// RecordedCodecs is low-level server plumbing. It returns the records of the codecs that have not been retired.
func RecordedCodecs(t *tree.Tree) (list []CodecRecord) {
	parent, ok := t.LookupString(messages.CodecsPath)
	if !ok || !messages.IsUserStoreACL(parent.ACL()) {
		return nil
	}
	for node := range parent.Children {
		if !messages.IsUserStoreACL(node.ACL()) {
			continue
		}
		for line := range strings.Lines(string(node.Data())) {
			list = append(list, CodecRecord{ID: string(node.Name()), Path: strings.TrimSuffix(line, "\n")})
		}
	}
	return list
}

// Codec is low-level server plumbing. It returns the record that the stage needs, and reports whether the stage is the encoding half of a
// Codec.
func (s Active) Codec() (record CodecRecord, ok bool) {
	if s.codec == nil {
		return record, false
	}
	return CodecRecord{ID: s.ID, Path: s.Settings.Text(pathKey)}, true
}

// covers reports whether both records belong to one codec, and the subtree of c includes the other.
func (c CodecRecord) covers(other CodecRecord) bool {
	return c.ID == other.ID && messages.HasPathPrefix(other.Path, c.Path)
}

// MissingFrom is low-level server plumbing. It reports whether none of the stages is the codec, with a path that includes the recorded
// subtree.
func (c CodecRecord) MissingFrom(stages []Active) bool {
	return !slices.ContainsFunc(stages, func(s Active) bool {
		own, ok := s.Codec()
		return ok && own.covers(c)
	})
}

// Problem is low-level server plumbing. It explains why a server without the codec cannot serve the subtree.
func (c CodecRecord) Problem() string {
	return fmt.Sprintf("the values in %s are stored by the codec %s, which this build lacks or runs with another path; "+
		"use a build with the codec, or see `troupe codec retire --help`", c.Path, c.ID)
}

// requests returns the writes with which a leader stores the record, or nil if the tree has it. They take over nodes that a client has
// created. A retired codec is recorded again only if it has been used since, that is, if usedMs is later.
func (c CodecRecord) requests(t *tree.Tree, usedMs int64) (list []messages.Request) {
	if slices.ContainsFunc(RecordedCodecs(t), func(r CodecRecord) bool { return r.covers(c) }) {
		return nil
	}
	acl := []messages.ACL{{Perms: messages.PermAll, ID: messages.UserStore()}}
	add := func(op messages.OpCode, body []byte) {
		list = append(list, messages.Request{Op: op, Body: body, Identities: []messages.Identity{messages.UserStore()}})
	}
	for _, r := range []jute.CreateRequest{
		{Path: messages.CodecsPath, Data: []byte{}, ACL: acl}, {Path: messages.CodecsPath + "/" + c.ID, Data: []byte(c.Path + "\n"), ACL: acl},
	} {
		switch node, ok := t.LookupString(r.Path); {
		case ok && node.Owner() != 0 && node.NumChildren() == 0: // it would expire, and an ephemeral parent can have no children
			add(messages.OpDelete, (&jute.PathVersion{Path: r.Path, Version: -1}).Append(nil))
			fallthrough
		case !ok:
			add(messages.OpCreate, r.Append(nil, messages.OpCreate))
		case !messages.IsUserStoreACL(node.ACL()):
			add(messages.OpSetData, (&jute.SetDataRequest{Path: r.Path, Data: r.Data, Version: -1}).Append(nil))
			add(messages.OpSetACL, (&jute.SetACLRequest{Path: r.Path, ACL: acl, Version: -1}).Append(nil))
		case r.Path != messages.CodecsPath && (len(node.Data()) > 0 || node.Stat().Mtime < usedMs):
			extend := jute.SetDataRequest{Path: r.Path, Data: slices.Concat(node.Data(), r.Data), Version: node.Version()}
			add(messages.OpSetData, extend.Append(nil))
		}
	}
	return list
}

// recordRequests returns the writes that record the stage, if it is a codec on a server that has prep.
func (s Active) recordRequests(env *stage.Env, usedMs int64) (list []messages.Request) {
	if own, ok := s.Codec(); ok && (env.Role == stage.RoleLeader || env.Role == stage.RoleStandalone) {
		env.Tree.ReadSystem(func(t *tree.Tree) { list = own.requests(t, usedMs) })
	}
	return list
}

// unpromptedRecord returns the writes that record a codec before it has encoded a value. They wait until all voters have the codec,
// because the record prevents the return to a build without it.
func (s Active) unpromptedRecord(env *stage.Env) []messages.Request {
	if s.codec == nil {
		return nil
	}
	// At BeforeRequest, the leader would not notice that another member encodes a write.
	if r := BoardOf(env.Runtime).CodecRollout(s.ID); r.Lacking != 0 || (r.Unconfirmed && s.Place == BeforePrep) {
		return nil
	}
	return s.recordRequests(env, env.StartedMs)
}

// codecGuard finds the requests that read or write a value whose codec a server lacks.
type codecGuard struct {
	stages  []Active
	zxid    messages.Zxid // the state of the tree for which `missing` is valid
	missing []CodecRecord
}

// lacks returns the record of a missing codec that a request needs, or nil. It reads only the nodes at /zookeeper.
func (g *codecGuard) lacks(t *tree.Tree, r *messages.Request) *CodecRecord {
	op := r.Op.Base()
	// setWatches reveals no value, and clients would not notice that its rejection has lost all their watches.
	if op == messages.OpSetWatches || op == messages.OpExists || op == messages.OpGetChildren || op == messages.OpPing {
		return nil
	}
	if zxid := t.LastZxid(); zxid != g.zxid {
		g.zxid, g.missing = zxid, slices.DeleteFunc(RecordedCodecs(t), func(c CodecRecord) bool { return !c.MissingFrom(g.stages) })
	}
	if len(g.missing) == 0 {
		return nil
	}
	var accesses []Access
	if op == messages.OpGetData { // a direct read must not allocate
		accesses = []Access{{Op: op, Path: nodePath(jute.PeekPath(r.Body))}}
	} else {
		accesses, _ = requestAccesses(r)
	}
	for i, c := range g.missing {
		if slices.ContainsFunc(accesses, c.encodes) {
			return &g.missing[i]
		}
	}
	return nil
}

// encodes reports whether an access may read or write a value in the subtree.
func (c CodecRecord) encodes(a Access) bool {
	hasValue := a.Op == messages.OpCreate || a.Op == messages.OpSetData || a.Op == messages.OpGetData
	return hasValue && a.Touches(c.Path) && !messages.HasPathPrefix(a.Path, messages.SystemPath)
}
