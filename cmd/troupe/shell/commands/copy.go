package commands

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/troupekeeper/troupe/cmd/troupe/shell/terminal"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/subtree"
)

var skipOption = Option{"skip", "", "the new path may exist: add what is missing there, as after an interruption"}

func copyCommand() *Command {
	return &Command{
		Name: "copy", Usage: "path new-path", Least: 2, Most: 2,
		About: "copies a node with all below it to a path that doesn't exist yet, here or in another context. " +
			"Ephemerals belong to sessions and are left out",
		Example: "copy /services/mail prod:/services/mail",
		Options: []Option{dryRunOption, skipOption, aclOption, forceOption},
		Run:     func(ctx context.Context, env *Env, a Arguments) error { return runCopy(ctx, env, a, false) },
	}
}

func moveCommand() *Command {
	return &Command{
		Name: "move", Usage: "path new-path", Least: 2, Most: 2,
		About: "copies a node with all below it to a path that doesn't exist yet, here or in another context, and deletes it " +
			"when the copy has all of it",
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
	progress := terminal.NewProgress(env.Progress)
	defer progress.Done()
	from := subtree.Place{Client: fromClient, Path: fromPath, Progress: func(seen int) { progress.Show("%d nodes seen", seen) }}
	to := subtree.Place{Client: toClient, Path: toPath}
	if moves && messages.HasPathPrefix(from.Client.ServerPath(from.Path), messages.SystemPath) {
		return fmt.Errorf("%s can't be moved: %w", from.Path, subtree.ErrSystem)
	}
	if err := checkCopy(ctx, from, to, a.has("skip")); err != nil {
		return err
	}
	denied := named{env: env}
	reading, named := from, false
	reading.Denied = func(path string) {
		if !named { // the source is read twice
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
		return fmt.Errorf("%w; with -skip the same command goes on from there", err)
	}
	return errors.Join(env.Show(r, func() { env.printf("%s: %s\n", messages.OneLine(a.rest[1]), describeApplied(&r)) }), err, missing)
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
		return fmt.Errorf("Nothing was moved: %s at %s already and %s, as %s. copy -skip adds the others and deletes nothing",
			are(p.Changed, "node"), t.place, plural(p.Changed, "differs", "differ"), strings.Join(p.Examples, ", "))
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
		return env.tell(fmt.Sprintf("then delete %s%s", source, held))
	}
	doing := fmt.Sprintf("move %s from %s to %s%s", counted(p.Added+p.Same+p.Changed, "node"), source, place, held)
	change := Change{Place: source, Doing: doing, Nodes: askedFor(p.Added, p.Ephemerals), Deletes: true, Forced: t.a.has("f")}
	if err := env.Consent(change); err != nil {
		return err
	}
	here, _ := SplitPlace(source)
	if there, _ := SplitPlace(place); here != there {
		// already confirmed; prompt again only if the target context is protected
		change.Place, change.Forced, change.Deletes = place, true, false
		if err := env.Consent(change); err != nil {
			return err
		}
	}
	if _, err := t.apply(ctx, p); err != nil {
		return fmt.Errorf("%w; %s has all that it had. With -skip the same command goes on from there", err, source)
	}
	changed := named{env: env}
	d, err := p.DeleteMoved(ctx, from, changed.left, func(d subtree.Deletion) {
		t.progress.Show("%d of %d nodes deleted", d.Deleted, d.Nodes)
	})
	t.progress.Done()
	switch {
	case errors.Is(err, subtree.ErrDiffers) && isNew:
		return fmt.Errorf("%w. Nothing was deleted: both are there. delete -r %s takes the copy away", err, place)
	case errors.Is(err, subtree.ErrDiffers):
		return fmt.Errorf("%w. Nothing was deleted: both are there", err)
	case errors.Is(err, subtree.ErrSinceChanged), errors.Is(err, subtree.ErrConsumed):
		return fmt.Errorf("%w. %d of %s were deleted at %s; %s has them as they were copied. Compare what is left with diff -r",
			err, d.Deleted, counted(d.Nodes, "node"), source, place)
	case err != nil:
		return interrupted(err, "%s has all, and %d of %s were deleted at %s. With -skip the same command deletes the rest",
			place, d.Deleted, counted(d.Nodes, "node"), source)
	}
	return env.Show(movedTree{source, place, d.Deleted}, func() {
		env.printf("%s: %s moved from %s\n", messages.OneLine(place), counted(d.Deleted, "node"), messages.OneLine(source))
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
	return fmt.Errorf("%s exists already: name the path that the copy shall have, as %s; -skip adds what is missing there",
		to.Path, messages.JoinPath(to.Path, messages.BaseName(from.Path)))
}
