package commands

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/dustin/go-humanize/english"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/tool/screen"
	"github.com/troupekeeper/troupe/server/tool/subtree"
)

var skipOption = Option{"skip", "", "add only the missing nodes if the new path exists, for example after an interruption"}

func copyCommand() *Command {
	return &Command{
		Name: "copy", Usage: "path new-path", Least: 2, Most: 2,
		About:   "copies a subtree to a new path, in this or another context. Ephemeral nodes belong to their sessions and are skipped",
		Example: "copy /services/mail prod:/services/mail",
		Options: []Option{dryRunOption, skipOption, aclOption, forceOption},
		Run:     func(ctx context.Context, env *Env, a Arguments) error { return runCopy(ctx, env, a, false) },
	}
}

func moveCommand() *Command {
	return &Command{
		Name: "move", Usage: "path new-path", Least: 2, Most: 2,
		About:   "moves a subtree to a new path, in this or another context. The source is deleted only after the copy is complete",
		Example: "move /services/mail /services/smtp",
		Options: []Option{dryRunOption, skipOption, forceOption},
		Run:     func(ctx context.Context, env *Env, a Arguments) error { return runCopy(ctx, env, a, true) },
	}
}

func runCopy(ctx context.Context, env *Env, a Arguments, moves bool) error {
	fromClient, fromPath, done, err := env.Open(ctx, a.rest[0])
	if err != nil {
		return err
	}
	defer done()
	toClient, toPath, done, err := env.Open(ctx, a.rest[1])
	if err != nil {
		return err
	}
	defer done()
	progress := screen.NewProgress(env.Progress)
	defer progress.Done()
	from := subtree.Place{Client: fromClient, Path: fromPath, Progress: func(seen int) { progress.Show("%d nodes scanned", seen) }}
	to := subtree.Place{Client: toClient, Path: toPath}
	if moves && messages.HasPathPrefix(from.Client.ServerPath(from.Path), messages.SystemPath) {
		return fmt.Errorf("%s cannot be moved: %w", from.Path, subtree.ErrSystem)
	}
	if err := checkCopy(ctx, from, to, a.has("skip")); err != nil {
		return err
	}
	denied := nodeReporter{env: env}
	reading, named := from, false
	reading.Denied = func(path string) {
		if !named { // the source is read twice; report each denied node only once
			denied.denied(path)
		}
	}
	t := transfer{env: env, a: a, source: reading, to: to, place: a.rest[1], progress: progress, moves: moves}
	p, err := t.compare(ctx)
	if err != nil {
		return err
	}
	missing := denied.err("not copied")
	named = true
	if moves && missing != nil {
		return fmt.Errorf("Nothing was moved: %w", denied.err("not readable"))
	}
	if a.has("dry-run") && !moves {
		return missing
	}
	if moves {
		return env.move(ctx, &t, p, from)
	}
	if err := t.consent(p); err != nil {
		return err
	}
	r, err := t.apply(ctx, p)
	if errors.Is(err, context.Canceled) || errors.Is(err, client.ErrConnectionLoss) {
		return fmt.Errorf("%w; repeat the command with -skip to resume", err)
	}
	return errors.Join(env.Show(r, func() { env.printf("%s: %s\n", text.OneLine(a.rest[1]), describeApplied(&r)) }), err, missing)
}

// movedTree is the result of a move.
type movedTree struct {
	Path  string `json:"path"`
	To    string `json:"to"`
	Nodes int64  `json:"nodes"`
}

// move copies the subtree and then deletes the source. Nothing is deleted until the copy is complete.
func (env *Env) move(ctx context.Context, t *transfer, p *subtree.Plan, from subtree.Place) error {
	if p.Changed > 0 { // -skip would keep these nodes, so the source's data would not be copied
		return fmt.Errorf("Nothing was moved: %s already at %s and %s from the source, for example %s. Use copy -skip to add the other nodes "+
			"without deleting anything",
			are(p.Changed, "node"), t.place, english.PluralWord(int(p.Changed), "differs", "differ"), strings.Join(p.Examples, ", "))
	}
	isNew := p.Same+p.Surplus+p.Kept == 0
	held := ""
	if p.Ephemerals > 0 {
		m, err := subtree.Measure(ctx, from)
		if err != nil {
			return err
		}
		held = ", and delete " + describeHeld(m)
	}
	source, place := t.a.rest[0], t.place
	if t.a.has("dry-run") {
		return env.printNote(fmt.Sprintf("then delete %s%s", source, held))
	}
	doing := fmt.Sprintf("move %s from %s to %s%s", text.Plural(p.Added+p.Same+p.Changed, "node"), source, place, held)
	change := Change{Place: source, Doing: doing, Nodes: consentCount(p.Added, p.Ephemerals), Deletes: true, Forced: t.a.has("f")}
	if err := env.Consent(change); err != nil {
		return err
	}
	here, _ := SplitPlace(source)
	if there, _ := SplitPlace(place); here != there {
		// The user has already confirmed the move. Prompt again only if the target context is protected.
		change.Place, change.Forced, change.Deletes = place, true, false
		if err := env.Consent(change); err != nil {
			return err
		}
	}
	if _, err := t.apply(ctx, p); err != nil {
		return fmt.Errorf("%w; %s is unchanged. Repeat the command with -skip to resume", err, source)
	}
	changed := nodeReporter{env: env}
	d, err := p.DeleteMoved(ctx, from, changed.left, func(d subtree.Deletion) {
		t.progress.Show("%d of %d nodes deleted", d.Deleted, d.Nodes)
	})
	t.progress.Done()
	switch {
	case errors.Is(err, subtree.ErrDiffers) && isNew:
		return fmt.Errorf("%w. Nothing was deleted: the source and the copy both exist. To remove the copy: delete -r %s", err, place)
	case errors.Is(err, subtree.ErrDiffers):
		return fmt.Errorf("%w. Nothing was deleted: the source and the copy both exist", err)
	case errors.Is(err, subtree.ErrSinceChanged), errors.Is(err, subtree.ErrConsumed):
		return fmt.Errorf("%w. Deleted %d of %s at %s; their copies are at %s. Compare the remaining nodes with diff -r",
			err, d.Deleted, text.Plural(d.Nodes, "node"), source, place)
	case err != nil:
		return interrupted(err, "the copy at %s is complete; deleted %d of %s at %s. Repeat the command with -skip to delete the rest",
			place, d.Deleted, text.Plural(d.Nodes, "node"), source)
	}
	return env.Show(movedTree{source, place, d.Deleted}, func() {
		env.printf("%s: %s moved from %s\n", text.OneLine(place), text.Plural(d.Deleted, "node"), text.OneLine(source))
	})
}

func checkCopy(ctx context.Context, from, to subtree.Place, skip bool) error {
	if _, err := from.Client.Exists(ctx, from.Path); err != nil {
		return err
	}
	if err := subtree.CheckApart(ctx, from, to); err != nil {
		return err
	}
	_, err := to.Client.Exists(ctx, to.Path)
	switch {
	case errors.Is(err, messages.ErrNoNode):
		return nil
	case err != nil || skip:
		return err
	}
	return fmt.Errorf("%s already exists: give the full path of the copy, such as %s, or use -skip to add the missing nodes",
		to.Path, messages.JoinPath(to.Path, messages.BaseName(from.Path)))
}
