package users

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/actors/policy"
	"github.com/troupekeeper/troupe/actors/security/users"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/feature/limits"
	"github.com/troupekeeper/troupe/server/internal/systemnode"
	"github.com/troupekeeper/troupe/server/tool/adminport"
)

// maxCheckedNodes limits the nodes that one status checks, in all subtrees together.
const maxCheckedNodes = 10_000

var subtreeTable = systemnode.Table{Name: "users", Path: messages.SubtreesPath}

// ApplySubtrees gives subtrees to a user or releases them.
var ApplySubtrees = adminport.Endpoint[SubtreeRequest, users.SubtreeProgress]{Pattern: "POST /users/subtrees", MaxBody: 64 << 10}

// SubtreeRequest is the request of ApplySubtrees.
type SubtreeRequest struct {
	users.SubtreeChange
	DryRun bool `param:"dry_run" json:"-"`
}

func (s *store) subtreesRoute(c *feature.Call, q SubtreeRequest, send func(...users.SubtreeProgress) error) error {
	j := &subtreeJob{store: s, caller: c.Caller, change: q.SubtreeChange, previous: map[string]string{}}
	if j.change.Check() != nil || (j.change.Action != "add" && j.change.Action != "remove") {
		return errInvalid
	}
	j.send = func() { _ = send(j.progress) } // a failure cancels the request
	err := j.run(c.Context(), q.DryRun)
	if !q.DryRun {
		j.warnOfLocks(c.Context())
		action := strings.Join(append([]string{"user " + j.change.Action + " " + j.change.Name}, j.change.Paths...), " --subtree ")
		action = strings.Join(append([]string{action}, j.change.Share...), " --share ")
		action = strings.Join(append([]string{action}, j.change.ShareRead...), " --share-read ")
		if j.change.Sealed != nil {
			action += fmt.Sprint(" --sealed=", *j.change.Sealed)
		}
		c.Audit(action, err != nil)
	}
	switch {
	case errors.As(err, new(refusal)):
		j.progress.Error = err.Error()
	case err != nil:
		j.progress.Error = err.Error() + "; repeat the command to finish the change"
	default:
		j.progress.Report = new(s.report(j.warnings))
	}
	return send(j.progress)
}

// subtrees returns the subtrees in this server's tree, and none while it is not serving.
func (s *store) subtrees() (all users.Subtrees, err error) {
	if view := s.env.View(); view != nil {
		view.Tree.ReadSystem(func(t *tree.Tree) { all, err = policy.Subtrees(t) })
	}
	return all, err
}

// editSubtrees changes the stored subtrees. It returns when the leader has applied the change, and therefore enforces it.
func (s *store) editSubtrees(ctx context.Context, address string, edit func(users.Subtrees) error) error {
	err := subtreeTable.Write(ctx, s.env, address, func(text []byte, _ bool) ([]byte, error) {
		all, err := users.ParseSubtrees(text)
		if err == nil {
			err = edit(all)
		}
		if err != nil {
			return nil, refusal{err}
		}
		text, err = json.Marshal(all)
		if len(text) > maxTableBytes {
			return nil, refusal{fmt.Errorf("too many subtrees: their list exceeds the limit of %d bytes", maxTableBytes)}
		}
		return text, err
	})
	if err != nil {
		return err
	}
	status, _ := s.env.Ensemble()
	for _, a := range s.applyAll(ctx, s.env.View().LastZxid()) {
		if a.ID == status.Leader && a.Err != nil {
			return fmt.Errorf("the leader has not confirmed the list of subtrees: %w", a.Err)
		}
	}
	return nil
}

// requireSubtrees returns an error if the server that executes writes would create open nodes in a subtree.
func (s *store) requireSubtrees() error {
	status, _ := s.env.Ensemble()
	if status.FollowsZooKeeper() {
		return errors.New("this ensemble follows ZooKeeper, which does not keep subtrees private: finish the migration with troupe takeover")
	}
	return nil
}

// subtreeFindings reports subtrees that are not private, or may not stay so.
func (s *store) subtreeFindings() []feature.Finding {
	all, err := s.subtrees()
	if err == nil && len(all) > 0 {
		err = s.requireSubtrees()
	}
	if err != nil {
		text := fmt.Sprintf("new nodes in the subtrees of users may be open: %v, then repeat each troupe user add --subtree", err)
		return []feature.Finding{{Code: "subtrees_not_enforced", Text: text}}
	}
	if owners := s.ownersOfOpen(all); len(owners) > 0 && s.decides() {
		return []feature.Finding{{
			Code: "subtree_open",
			Text: "every client can change a subtree of " + strings.Join(owners, ", ") + ", because an ACL in it is open: unless that " +
				"is intended, repeat its troupe user add --subtree with --sealed",
		}}
	}
	return nil
}

// ownersOfOpen returns the users that have a subtree with an open node. Only stored data can have one: no request opens a node.
func (s *store) ownersOfOpen(all users.Subtrees) (owners []string) {
	if view := s.env.View(); view != nil && len(all) > 0 {
		view.Tree.Read(func(t *tree.Tree) {
			for path, subtree := range all {
				if n, ok := t.LookupString(path); ok && hasOpenNode(n, maxCheckedNodes/len(all)) {
					owners = append(owners, subtree.User)
				}
			}
		})
	}
	slices.Sort(owners)
	return slices.Compact(owners)
}

// hasOpenNode reports whether every client can change root, or one of the descendants that are closest to it.
func hasOpenNode(root tree.Node, maxNodes int) bool {
	nodes := []tree.Node{root}
	for i := 0; i < len(nodes) && len(nodes) < maxNodes; i++ {
		nodes[i].Children(func(child tree.Node) bool {
			nodes = append(nodes, child)
			return len(nodes) < maxNodes
		})
	}
	return slices.ContainsFunc(nodes, func(n tree.Node) bool { return users.Subtree{}.Opens(n.ACL()) })
}

// report lists the users and their subtrees.
func (s *store) report(warnings []string) users.Report {
	stored := s.directory.Refresh()
	report := stored.Report()
	report.Subtrees, _ = s.subtrees() // see subtreeFindings
	for _, path := range slices.Sorted(maps.Keys(report.Subtrees)) {
		subtree := report.Subtrees[path]
		if _, exists := stored.Find(subtree.User); !exists {
			warnings = append(warnings, fmt.Sprintf("%s stays private for a future user %s; to release it, run: troupe user remove %[2]s "+
				"--subtree %[3]s", path, subtree.User, text.ShellWord(path)))
		} else if subtree.Unfinished {
			warnings = append(warnings, fmt.Sprintf("the setup of %s is unfinished, so its nodes may be open: repeat its troupe user add", path))
		}
	}
	report.Quotas = limits.QuotasOfSubtrees(s.env)
	report.Warnings = warnings
	return report
}
