package users

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/actors/policy"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/client"
)

const (
	concurrentVisits = 128
	progressInterval = time.Second
)

// setUp creates the root of a subtree if it is missing, and closes its open nodes. Each node is closed before its children are listed, so
// a child that a running application creates is either listed or inherits the new ACL.
func (j *subtreeJob) setUp(ctx context.Context, root string) error {
	private := policy.Private(j.change.Name)
	if err := createWithParents(ctx, j.client, root, private); err != nil {
		return err
	}
	seals := j.change.Sealed != nil && *j.change.Sealed
	adoption := &policy.Adoption{Root: root, Record: j.planned[root], Seals: seals, Confirmed: j.change.Adopt}
	reported := time.Now()
	shared, example := 0, ""
	for queue := []*visit{{path: root}}; len(queue) > 0; {
		group := queue[:min(len(queue), concurrentVisits)]
		queue = queue[len(group):]
		var wg sync.WaitGroup
		for _, v := range group {
			wg.Go(func() { v.run(ctx, j.client, adoption) })
		}
		wg.Wait()
		for _, v := range group {
			if errors.Is(v.err, messages.ErrNoNode) {
				continue
			}
			if v.err != nil {
				return v.err
			}
			j.progress.Checked++
			if v.closed {
				j.progress.Closed++
			}
			if slices.ContainsFunc(v.acl, func(entry messages.ACL) bool { return entry.ID != private[0].ID }) {
				shared++
				example = cmp.Or(example, v.path)
			}
			for _, name := range v.children {
				queue = append(queue, &visit{path: messages.JoinPath(v.path, name), acl: v.acl})
			}
		}
		if time.Since(reported) >= progressInterval {
			reported = time.Now()
			j.send()
		}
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

// visit is the work on one node.
type visit struct {
	path string
	acl  []messages.ACL // the parent's, or nil for the root; after run, the node's own

	closed   bool
	children []string
	err      error
}

func (v *visit) run(ctx context.Context, c *client.Client, adoption *policy.Adoption) {
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	for {
		v.err = v.attempt(ctx, c, adoption)
		if !errors.Is(v.err, messages.ErrBadVersion) {
			return
		}
	}
}

func (v *visit) attempt(ctx context.Context, c *client.Client, adoption *policy.Adoption) error {
	current, stat, err := c.ACL(ctx, v.path)
	if err != nil {
		return err
	}
	wanted := adoption.ACL(v.path, current, v.acl, stat.Aversion != 0)
	v.closed = !slices.Equal(wanted, current)
	if v.closed {
		if stat, err = c.SetACL(ctx, v.path, wanted, stat.Aversion); err != nil {
			return err
		}
	}
	v.acl = wanted
	if stat.NumChildren > 0 {
		v.children, err = c.ChildNames(ctx, v.path)
	}
	return err
}
