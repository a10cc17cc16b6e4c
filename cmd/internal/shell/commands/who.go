package commands

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/feature/clients"
	"github.com/troupekeeper/troupe/server/feature/status"
	"github.com/troupekeeper/troupe/server/tool/connect"
)

func whoCommand() *Command {
	return &Command{
		Name: "who", Usage: "[path|session|user|address] [-end]", Most: 1,
		About: "shows the holder and the waiters of the lock at a path, a session, or the clients of a user or address, with ended " +
			"sessions, denials and refusals",
		Example: "who /locks/billing",
		Options: []Option{
			{"end", "", "end the session, or the lock holder's session, after showing the consequences"},
			{"ended", "", "explain the sessions that have ended; the argument selects a user, address, lost path or session"},
			{"denied", "", "list the requests that failed with NoAuth; the argument selects a user, address, path or session"},
		},
		Run: runWho,
		// An explanation is most needed while the ensemble has no quorum, and cannot open a session.
		localWith: func(a Arguments) bool { return !a.has("end") },
	}
}

// From these lengths, a number is a session id, and not the name of a user.
const minDecimalID, minHexID = 12, 14

// shortList is the number of paths that a list shows on a terminal.
const shortList = 10

// whoSubject returns the argument of who. It converts a decimal session id, as Kazoo and go-zookeeper print it, or one without 0x.
func whoSubject(a Arguments) string {
	if id, err := strconv.ParseInt(a.Word(0), 10, 64); err == nil && len(a.Word(0)) >= minDecimalID {
		return messages.SessionID(id).String()
	}
	if _, err := strconv.ParseUint(a.Word(0), 16, 64); err == nil && len(a.Word(0)) >= minHexID {
		return "0x" + a.Word(0)
	}
	return a.Word(0)
}

func runWho(ctx context.Context, env *Env, a Arguments) error {
	if (a.has("end") && a.has("ended")) || (a.has("denied") && (a.has("end") || a.has("ended"))) {
		return a.Misuse("use only one of -end, -ended and -denied")
	}
	server, err := env.findAdmin(ctx, false)
	if err != nil {
		return err
	}
	_, chroot, _ := client.ParseServers(env.Servers) // findAdmin reports an invalid list
	env.Chroot = cmp.Or(env.Chroot, chroot)
	subject := whoSubject(a)
	switch {
	case a.has("ended"):
		return env.whoSearch(ctx, server, "ended", subject)
	case a.has("denied"):
		return env.whoSearch(ctx, server, "denied", subject)
	case !a.has("end"):
		return env.whoAll(ctx, server, subject)
	case len(a.rest) == 0:
		return a.Misuse("-end requires a lock path or a session ID")
	case strings.HasPrefix(subject, "0x"):
		return env.endSession(ctx, server, subject)
	}
	return env.whoLine(ctx, server, a.rest[0], true)
}

// whoLine prints the holders and waiters of the lock at the given path. It ends only the sole holder of a recognized recipe.
func (env *Env) whoLine(ctx context.Context, server admin, path string, end bool) error {
	if err := checkPath(path); err != nil {
		return err
	}
	var l lineJSON
	if err := server.callPath(ctx, http.MethodGet, "/locks", url.Values{"path": {env.serverPath(path)}}, &l.Line); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	env.warnMissing(l.Missing)
	l.Stories = env.past
	holders := slices.DeleteFunc(slices.Clone(l.Places), func(p clients.Place) bool { return !p.Holds || p.Session == 0 })
	switch {
	case !end:
		return env.Show(l, func() {
			env.printLine(l)
			env.printHolderIDs(ctx, path, l)
			if l.Length == 0 {
				env.printLocksBelow(ctx, server, l.Path)
			}
			if len(holders) > 0 && l.Recipe != clients.RecipeSequence {
				env.printf("to inspect a holder, or with --end to close its session: %s %v\n", env.command(ctx, "who"), holders[0].Session)
			}
		})
	case l.Recipe == clients.RecipeSequence || (len(holders) == 0 && l.Owned > 0) || (len(holders) > 0 && !l.Whole):
		return fmt.Errorf("%s is not a known lock, so no session was ended. List the owners without -end, then run: who SESSION -end", path)
	}
	switch len(holders) {
	case 0:
		return fmt.Errorf("%s: no session holds a lock there", path)
	case 1:
		return env.endSession(ctx, server, holders[0].Session.String())
	}
	return fmt.Errorf("%s: %d sessions hold the lock. Specify the one to end: who %v -end", path, len(holders), holders[0].Session)
}

// serverPath returns the path as the server sees it, with the session's chroot prepended.
func (env *Env) serverPath(path string) string {
	if env.Chroot == "" || env.Chroot == "/" {
		return path
	}
	return strings.TrimSuffix(env.Chroot+path, "/")
}

// lineJSON is a lock's wait queue, with one table row per position.
type lineJSON struct {
	clients.Line
	pastJSON
}

type placeRow struct {
	Place   int    `json:"#"`
	State   string `json:"state"`
	Session string `json:"session"`
	Client  string `json:"client"`
	Since   string `json:"since"`
	Expires string `json:"expires in"`
	Node    string `json:"node"`
}

// Rows implements Tabular.
func (l lineJSON) Rows() any {
	position := map[string]int{}
	rows := []placeRow{}
	for i, p := range slices.Concat(l.Places, l.Owners) {
		position[p.Name] = i + 1
		row := placeRow{Place: i + 1, Session: p.Session.String(), Client: "-", Since: sinceMs(p.CreatedMs), Expires: "-", Node: p.Name}
		guessed := l.Recipe == clients.RecipeSequence && i < len(l.Places)
		switch {
		case guessed && i == 0:
			row.State = "first"
		case guessed:
			row.State = fmt.Sprintf("comes after %d", i)
		case p.Holds && p.Shares && l.Recipe == clients.RecipeReadWrite:
			row.State = "reads"
		case p.Holds:
			row.State = "holds"
		case p.WaitsFor != "":
			row.State = fmt.Sprintf("waits for %d", position[p.WaitsFor])
		case i >= len(l.Places):
			row.State = "owns"
		}
		if p.Client != nil {
			row.Client, row.Expires = clientText(p.Client), leftText(p.Client)
		}
		rows = append(rows, row)
	}
	return rows
}

func (env *Env) printLine(l lineJSON) {
	path := text.Printable(l.Path)
	switch {
	case len(l.Owners) > 0 && !l.Owners[0].Holds:
		env.printf("%s is in the queue of %s; run who on that path for the holders and waiters\n", path, messages.ParentPath(path))
	case l.Length == 0 && l.Owned > 0:
		env.printf("%s: %s without a queue; the owner of a node is its holder\n", path, text.Plural(l.Owned, "ephemeral node"))
	case l.Length == 0:
		env.printf("no holders or waiters at %s\n", path)
		return
	case l.Recipe == clients.RecipeQueue:
		part := ""
		if !l.Whole {
			part = " (based on a sample)"
		}
		env.printf("%s is a queue of %s; the oldest was added %s ago%s\n", path, text.Plural(l.Length, "element"), sinceMs(l.OldestMs), part)
		return
	default:
		env.printf("%s: %s, %d in line\n", path, l.Recipe, l.Length)
	}
	_ = env.printTable(l)
	if l.Recipe == clients.RecipeSequence {
		env.printf("the names match no known recipe: the first may be a holder, or all of them may be at work\n")
	}
}

// printLocksBelow names the locks below a path of the server. It is only a hint, so it ignores errors.
func (env *Env) printLocksBelow(ctx context.Context, server admin, path string) {
	var all clients.Lines
	below := strings.TrimSuffix(path, "/") + "/"
	_ = server.callPath(ctx, http.MethodGet, "/locks", url.Values{"filter": {below}}, &all)
	lines := slices.DeleteFunc(all.Lines, func(l clients.Line) bool { return !strings.HasPrefix(l.Path, below) })
	for _, l := range lines[:min(len(lines), shortList)] {
		relative := strings.TrimPrefix(l.Path, strings.TrimSuffix(env.Chroot, "/"))
		env.printf("below it: %s (%s, %d in line)\n", text.Printable(relative), l.Recipe, l.Length)
	}
	if len(lines) > shortList {
		env.printf("and further locks; name a longer path to see them\n")
	}
}

// printHolderIDs prints the data of the first holders' nodes, in which the recipes store a participant's id. It omits nodes that are gone
// or that the user may not read.
func (env *Env) printHolderIDs(ctx context.Context, path string, l lineJSON) {
	const maxHolders, maxIDLength = 10, 200
	if env.Client == nil && env.Connect != nil {
		env.Client = env.Connect(ctx)
	}
	places := slices.Concat(l.Places, l.Owners)
	for i, p := range places[:min(len(places), maxHolders)] {
		if !p.Holds || env.Client == nil || l.Recipe == clients.RecipeSequence {
			continue
		}
		node := strings.TrimPrefix(p.Name, strings.TrimSuffix(env.Chroot, "/")) // an owner's name is its whole path
		if i < len(l.Places) {
			node = messages.JoinPath(path, p.Name)
		}
		if id, _, err := env.Client.Get(ctx, node); err == nil && len(id) > 0 {
			if runes := []rune(string(id)); len(runes) > maxIDLength {
				id = []byte(string(runes[:maxIDLength]) + "…")
			}
			env.printf("holder %d has the id %q\n", i+1, id)
		}
	}
}

// whoSession prints a session's details, ephemeral nodes and watches.
func (env *Env) whoSession(ctx context.Context, server admin, id string) error {
	s, err := readSession(ctx, server, id)
	story := env.storyOf(ctx, server, id)
	if err != nil {
		if story != nil {
			env.printStory(story)
		}
		return err
	}
	env.warnMissing(s.Missing)
	env.warnHidden("ephemeral nodes", s.HiddenPaths)
	env.warnHidden("watched paths", s.HiddenWatched)
	err = env.Show(struct {
		clients.Session
		pastJSON
	}{s, pastJSON{env.past}}, func() {
		env.printf("session %v: %s\n", s.Client.Session, clientText(&s.Client))
		if s.State == clients.Connected {
			env.printf("connected for %s to server %d, %s, last %s\n", sinceMs(s.ConnectedMs), s.Member, text.Plural(s.Requests, "request"),
				cmp.Or(s.LastOp, "none"))
		}
		if s.Waiting > 0 {
			env.printf("%s waiting for a reply\n", text.Plural(s.Waiting, "request"))
		}
		env.printDelays(ctx, &s.Client)
		env.printf("expires in %s without a heartbeat from its client\n", leftText(&s.Client))
		if story != nil && len(story.Events) > 0 {
			env.printf("recent events of %s:\n", storyClient(story))
			env.printEvents(story, "") // scripts expect paths in indented lines
		}
		env.printf("ephemeral nodes: %d\n", s.Ephemerals)
		for _, path := range s.Paths {
			env.printf("  %s\n", text.Printable(path))
		}
		env.printf("watched paths: %d\n", s.Watches)
		env.printWatched(s.Watched)
	})
	return cmp.Or(err, requireAll(s.Missing))
}

// printWatched lists watched paths. On a terminal, it counts a long list by subtree instead.
func (env *Env) printWatched(watched []clients.WatchedPath) {
	if !env.readable() || len(watched) <= 2*shortList {
		for _, w := range watched {
			env.printf("  %s (%s)\n", text.Printable(w.Path), strings.Join(w.Kinds, ", "))
		}
		return
	}
	counts := map[string]int{}
	for _, w := range watched {
		names := strings.SplitN(messages.ParentPath(w.Path), "/", 4) // the first two levels
		counts[cmp.Or(strings.Join(names[:min(len(names), 3)], "/"), "/")]++
	}
	roots := slices.SortedFunc(maps.Keys(counts), func(a, b string) int { return cmp.Or(counts[b]-counts[a], cmp.Compare(a, b)) })
	for _, root := range roots[:min(len(roots), shortList)] {
		env.printf("  %d below %s\n", counts[root], text.Printable(root))
	}
	env.printf("  for the complete list, use -o json or redirect the output\n")
}

// sessionPageSize is the number of ephemeral nodes and of watches in a full response of the route /sessions/{id}.
const sessionPageSize = 1000

// readSession requests all pages of a session's ephemeral nodes and watches.
func readSession(ctx context.Context, server admin, id string) (s clients.Session, err error) {
	at := "/sessions/" + url.PathEscape(id)
	if err := server.callPath(ctx, http.MethodGet, at, nil, &s); err != nil {
		return s, err
	}
	// The totals cannot end the paging, because a busy member does not count the watches.
	for page := s; max(listedPaths(&page), listedWatches(&page)) >= sessionPageSize; {
		page = clients.Session{}
		skip := url.Values{"paths": {strconv.Itoa(listedPaths(&s))}, "watches": {strconv.Itoa(listedWatches(&s))}}
		if err := server.callPath(ctx, http.MethodGet, at, skip, &page); err != nil {
			return s, err
		}
		s.Paths, s.HiddenPaths = append(s.Paths, page.Paths...), s.HiddenPaths+page.HiddenPaths
		s.Watched, s.HiddenWatched = append(s.Watched, page.Watched...), s.HiddenWatched+page.HiddenWatched
		s.Watches = max(s.Watches, page.Watches)
		if len(s.Missing) == 0 {
			s.Missing = page.Missing
		}
	}
	return s, nil
}

func listedPaths(s *clients.Session) int { return len(s.Paths) + s.HiddenPaths }

func listedWatches(s *clients.Session) int { return len(s.Watched) + s.HiddenWatched }

// endSession shows the consequences of ending a session, asks for confirmation and ends it.
func (env *Env) endSession(ctx context.Context, server admin, id string) error {
	at := "/sessions/" + url.PathEscape(id)
	var l clients.Legacy
	if err := server.callPath(ctx, http.MethodGet, at+"/legacy", nil, &l); err != nil {
		return err
	}
	env.warnMissing(l.Missing)
	env.warnHidden("ephemeral nodes", l.Hidden)
	if env.Output.ForPeople() {
		env.printf("ending session %s deletes %s\n", id, text.Plural(l.Ephemerals, "ephemeral node"))
		for _, path := range l.Paths {
			env.printf("  %s\n", text.Printable(path))
		}
		for _, p := range l.Passes {
			next := "no session (there are no waiters)"
			if len(p.To) > 0 {
				next = fmt.Sprintf("session %v", p.To[0].Session)
			} else if p.Waiters {
				next = "no session yet (it has other holders)"
			}
			env.printf("the %s %s passes to %s\n", p.Recipe, text.Printable(p.Path), next)
		}
	}
	doing := fmt.Sprintf("end session %s with its %s", id, text.Plural(l.Ephemerals, "ephemeral node"))
	if err := env.Consent(Change{Doing: doing, Nodes: max(l.Ephemerals, 1), Deletes: true, Forced: true}); err != nil {
		return err
	}
	if !env.Contexts.Own.Protected && env.Confirm != nil && !env.Confirm(capital(doing)+"? (y/N) ") {
		return connect.ErrUnchanged
	}
	var ended clients.Ended
	if err := server.callPath(ctx, http.MethodPost, at+"/end", nil, &ended); err != nil {
		return err
	}
	return env.Show(ended, func() {
		env.printf("session %v has ended\n", ended.Session)
		if env.Confirm != nil { // only on a terminal
			env.printf("to slow down a client that reconnects: troupe limit add --address IP --rate N --for 1h\n")
		}
	})
}

// clientText returns a client's address and identities.
func clientText(c *clients.Client) string {
	switch {
	case c.Address != "":
		return text.Printable(strings.Join(append([]string{c.Address}, c.Users...), " "))
	case c.State == clients.Gone:
		return "client gone"
	}
	return "client not found"
}

func leftText(c *clients.Client) string {
	if c.LeftMs == nil {
		return "-"
	}
	return spanMs(*c.LeftMs)
}

func sinceMs(ms int64) string { return spanMs(time.Now().UnixMilli() - ms) }

func spanMs(ms int64) string { return status.Span(time.Duration(ms) * time.Millisecond) }
