package commands

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/tool/screen"
	"github.com/troupekeeper/troupe/server/tool/userfile"
)

func duCommand() *Command {
	return &Command{
		Name: "du", Usage: "path [-d depth] [-n number] [-b] [-against file]", Least: 1, Most: 1, Here: true,
		About:   "prints the largest subtrees and the nodes with the most children, as counted by the server",
		Example: "du /services -n 5",
		Options: []Option{
			{"d", "depth", "list subtrees at most this many levels below the path; by default, at any depth, but omit a subtree if " +
				"one of its descendants holds most of its data"},
			{"n", "number", "number of entries in each list (default 10)"}, {"b", "", "print exact sizes in bytes"},
			{"against", "file", "show the growth since this backup, largest first"},
		},
		Run: eachMatch(runDu),
	}
}

// usageJSON holds the size of a subtree and, optionally, its growth since a backup.
type usageJSON struct {
	Path     string `json:"path"`
	Nodes    int64  `json:"nodes"` // including the subtree's root
	Bytes    int64  `json:"bytes"` // total size of the values
	Children int    `json:"children"`

	Grown *grownJSON `json:"grown,omitempty"`
}

type grownJSON struct {
	Nodes    int64 `json:"nodes"`
	Bytes    int64 `json:"bytes"`
	Children int   `json:"children"`
}

type duJSON struct {
	usageJSON
	Denied  int         `json:"denied,omitempty"` // subtrees that were not counted because permission was denied
	Largest []usageJSON `json:"largest"`
	Widest  []usageJSON `json:"widest"`
}

// Rows implements Tabular. Each node appears once.
func (d duJSON) Rows() any {
	rows := append([]usageJSON{d.usageJSON}, d.Largest...)
	for _, u := range d.Widest {
		if !slices.ContainsFunc(rows, func(other usageJSON) bool { return u.Path == other.Path }) {
			rows = append(rows, u)
		}
	}
	return rows
}

const (
	duShown = 10
	// duListed is the number of largest subtrees that are fetched as candidates for display. A subtree that has grown a lot must be large,
	// so these candidates also suffice for -against.
	duListed = 1000
	// If a descendant's subtree holds more than duDominantShare of a subtree's bytes, the descendant is listed instead.
	duDominantShare = 0.9
)

func runDu(ctx context.Context, env *Env, a Arguments) error {
	depth, err := a.number("d", 0)
	if err != nil {
		return err
	}
	shown, err := a.number("n", duShown)
	if err != nil {
		return err
	}
	if name, _ := SplitPlace(a.rest[0]); name != "" && a.has("against") {
		return a.Misuse("-against works only with paths in this session's context: start the session with --context %s", name)
	}
	c, path, done, err := env.Open(ctx, a.rest[0])
	if err != nil {
		return err
	}
	defer done()
	var then *tree.Tree
	if a.has("against") {
		if then, err = env.loadBackup(ctx, a.value("against")); err != nil {
			return err
		}
	}
	s := env.survey("nodes counted", nil)
	defer s.done()
	report, err := c.Usage(ctx, path, client.UsageOptions{Depth: depth, Most: duListed, Progress: s.step})
	if report == nil || err != nil && ctx.Err() == nil {
		return s.end(ctx, err, func() string { return "no results" })
	}
	r := duJSON{usageJSON: newUsageJSON(report.Total), Denied: report.Denied, Largest: []usageJSON{}, Widest: []usageJSON{}}
	for _, u := range report.Largest {
		if depth > 0 || !dominatedByDescendant(u, report.Largest) {
			r.Largest = append(r.Largest, newUsageJSON(u))
		}
	}
	for _, u := range report.Widest {
		r.Widest = append(r.Widest, newUsageJSON(u))
	}
	if then != nil {
		r.against(then, env.Chroot)
	}
	r.Largest, r.Widest = r.Largest[:min(shown, len(r.Largest))], r.Widest[:min(shown, len(r.Widest))]
	s.progress.Done()
	if shown := env.Show(r, func() { env.printUsage(&r, a.has("b")) }); shown != nil {
		return shown
	}
	if err == nil && r.Denied > 0 {
		return Status(1)
	}
	return s.end(ctx, err, func() string { return "the results are partial" })
}

func newUsageJSON(u client.Usage) usageJSON {
	return usageJSON{Path: u.Path, Nodes: u.Nodes, Bytes: u.Bytes, Children: u.Children}
}

// dominatedByDescendant reports whether most of u's bytes are in one of its subtrees that is also in the list.
func dominatedByDescendant(u client.Usage, list []client.Usage) bool {
	return slices.ContainsFunc(list, func(other client.Usage) bool {
		return other.Children > 0 && strings.HasPrefix(other.Path, u.Path+"/") && float64(other.Bytes) > duDominantShare*float64(u.Bytes)
	})
}

func (env *Env) loadBackup(ctx context.Context, name string) (*tree.Tree, error) {
	in, err := env.openInput(ctx, name, userfile.Backup)
	if err != nil {
		return nil, err
	}
	defer in.Close()
	r, err := backup.OpenSource(in.Reader(ctx), in.Name)
	if err != nil {
		return nil, err
	}
	p := screen.NewProgress(env.Progress)
	defer p.Done()
	t, _, err := r.Tree(in.Name, func(done, total int64) {
		p.Show("%s of %s of the backup read", text.FormatSize(done), text.FormatSize(total))
	})
	return t, err
}

// against compares the usage with a backup and sorts by growth, largest first. Paths in the backup include the chroot.
func (d *duJSON) against(then *tree.Tree, chroot string) {
	known := map[tree.Node]grownJSON{}
	all := []*usageJSON{&d.usageJSON}
	for _, list := range [][]usageJSON{d.Largest, d.Widest} {
		for i := range list {
			all = append(all, &list[i])
		}
	}
	// Sort descendants before their ancestors.
	slices.SortStableFunc(all, func(a, b *usageJSON) int { return cmp.Compare(len(b.Path), len(a.Path)) })
	for _, u := range all {
		u.Grown = &grownJSON{u.Nodes, u.Bytes, u.Children}
		if n, ok := then.LookupString(cmp.Or(strings.TrimSuffix(chroot+u.Path, "/"), messages.RootPath)); ok {
			was := measureTree(n, known)
			known[n] = was
			u.Grown = &grownJSON{u.Nodes - was.Nodes, u.Bytes - was.Bytes, u.Children - n.NumChildren()}
		}
	}
	d.Largest = slices.DeleteFunc(d.Largest, func(u usageJSON) bool { return u.Grown.Bytes == 0 && u.Grown.Nodes == 0 })
	d.Widest = slices.DeleteFunc(d.Widest, func(u usageJSON) bool { return u.Grown.Children == 0 })
	slices.SortStableFunc(d.Largest, func(a, b usageJSON) int { return cmp.Compare(b.Grown.Bytes, a.Grown.Bytes) })
	slices.SortStableFunc(d.Widest, func(a, b usageJSON) int { return cmp.Compare(b.Grown.Children, a.Grown.Children) })
}

// measureTree returns the size of a subtree. It reuses the sizes that are already in the known map.
func measureTree(n tree.Node, known map[tree.Node]grownJSON) grownJSON {
	if sum, ok := known[n]; ok {
		return sum
	}
	sum := grownJSON{Nodes: 1, Bytes: int64(n.DataLength())}
	for child := range n.Children {
		below := measureTree(child, known)
		sum.Nodes, sum.Bytes = sum.Nodes+below.Nodes, sum.Bytes+below.Bytes
	}
	return sum
}

// printUsage prints two tables. The header of each path column serves as the table's title.
func (env *Env) printUsage(d *duJSON, exact bool) {
	size := text.FormatSize
	signed := func(n int64) string { return fmt.Sprintf("%+d", n) }
	if exact {
		size = func(n int64) string { return strconv.FormatInt(n, 10) }
	}
	grown := func(n int64) string {
		if n < 0 {
			return size(n)
		}
		return "+" + size(n)
	}
	env.printf("%s: %s in %s", text.OneLine(d.Path), size(d.Bytes), text.Plural(d.Nodes, "node"))
	if d.Grown != nil {
		env.printf(", %s and %s nodes since the backup", grown(d.Grown.Bytes), signed(d.Grown.Nodes))
	}
	if d.Denied > 0 {
		env.printf(", excluding %s without read permission", text.Plural(d.Denied, "subtree"))
	}
	env.printf("\n\n")
	var largest, widest []*yaml.Node
	for _, u := range d.Largest {
		row := mapping("bytes", textNode(size(u.Bytes)), "nodes", textNode(strconv.FormatInt(u.Nodes, 10)), "largest subtrees", textNode(u.Path))
		if u.Grown != nil {
			row = mapping("grown", textNode(grown(u.Grown.Bytes)), "bytes", textNode(size(u.Bytes)), "nodes", textNode(signed(u.Grown.Nodes)),
				"largest growth", textNode(u.Path))
		}
		largest = append(largest, row)
	}
	for _, u := range d.Widest {
		row := mapping("children", textNode(strconv.Itoa(u.Children)), "most children", textNode(u.Path))
		if u.Grown != nil {
			row = mapping("grown", textNode(signed(int64(u.Grown.Children))), "children", textNode(strconv.Itoa(u.Children)),
				"most new children", textNode(u.Path))
		}
		widest = append(widest, row)
	}
	env.printTree(&yaml.Node{Kind: yaml.SequenceNode, Content: largest})
	if len(largest) > 0 && len(widest) > 0 {
		env.printf("\n")
	}
	env.printTree(&yaml.Node{Kind: yaml.SequenceNode, Content: widest})
}

// number returns the value of an option that must be a positive integer, or fallback if it is not set.
func (a Arguments) number(name string, fallback int) (int, error) {
	if !a.has(name) {
		return fallback, nil
	}
	n, err := strconv.Atoi(a.value(name))
	if err != nil || n < 1 {
		return 0, a.Misuse("-%s %q: expected a positive integer", name, a.value(name))
	}
	return n, nil
}
