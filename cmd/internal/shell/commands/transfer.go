package commands

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize/english"

	"github.com/troupekeeper/troupe/actors/policy"
	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/tool/screen"
	"github.com/troupekeeper/troupe/server/tool/subtree"
)

// transfer writes a subtree to a target for import, copy and move. It compares the two, asks for confirmation, and then writes.
type transfer struct {
	env      *Env
	a        Arguments
	source   subtree.Source
	to       subtree.Place
	place    string // the target as the user typed it
	progress *screen.Progress
	moves    bool
}

// aclOption lets users set their own ACL if they cannot read the source's ACLs or cannot use them at the target.
var aclOption = Option{"acl", "acl", "give all new nodes this ACL instead of the source's ACLs"}

// withACL applies the -acl option to the source.
func (t *transfer) withACL() error {
	if !t.a.has("acl") {
		return nil
	}
	acl, err := parseACL(t.a.value("acl"))
	t.source = subtree.WithACL(t.source, acl)
	return err
}

// hintACL returns the given hint if the command has the -acl option, and "" otherwise.
func (t *transfer) hintACL(text string) string {
	if t.a.cmd.option("acl") == nil {
		return ""
	}
	return text
}

// compare computes the changes. With -dry-run it also prints them.
func (t *transfer) compare(ctx context.Context) (*subtree.Plan, error) {
	if err := t.withACL(); err != nil {
		return nil, err
	}
	list := t.env.List()
	each := func(c subtree.Change) error {
		if c.Kind == subtree.Delete && !t.a.has("delete") || c.Kind == subtree.Modify && t.a.has("skip") {
			return nil
		}
		t.progress.Done()
		return t.env.listChange(list, c)
	}
	if !t.a.has("dry-run") {
		each = nil
	}
	p, err := subtree.Compare(ctx, t.source, t.to, each)
	t.progress.Done()
	if err == nil && p.Masked > 0 {
		err = fmt.Errorf("Nothing was changed: %w%s", subtree.ErrMasked, t.hintACL(", or give all new nodes one ACL with -acl"))
	}
	if err == nil && p.Counters && strings.Contains(t.a.value("acl"), messages.SchemeAuth+"::") {
		err = errors.New("-acl: specify the identity explicitly instead of using the auth scheme: with your privileges, this command stores " +
			"ACLs exactly as given and does not expand that scheme")
	}
	if err == nil {
		_, changed, _ := t.parts(p)
		if err = p.CheckSize(ctx, changed > 0); err != nil {
			err = fmt.Errorf("Nothing was changed: %w", &explained{err})
			t.awaitReconnect(ctx)
		}
	}
	if err == nil {
		err = t.checkOtherUsers(ctx, p)
	}
	if err != nil || each == nil {
		return p, err
	}
	if err := list.End(); err != nil {
		return nil, err
	}
	return p, t.env.printNote("nothing was changed; planned: " + t.describe(p))
}

// checkOtherUsers refuses ACLs of the source that would open a private subtree to other users. A dry run only names them.
func (t *transfer) checkOtherUsers(ctx context.Context, p *subtree.Plan) error {
	if len(p.OtherUsers) == 0 || t.a.has("acl") {
		return nil
	}
	harm := operate.OtherUsersWarning(p.OtherUsers)
	shared, err := t.restoresShares(ctx, p.OtherUsers)
	if err != nil {
		return err
	}
	if shared || t.a.has("dry-run") {
		t.env.warn(harm)
		return nil
	}
	return t.env.insist(t.a, errors.New(harm))
}

// restoresShares reports whether an export returns to its own path, and each ACL that names the other users also names the owner. They
// have then already shared these nodes. The ACLs of a former owner do not name its successor.
func (t *transfer) restoresShares(ctx context.Context, others []string) (bool, error) {
	file, ok := t.source.(*subtree.File)
	if !ok || file.Source != t.to.Client.ServerPath(t.to.Path) {
		return false, nil
	}
	isOwner := func(user string) bool { return !slices.Contains(others, user) }
	shared := true
	err := file.Nodes(ctx, func(n *subtree.Node) error {
		if users := policy.AppendOthers(nil, n.ACL, ""); len(users) > 0 && !slices.ContainsFunc(users, isOwner) {
			shared = false
		}
		return nil
	})
	return shared, err
}

// printNote prints a line in text format. In other formats it becomes a warning, so that it does not mix with the results.
func (env *Env) printNote(text string) error {
	if !env.Output.ForPeople() {
		env.warn(text)
		return nil
	}
	_, err := fmt.Fprintln(env.Out, text)
	return err
}

// parts returns how many nodes a plan adds, changes and deletes with the given options.
func (t *transfer) parts(p *subtree.Plan) (added, changed, deleted int64) {
	if t.a.has("overwrite") || t.a.has("dry-run") && !t.a.has("skip") {
		changed = p.Changed
	}
	if t.a.has("delete") {
		deleted = p.Surplus
	}
	return p.Added, changed, deleted
}

func (t *transfer) describe(p *subtree.Plan) string {
	added, changed, deleted := t.parts(p)
	text := summary(fmt.Sprintf("%d added", added), fmt.Sprintf("%d changed", changed), fmt.Sprintf("%d deleted", deleted))
	if p.Same > 0 {
		text += fmt.Sprintf("; %s already identical", are(p.Same, "node"))
	}
	if p.Ephemerals > 0 {
		text += fmt.Sprintf("; %s skipped, because ephemerals belong to sessions", are(p.Ephemerals, "ephemeral"))
	}
	if !p.Counters && p.Added > 0 {
		text += "; " + newCounters
	}
	return text
}

const newCounters = "versions and times are reset, because only an administrator can preserve them"

// awaitReconnect lets the client reconnect, so that it can close its session. A server disconnects a client whose request is too large.
func (t *transfer) awaitReconnect(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	_ = t.to.Client.WaitConnected(ctx) // closing the session reports a failure
}

// checkConflicts returns an error if existing nodes differ and no option specifies how to handle them.
func (t *transfer) checkConflicts(p *subtree.Plan) error {
	if p.Changed == 0 || t.a.has("skip") || t.a.has("overwrite") {
		return nil
	}
	return fmt.Errorf("Nothing was changed: %s already there and %s from the file, for example %s. Use -overwrite to replace them or -skip "+
		"to keep them",
		are(p.Changed, "node"), english.PluralWord(int(p.Changed), "differs", "differ"), strings.Join(p.Examples, ", "))
}

func (t *transfer) consent(p *subtree.Plan) error {
	added, changed, deleted := t.parts(p)
	return t.env.Consent(Change{
		Place: t.place, Doing: fmt.Sprintf("write at and below %s (%s)", t.place, t.describe(p)), Nodes: int(added + changed + deleted),
		Deletes: deleted > 0, Recursive: changed > 0, Forced: t.a.has("f"),
	})
}

// apply writes the changes. If nodes were skipped because another client changed them, it returns an error at the end.
func (t *transfer) apply(ctx context.Context, p *subtree.Plan) (subtree.Applied, error) {
	added, changed, deleted := t.parts(p)
	total := added + changed + deleted
	left := nodeReporter{env: t.env}
	r, err := p.Apply(ctx, subtree.ApplyOptions{
		Overwrite: t.a.has("overwrite"), Delete: t.a.has("delete"), Move: t.moves, Left: left.left,
		Progress: func(r subtree.Applied) {
			t.progress.Show("%d of %d nodes written", r.Added+r.Changed+r.Deleted+r.Left, total)
		},
	})
	t.progress.Done()
	var failed *client.Error
	if errors.Is(err, messages.ErrNoAuth) && errors.As(err, &failed) && !p.Counters && !byStage(err) {
		err = fmt.Errorf("%w: the parent node's ACL does not allow this%s", &explained{err},
			t.hintACL("; use -acl to give all new nodes an ACL that does, and setAcl -R to change it later"))
	}
	if err != nil {
		return r, interrupted(err, "%d of %s written", r.Added+r.Changed+r.Deleted, text.Plural(total, "node"))
	}
	if !p.Counters && p.Added > 0 {
		t.env.warn(newCounters)
	}
	return r, left.err("different from the source")
}

func describeApplied(r *subtree.Applied) string {
	if r.Added+r.Changed+r.Deleted == 0 {
		if r.Raised > 0 {
			return "raised the next sequence number of " + text.Plural(r.Raised, "node")
		}
		return "nothing to do"
	}
	return summary(fmt.Sprintf("%d added", r.Added), fmt.Sprintf("%d changed", r.Changed), fmt.Sprintf("%d deleted", r.Deleted))
}
