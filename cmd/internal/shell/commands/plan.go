package commands

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/tool/subtree"
)

// This file has the options that are shared by commands that change many nodes, and helpers that report planned, completed and skipped
// changes.
var (
	dryRunOption = Option{"dry-run", "", "show what would happen without changing anything"}
	forceOption  = Option{"f", "", "do not ask for confirmation"}
)

// maxReported is the maximum number of nodes that are reported individually.
const maxReported = 20

// nodeReporter warns about each node that has a problem, and counts those nodes.
type nodeReporter struct {
	env   *Env
	count int64
	cause *messages.Rejection // the first rejection by a custom stage
}

func (n *nodeReporter) add(path, why string) {
	if n.count++; n.count <= maxReported {
		n.env.warn(text.OneLine(path) + ": " + why)
	} else if n.count == maxReported+1 {
		n.env.warn("and others")
	}
}

// denied reports a node that the user has no permission to read.
func (n *nodeReporter) denied(path string) { n.add(path, "cannot read this node or its descendants") }

// left reports a node that was left unchanged.
func (n *nodeReporter) left(path string, err error) {
	var code messages.ErrCode
	switch {
	case byStage(err):
		r := client.RejectionOf(err)
		n.cause = cmp.Or(n.cause, r)
		n.add(path, r.Error())
	case errors.Is(err, subtree.ErrSinceChanged):
		n.add(path, "left unchanged because it was modified in the meantime")
	case errors.Is(err, subtree.ErrCounter):
		n.add(path, err.Error())
	case errors.Is(err, messages.ErrNoAuth):
		n.add(path, "no permission to change it")
	case errors.Is(err, messages.ErrBadVersion):
		n.add(path, "version mismatch")
	case errors.As(err, &code):
		n.add(path, code.Error())
	default:
		n.add(path, err.Error())
	}
}

// err returns an error if any node was reported, so that scripts can detect the problem.
func (n *nodeReporter) err(text string) error {
	if n.count == 0 {
		return nil
	}
	if n.cause != nil {
		return fmt.Errorf("%s %s (%w)", are(n.count, "node"), text, n.cause)
	}
	return fmt.Errorf("%s %s", are(n.count, "node"), text)
}

// are is like operate.Count, but appends "is" or "are", as in "2 nodes are".
func are(n int64, noun string) string {
	return text.Plural(n, noun) + english.PluralWord(int(n), " is", " are")
}

// listChange prints one node of a preview in the style of diff: + is created, ~ is changed and - is deleted.
func (env *Env) listChange(l *List, c subtree.Change) error {
	return l.Add(c, func() {
		sign := map[subtree.ChangeKind]string{subtree.Add: "+", subtree.Modify: "~", subtree.Delete: "-"}[c.Kind]
		what := ""
		switch {
		case c.Data && c.ACL:
			what = "  (data and ACL)"
		case c.ACL:
			what = "  (ACL)"
		}
		env.printf("%s %s%s\n", sign, text.OneLine(c.Path), what)
	})
}

// summary joins the parts with commas, omitting those whose count is 0.
func summary(parts ...string) string {
	parts = slices.DeleteFunc(parts, func(p string) bool { return p == "" || strings.HasPrefix(p, "0 ") })
	return cmp.Or(strings.Join(parts, ", "), "nothing")
}

// interrupted adds a line to err that describes how far the command got and how to resume it.
func interrupted(err error, format string, args ...any) error {
	return fmt.Errorf("%w\n%s", &explained{err}, fmt.Sprintf(format, args...))
}

// describeMeasured describes the size of a subtree.
func describeMeasured(m *subtree.Measured) string {
	text := text.Plural(m.Nodes, "node") + " with " + text.FormatSize(m.Bytes)
	if m.Ephemerals > 0 {
		text += ", including " + describeHeld(m)
	}
	return text
}

// consentCount returns the node count to pass to Consent. If sessions would lose ephemeral nodes, the count is raised so that the user
// is always prompted.
func consentCount(nodes, ephemerals int64) int {
	if ephemerals > 0 {
		nodes = max(nodes, manyNodes+1)
	}
	return int(nodes)
}

// describeHeld describes the ephemeral nodes of live sessions.
func describeHeld(m *subtree.Measured) string {
	if m.Ephemerals == 0 {
		return "no ephemerals"
	}
	return fmt.Sprintf("%s of %s (%s)", text.Plural(m.Ephemerals, "live ephemeral"), text.Plural(len(m.Holders), "session"),
		text.OneLine(m.Holders[0].Example))
}
