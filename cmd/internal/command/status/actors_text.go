package status

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/troupekeeper/troupe/server/feature/status"
)

// actorsHeadline names the server and its bottleneck.
func actorsHeadline(a *status.Actors) string {
	server := fmt.Sprintf("server %d (%s)", a.Member, a.State)
	if a.Member == 0 {
		server = string(a.State) + " server"
	}
	switch {
	case a.Problem != "":
		return a.Problem
	case a.State == status.Looking:
		return server + ": no pipeline runs until it has a leader"
	case a.Bottleneck == nil:
		return server + ": no bottleneck"
	}
	return fmt.Sprintf("%s: the bottleneck is %s. %s", server, actorName(a.Bottleneck.Node), a.Bottleneck.Reason)
}

// writeActors prints the bottleneck, the measurements of each actor, and the supervision tree.
func (c *command) writeActors(w io.Writer, a *status.Actors) {
	fmt.Fprintln(w, printable(actorsHeadline(a)))
	if a.Problem != "" {
		return
	}
	if b := a.Bottleneck; b != nil && b.Member != 0 {
		fmt.Fprintf(w, "  next: %s\n", printable(c.next(fmt.Sprintf("troupe status --actors %d", b.Member))))
	}
	var rows [][]string
	for i := range a.Nodes {
		if n := &a.Nodes[i]; n.Step >= 0 {
			rows = append(rows, append(actorCells(n), orDash(receivers(a, n.ID)), actorNote(a, n)))
		}
	}
	fmt.Fprintf(w, "\npipeline, over the last %.0f s\n", a.WindowSeconds)
	writeRows(w, append([][]string{append(slices.Clone(actorColumns), "sends to", "")}, rows...))
	rows = [][]string{append(slices.Clone(actorColumns), "")}
	for i := range a.Nodes {
		if n := &a.Nodes[i]; n.Step < 0 {
			rows = append(rows, append(actorCells(n), actorNote(a, n)))
		}
	}
	fmt.Fprintln(w, "\nother actors")
	writeRows(w, rows)
	fmt.Fprintln(w)
	writeRows(w, treeRows([][]string{{"supervision tree", "restarts", "last failure"}}, a.Tree, ""))
}

// actorName returns the name of a node. The names of a stage's own actors extend the name of the stage, which their ids do not.
func actorName(id string) string {
	name, own := strings.CutPrefix(id, "stage.")
	if own && !strings.Contains(name, "/") {
		name += "/actor"
	}
	if own {
		name = "stage-" + name
	}
	return name
}

var actorColumns = []string{"actor", "msg/s", "req/s", "mailbox", "waiting", "busy", "restarts"}

func actorCells(n *status.ActorNode) []string {
	name, requests := actorName(n.ID), "-"
	if n.Group {
		name += fmt.Sprintf(" (%d)", n.Count)
	}
	if n.RequestsPerSecond != nil {
		requests = fmt.Sprintf("%.0f", *n.RequestsPerSecond)
	}
	return []string{
		name, fmt.Sprintf("%.0f", n.PerSecond), requests, fmt.Sprint(n.Mailbox), fmt.Sprint(n.Waiting), fmt.Sprintf("%.0f%%", n.Busy*100),
		fmt.Sprint(n.Restarts),
	}
}

// receivers lists the actors to which a node sends. Learner handlers appear once, without their ids.
func receivers(a *status.Actors, id string) string {
	var list []string
	for _, e := range a.Edges {
		if strings.HasPrefix(e.To, "learnerhandler-") {
			e.To = "learnerhandler"
		}
		if e.From == id && !slices.Contains(list, e.To) {
			list = append(list, e.To)
		}
	}
	return strings.Join(list, ", ")
}

func actorNote(a *status.Actors, n *status.ActorNode) string {
	var notes []string
	if a.Bottleneck != nil && a.Bottleneck.Node == n.ID {
		notes = append(notes, "BOTTLENECK")
	}
	if n.State != "up" {
		notes = append(notes, n.State)
	}
	if n.Detail != "" {
		notes = append(notes, n.Detail)
	}
	return strings.Join(notes, ", ")
}

// treeRows appends one row for each actor and its descendants.
func treeRows(rows [][]string, list []status.ActorTree, indent string) [][]string {
	for i := range list {
		t := &list[i]
		name, failure := indent+t.Name, "-"
		if node := actorName(t.Node); strings.HasPrefix(node, "stage-") {
			name = indent + node
		}
		switch {
		case t.Count == 0:
			name += " (stopped)"
		case t.Count > 1:
			name += fmt.Sprintf(" (%d)", t.Count)
		}
		if f := t.LastFailure; f != nil {
			failure = f.At.Format(time.RFC3339) + " " + f.Message
		}
		rows = treeRows(append(rows, []string{name, strconv.FormatInt(t.Restarts, 10), failure}), t.Children, indent+"  ")
	}
	return rows
}

// writeRows prints a table without trailing spaces.
func writeRows(w io.Writer, rows [][]string) {
	var table strings.Builder
	t := tabwriter.NewWriter(&table, 0, 0, 2, ' ', 0)
	for _, cells := range rows {
		for i := range cells {
			cells[i] = printable(cells[i])
		}
		fmt.Fprintln(t, strings.Join(cells, "\t"))
	}
	_ = t.Flush() // a strings.Builder does not fail
	for line := range strings.Lines(table.String()) {
		fmt.Fprintln(w, strings.TrimRight(line, " \n"))
	}
}
