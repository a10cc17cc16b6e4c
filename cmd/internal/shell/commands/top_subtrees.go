package commands

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strconv"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/feature/clients"
)

// subtreesJSON is a list of subtrees whose table rows are the subtrees.
type subtreesJSON struct{ clients.Subtrees }

type subtreeRow struct {
	Path     string `json:"path"`
	Requests string `json:"requests/s"`
	In       string `json:"in/s"`
	Out      string `json:"out/s"`
	Watches  int64  `json:"watches"`
}

func rowOfSubtree(t clients.Subtree) subtreeRow {
	return subtreeRow{
		Path: text.Printable(t.Path), Requests: fmt.Sprintf("%.1f", t.Requests), In: text.FormatSize(int64(t.BytesIn)),
		Out: text.FormatSize(int64(t.BytesOut)), Watches: t.Watches,
	}
}

// Rows implements Tabular.
func (l subtreesJSON) Rows() any {
	rows := []subtreeRow{}
	for _, t := range l.Subtrees.Subtrees {
		rows = append(rows, rowOfSubtree(t))
	}
	return rows
}

// topSubtrees shows the busiest subtrees. The server measures for a second before it responds, so there is no first sample.
func (env *Env) topSubtrees(ctx context.Context, a Arguments, query url.Values) error {
	path := messages.RootPath
	if len(a.rest) > 0 {
		path = a.rest[0]
	}
	if err := checkPath(path); err != nil {
		return err
	}
	query.Set("path", env.serverPath(path))
	depth, err := a.number("depth", 0)
	if err != nil {
		return err
	}
	if depth > 0 {
		query.Set("depth", strconv.Itoa(depth))
	}
	server, err := env.findAdmin(ctx, false)
	if err != nil {
		return err
	}
	var incomplete error
	err = env.refresh(ctx, 0, topInterval-topFirstInterval, func(erase func()) error {
		var l subtreesJSON
		err := server.callPath(ctx, http.MethodGet, "/sessions", query, &l.Subtrees)
		if err != nil {
			return err
		}
		incomplete = server.requireClients(ctx, l.Missing)
		if ctx.Err() != nil { // on a terminal, Ctrl-C is no failure
			incomplete = nil
			return ctx.Err()
		}
		erase()
		return env.showSubtrees(l)
	})
	return cmp.Or(err, incomplete)
}

func (env *Env) showSubtrees(l subtreesJSON) error {
	for _, m := range l.Missing {
		env.warn(fmt.Sprintf("the numbers are incomplete for server %d: %s", m.Member, m.Problem))
	}
	env.warnHidden("subtrees (counted in their ancestors)", l.Hidden)
	return env.Show(l, func() {
		total := rowOfSubtree(l.Total)
		watches := text.Plural(total.Watches, "watch")
		env.printf("%s: %s requests/s, %s/s in, %s/s out, %s\n", total.Path, total.Requests, total.In, total.Out, watches)
		_ = env.printTable(l)
		if shown := len(l.Subtrees.Subtrees); l.Matching > shown {
			env.printf("showing the first %d of %d\n", shown, l.Matching)
		}
		if l.Approximate {
			env.printf("too many subtrees to count them all: small ones may be missing or too low\n")
		}
	})
}
