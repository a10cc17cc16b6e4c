package commands

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/tool/screen"
	"github.com/troupekeeper/troupe/server/tool/subtree"
)

var errLocksOut = errors.New("you will not be able to change this ACL again: it grants the admin permission (a) to none of your identities")

// changedACL is a node whose ACL differs from the one to be set.
type changedACL struct {
	Path string            `json:"path"`
	ACL  []permissionsJSON `json:"acl"` // the current ACL
}

// setACLBelow sets the same ACL on a node and all its descendants. Nodes that cannot be changed are reported and do not stop the others
// from being changed.
func (env *Env) setACLBelow(ctx context.Context, a Arguments, acl []messages.ACL, version int32) error {
	progress := screen.NewProgress(env.Progress)
	defer progress.Done()
	path, list := a.rest[0], env.List()
	var each func(string, []messages.ACL) error
	if a.has("dry-run") {
		each = func(path string, has []messages.ACL) error {
			return list.Add(changedACL{path, newPermissionsJSON(has)}, func() { env.printf("~ %s  %s\n", text.OneLine(path), aclLine(has)) })
		}
	}
	place := subtree.Place{Client: env.Client, Path: path, Progress: func(seen int) { progress.Show("%d nodes found", seen) }}
	r, err := subtree.CompareACL(ctx, place, acl, each)
	progress.Done()
	if err != nil {
		return err
	}
	out, err := subtree.LocksOut(ctx, env.Client, acl)
	if err != nil {
		return err
	}
	total := r.Nodes + r.Denied
	if a.has("dry-run") {
		if out {
			env.warn(errLocksOut.Error())
		}
		if err := list.End(); err != nil {
			return err
		}
		return env.printNote(fmt.Sprintf("nothing was changed; would change %d of %s", total-r.Same, text.Plural(total, "node")))
	}
	if out {
		if err := env.insist(a, errLocksOut); err != nil {
			return err
		}
	}
	doing := fmt.Sprintf("change the ACL of %s at and below %s", text.Plural(total, "node"), path)
	if err := env.Consent(Change{Place: path, Doing: doing, Nodes: int(total), Recursive: true, Forced: a.has("f")}); err != nil {
		return err
	}
	return env.applyACL(ctx, a, r, acl, version, progress)
}

func (env *Env) applyACL(
	ctx context.Context, a Arguments, r *subtree.Rights, acl []messages.ACL, version int32, progress *screen.Progress,
) error {
	left, list := nodeReporter{env: env}, env.List()
	var lost error
	o := subtree.ACLOptions{
		Version: version, Left: left.left, Progress: func(done, of int) { progress.Show("%d of %d nodes done", done, of) },
	}
	if a.has("s") {
		o.Changed = func(path string, stat messages.Stat) {
			lost = errors.Join(lost, list.Add(pathJSON{path, newStatJSON(stat)}, func() { printStat(env.Out, stat) }))
		}
	}
	changed, err := r.SetACL(ctx, env.Client, acl, o)
	progress.Done()
	if err != nil {
		return interrupted(err, "%s changed", are(changed, "node"))
	}
	if a.has("s") {
		lost = errors.Join(lost, list.End())
	} else {
		lost = env.Done(changedJSON{a.rest[0], int(changed)})
	}
	return errors.Join(lost, left.err("unchanged"))
}

// aclLine formats an ACL in the syntax that setAcl accepts.
func aclLine(acl []messages.ACL) string {
	entries := make([]string, len(acl))
	for i, a := range acl {
		entries[i] = text.OneLine(a.String())
	}
	return strings.Join(entries, ",")
}
