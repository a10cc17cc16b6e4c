package users

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/actors/policy"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/tool/subtree"
)

const progressInterval = time.Second

// setUp creates the root of a subtree if it is missing, and closes its open nodes, also while an application creates more.
func (j *subtreeJob) setUp(ctx context.Context, root string) error {
	private := policy.Private(j.change.Name)
	if err := createWithParents(ctx, j.client, root, private); err != nil {
		return err
	}
	seals := j.change.Sealed != nil && *j.change.Sealed
	adoption := &policy.Adoption{Root: root, Record: j.planned[root], Seals: seals, Confirmed: j.change.Adopt}
	reported := time.Now()
	shared, example := 0, ""
	rewrite := subtree.ACLRewrite{Client: j.client, Timeout: changeTimeout}
	rewrite.ACL = func(path string, current, parent []messages.ACL, stat messages.Stat) []messages.ACL {
		return adoption.ACL(path, current, parent, stat.Aversion != 0)
	}
	rewrite.Done = func(path string, acl []messages.ACL, changed bool) {
		j.progress.Checked++
		if changed {
			j.progress.Closed++
		}
		if slices.ContainsFunc(acl, func(entry messages.ACL) bool { return entry.ID != private[0].ID }) {
			shared++
			example = cmp.Or(example, path)
		}
		if time.Since(reported) >= progressInterval {
			reported = time.Now()
			j.send()
		}
	}
	if err := rewrite.Run(ctx, root); err != nil {
		return err
	}
	if shared > 0 {
		j.warnings = append(j.warnings, fmt.Sprintf("nodes that other clients may still access: %d, such as %s. To give only %s access, run: "+
			"troupe cli setAcl -R %s sasl:%[3]s:cdrwa", shared, example, j.change.Name, text.ShellWord(root)))
	}
	return nil
}

// createWithParents creates a node unless it exists. New ancestors get the ACL of their parent, and are readable, because libraries check
// each level of a path.
func createWithParents(ctx context.Context, c *client.Client, path string, acl []messages.ACL) error {
	var above []messages.ACL
	var err error = messages.ErrNoNode
	for parent := path; errors.Is(err, messages.ErrNoNode); {
		parent = messages.ParentPath(parent)
		above, _, err = c.ACL(ctx, parent)
	}
	if err != nil {
		return err
	}
	if !messages.IsOpenACL(above) {
		above = append(above, messages.WorldACL(messages.PermRead)...)
	}
	if err := c.CreateParents(ctx, path, client.CreateOptions{ACL: above}); err != nil {
		return err
	}
	if _, err := c.CreateWith(ctx, path, nil, client.CreateOptions{ACL: acl}); !errors.Is(err, messages.ErrNodeExists) {
		return err
	}
	return nil
}
