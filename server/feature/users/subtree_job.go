package users

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/troupekeeper/troupe/actors/policy"
	"github.com/troupekeeper/troupe/actors/security/users"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/feature/limits"
	"github.com/troupekeeper/troupe/server/internal/access"
	"github.com/troupekeeper/troupe/server/internal/loopback"
)

// subtreeJob executes one users.SubtreeChange. It checks everything before its first write, and each of its steps can be repeated.
type subtreeJob struct {
	store  *store
	caller access.Caller
	change users.SubtreeChange
	send   func() // sends progress to the caller

	client   *client.Client    // has the caller's identities, and bypasses ACLs
	before   users.Subtrees    // the records before the change
	planned  users.Subtrees    // the current records, with those that the job adds
	previous map[string]string // users.Subtree.Previous by path
	quotas   []tree.Quota      // to set
	progress users.SubtreeProgress
	warnings []string
}

func (j *subtreeJob) run(ctx context.Context, dryRun bool) (err error) {
	env := j.store.env
	if env.View() == nil {
		return errNotServing
	}
	setup, cancel := context.WithTimeout(loopback.WithVia(ctx, "users"), changeTimeout)
	defer cancel()
	ids := append(slices.Clone(j.caller.IDs), messages.Identity{Scheme: messages.SchemeSuper})
	if j.client, err = env.Connect(setup, j.caller.Address, ids); err != nil {
		return err
	}
	defer j.client.Close() //nolint:errcheck // the session owns no nodes
	if err := j.client.Sync(setup, messages.SystemPath); err != nil {
		return err
	}
	stored, view := j.store.directory.Refresh(), env.View()
	if view == nil {
		return errNotServing
	}
	view.Tree.Read(func(t *tree.Tree) { err = j.plan(t, stored) })
	switch {
	case err != nil:
		return refusal{err}
	case dryRun:
		return nil
	case j.change.Action == "remove":
		return j.release(setup)
	case len(j.progress.Existing) > 0 && !j.change.Adopt:
		return refusal{fmt.Errorf("%s already exists: repeat the command to confirm that it changes owner", j.progress.Existing[0])}
	}
	if err := j.record(setup); err != nil {
		return err
	}
	view.Tree.Read(func(t *tree.Tree) { err = j.checkQuotas(t) }) // users could change them until the record was stored
	if err != nil {
		return refusal{err}
	}
	return j.finish(ctx)
}

// plan checks the change against the ensemble's state, and determines what it involves.
func (j *subtreeJob) plan(t *tree.Tree, stored *users.Table) (err error) {
	c := &j.change
	if j.planned, err = policy.Subtrees(t); err != nil {
		return err
	}
	j.before, _ = policy.Subtrees(t) // a second copy, because the plan changes the first
	if c.Action == "remove" {
		return cmp.Or(j.checkOwner(j.planned), j.share(j.planned))
	}
	u, exists := stored.Find(c.Name)
	j.progress.NewUser = !exists
	switch {
	case exists && len(c.Password) > 0 && !slices.Equal(c.Password, u.Password):
		return fmt.Errorf("the user %s already exists with another password: omit --password-stdin, or use `troupe user passwd`", c.Name)
	case exists && c.Role != "" && c.Role != u.Role:
		return fmt.Errorf("the user %s already exists with the role %s: omit --role, or use `troupe user passwd`", c.Name, u.Role)
	case j.store.env.Config.Access.SkipACL:
		return errors.New("no subtree can be private, because this server ignores ACLs: remove skipACL on all members")
	}
	for _, path := range c.Paths {
		if err := j.planPath(t, path); err != nil {
			return err
		}
	}
	if err := j.checkQuotas(t); err != nil {
		return err
	}
	return cmp.Or(j.store.requireSubtrees(), j.enter(j.planned))
}

func (j *subtreeJob) planPath(t *tree.Tree, path string) error {
	c := &j.change
	for above := path; above != messages.RootPath; above = messages.ParentPath(above) {
		if n, ok := t.LookupString(above); ok && n.Owner().IsEphemeral() {
			return fmt.Errorf("%s is an ephemeral node, which cannot have children: choose another path", above)
		}
	}
	seals := c.Sealed != nil && *c.Sealed && !j.planned[path].Sealed
	if n, exists := t.LookupString(path); exists && (j.planned[path].User != c.Name || j.planned[path].Opens(n.ACL()) || seals) {
		j.progress.Existing = append(j.progress.Existing, path)
		j.previous[path] = cmp.Or(j.planned[path].User, policy.SoleUser(n.ACL()))
	}
	if c.MaxNodes == 0 && c.MaxBytes == 0 {
		return nil
	}
	q, err := limits.CurrentQuota(t, path)
	q.CountHard, q.BytesHard = cmp.Or(c.MaxNodes, q.CountHard), cmp.Or(c.MaxBytes, q.BytesHard)
	j.quotas = append(j.quotas, q)
	return err
}

// checkQuotas refuses nodes in /zookeeper/quota with which a user could escape the quota of its subtree, now or once it gets one.
func (j *subtreeJob) checkQuotas(t *tree.Tree) error {
	for _, path := range j.change.Paths {
		if node := t.StrayQuotaNode(path); node != "" {
			return fmt.Errorf("the node %s would defeat a quota on %s: delete it with troupe cli deleteall, and repeat the command", node, path)
		}
		if _, err := limits.CurrentQuota(t, path); err != nil && len(j.quotas) > 0 {
			return err
		}
	}
	return nil
}

// enter adds the records of the change to all. A subtree whose user has been removed may pass to another one, without its shares.
func (j *subtreeJob) enter(all users.Subtrees) error {
	for _, path := range j.change.Paths {
		for root, other := range all {
			_, hasOwner := j.store.directory.Table().Find(other.User)
			available := root == path && (other.User == j.change.Name || !hasOwner)
			if !available && (messages.HasPathPrefix(root, path) || messages.HasPathPrefix(path, root)) {
				return fmt.Errorf("cannot give %s to %s, because %s belongs to %s and subtrees cannot overlap: choose another path, or pass "+
					"--share %[3]s", path, j.change.Name, root, other.User)
			}
		}
		old := all[path]
		if old.User != j.change.Name {
			old.Shares = nil
		}
		all[path] = users.Subtree{
			User: j.change.Name, Quota: old.Quota || len(j.quotas) > 0, Previous: cmp.Or(j.previous[path], old.Previous),
			Unfinished: old.Unfinished || old.User != j.change.Name || slices.Contains(j.progress.Existing, path),
			Sealed:     *cmp.Or(j.change.Sealed, &old.Sealed), Shares: old.Shares,
		}
	}
	return j.share(all)
}

// share adds the shares of the change to all, or removes them. A share lacks the admin permission, with which it could be made permanent.
func (j *subtreeJob) share(all users.Subtrees) error {
	c := &j.change
	for _, path := range slices.Concat(c.Share, c.ShareRead) {
		s := all[path]
		s.Shares = cmp.Or(s.Shares, &map[string]messages.Perm{})
		switch {
		case s.User == "" || s.User == c.Name:
			return fmt.Errorf("%s is not the root of another user's subtree: see `troupe user list`", path)
		case c.Action == "remove" && s.Perms(c.Name) == 0:
			return fmt.Errorf("%s is not shared with %s: see `troupe user list`", path, c.Name)
		case c.Action == "remove":
			delete(*s.Shares, c.Name)
		case slices.Contains(c.ShareRead, path):
			(*s.Shares)[c.Name] = messages.PermRead
		default:
			(*s.Shares)[c.Name] = messages.PermAll &^ messages.PermAdmin
		}
		all[path] = s
	}
	return nil
}

func (j *subtreeJob) checkOwner(all users.Subtrees) error {
	for _, path := range j.change.Paths {
		if all[path].User != j.change.Name {
			return fmt.Errorf("%s is not a subtree of %s: see `troupe user list`", path, j.change.Name)
		}
	}
	return nil
}

// record stores the user and the records. From then on, new nodes are private.
func (j *subtreeJob) record(ctx context.Context) (err error) {
	if j.progress.NewUser {
		if j.warnings, err = j.store.change(ctx, j.caller.Address, &j.change.Change); err != nil {
			return err
		}
	}
	return j.store.editSubtrees(ctx, j.caller.Address, j.enter)
}

// finish sets the quotas, and creates or closes the nodes. Its duration depends on the size of the subtrees.
func (j *subtreeJob) finish(ctx context.Context) error {
	for _, q := range j.quotas {
		if err := limits.SetQuota(ctx, j.client, q); err != nil {
			return fmt.Errorf("set the quota of %s: %w", q.Root, err)
		}
	}
	if len(j.quotas) > 0 && !j.store.env.Config.Nodes.EnforceQuota {
		j.warnings = append(j.warnings, "the quota has no effect while the leader has enforceQuota=false")
	}
	for _, path := range j.change.Paths {
		if err := j.setUp(ctx, path); err != nil {
			return fmt.Errorf("set up %s: %w", path, err)
		}
	}
	j.warnIfFull()
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	return j.store.editSubtrees(ctx, j.caller.Address, func(all users.Subtrees) error {
		for _, path := range j.change.Paths {
			s := all[path]
			s.Unfinished, s.Previous = false, ""
			all[path] = s
		}
		return j.checkOwner(all)
	})
}

func (j *subtreeJob) warnIfFull() {
	for _, u := range limits.QuotasOfSubtrees(j.store.env) {
		if u.Used >= u.Limit && slices.Contains(j.change.Paths, u.Path) {
			j.warnings = append(j.warnings, fmt.Sprintf("%s already has %d %s, and its quota is %d", u.Path, u.Used, u.Unit, u.Limit))
		}
	}
}

// release removes the records, and the quotas that were set with them. The nodes keep their data and ACLs.
func (j *subtreeJob) release(ctx context.Context) error {
	for _, path := range j.change.Paths {
		if j.planned[path].Quota {
			if err := limits.RemoveQuota(ctx, j.client, path); err != nil {
				return fmt.Errorf("remove the quota of %s: %w", path, err)
			}
		}
	}
	return j.store.editSubtrees(ctx, j.caller.Address, func(all users.Subtrees) error {
		err := cmp.Or(j.checkOwner(all), j.share(all))
		for _, path := range j.change.Paths {
			delete(all, path)
		}
		return err
	})
}
