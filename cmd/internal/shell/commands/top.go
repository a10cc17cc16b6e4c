package commands

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/cmd/internal/shell/terminal"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/feature/clients"
	"github.com/troupekeeper/troupe/server/tool/screen"
)

func topCommand() *Command {
	return &Command{
		Name: "top", Usage: "[-by column] [-group what] [-depth levels] [-n number] [path]", Most: 1,
		About: "shows the busiest clients of all members, or with -group path the busiest subtrees below a path; on a terminal it refreshes " +
			"every two seconds until q or Ctrl-C. To slow a client down, run troupe limit add --address IP --rate N --for 1h",
		Example: "top -by watches -group address",
		Options: []Option{
			{"by", "column", "sort by requests (default), bytes or watches; clients also by latency, waiting or ephemerals"},
			{"group", "what", "group by address, user, tls or path, largest group first"},
			{"depth", "levels", "with -group path, how many levels below the path to show (default 2, at most 10)"},
			{"n", "number", "number of rows (default 20)"},
		},
		Local: true, // it needs no session, so it also works from a machine that is at its connection limit
		Run:   runTop,
	}
}

const (
	// topInterval is the refresh interval. topFirstInterval is the delay before the first output, because rates need two samples.
	topInterval, topFirstInterval = 2 * time.Second, time.Second
	topRows                       = 20
	eraseScreen                   = "\x1b[H\x1b[2J"
)

func runTop(ctx context.Context, env *Env, a Arguments) error {
	if env.Chroot == "" { // a session would have set it
		_, env.Chroot, _ = client.ParseServers(env.Servers) // findAdmin reports an invalid list
	}
	n, err := a.number("n", topRows)
	if err != nil {
		return err
	}
	query := url.Values{"by": {a.value("by")}, "group": {a.value("group")}, "limit": {strconv.Itoa(n)}}
	if a.value("group") == "path" {
		return env.topSubtrees(ctx, a, query)
	}
	if a.has("depth") || len(a.rest) > 0 {
		return a.Misuse("a path and -depth require -group path")
	}
	server, err := env.findAdmin(ctx, false)
	if err != nil {
		return err
	}
	query.Set("closed", "true")
	var first clients.List
	if err := server.callPath(ctx, http.MethodGet, "/sessions", query, &first); err != nil {
		return err
	}
	var last clients.List
	err = env.refresh(ctx, topFirstInterval, topInterval, func(erase func()) (err error) {
		erase()
		last, err = env.showClients(ctx, server, query)
		return err
	})
	return cmp.Or(err, checkList(&last))
}

// refresh calls show after the first delay. On a terminal it repeats that until the user quits, and erase clears the screen.
func (env *Env) refresh(ctx context.Context, first, interval time.Duration, show func(erase func()) error) error {
	if env.Columns == 0 || env.Progress == nil || !env.Output.ForPeople() {
		select {
		case <-time.After(first):
			return show(func() {})
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	keys, restore := terminal.Keys()
	defer restore()
	for wait := first; !waitOrQuit(ctx, keys, wait); wait = interval {
		if err := show(func() { fmt.Fprint(screen.Raw(env.Progress), eraseScreen) }); err != nil && ctx.Err() == nil {
			return err
		}
		if err := env.Flush(); err != nil {
			return err
		}
	}
	return nil
}

// waitOrQuit waits until the next refresh is due and reports whether the user has quit.
func waitOrQuit(ctx context.Context, keys io.Reader, wait time.Duration) bool {
	soon, ok := keys.(interface{ ReadSoon(p []byte) (int, error) })
	end := time.After(wait)
	for key := make([]byte, 1); ; {
		if ok { // ReadSoon blocks for up to 100 ms
			if n, _ := soon.ReadSoon(key); n > 0 && (key[0] == 'q' || key[0] == 'Q') {
				return true
			}
		}
		select {
		case <-ctx.Done():
			return true
		case <-end:
			return false
		case <-time.After(10 * time.Millisecond):
		}
	}
}

// clientsJSON is a client list whose table rows are clients or groups of clients.
type clientsJSON struct{ clients.List }

type clientRow struct {
	Session    string `json:"session"`
	Client     string `json:"client"`
	Requests   string `json:"requests/s"`
	Data       string `json:"data/s"`
	Latency    string `json:"latency"`
	Waiting    int64  `json:"waiting"`
	Watches    int    `json:"watches"`
	Ephemerals int    `json:"ephemerals"`
	Expires    string `json:"expires in"`
	Note       string `json:"note,omitempty"` // last, because scripts count the words of a row
}

type groupRow struct {
	Name       string `json:"name"`
	Clients    int    `json:"clients"`
	Requests   string `json:"requests/s"`
	Data       string `json:"data/s"`
	Latency    string `json:"latency"`
	Waiting    int64  `json:"waiting"`
	Watches    int    `json:"watches"`
	Ephemerals int    `json:"ephemerals"`
	Note       string `json:"note,omitempty"`
}

// Rows implements Tabular.
func (l clientsJSON) Rows() any {
	if len(l.Groups) > 0 {
		rows := []groupRow{}
		for _, g := range l.Groups {
			rows = append(rows, groupRow{
				Name: g.Name, Clients: g.Clients, Requests: fmt.Sprintf("%.1f", g.Requests), Data: text.FormatSize(int64(g.BytesIn + g.BytesOut)),
				Latency: latencyText(g.AverageUs), Waiting: g.Waiting, Watches: g.Watches, Ephemerals: g.Ephemerals, Note: closedNote(g.Closed),
			})
		}
		return rows
	}
	rows := []clientRow{}
	for i := range l.Clients {
		c := &l.Clients[i]
		rows = append(rows, clientRow{
			Session: c.Session.String(), Client: clientText(c), Requests: fmt.Sprintf("%.1f", c.Now.Requests),
			Data: text.FormatSize(int64(c.Now.BytesIn + c.Now.BytesOut)), Latency: latencyText(c.Now.AverageUs), Waiting: c.Waiting,
			Watches: c.Watches, Ephemerals: c.Ephemerals, Expires: leftText(c), Note: noteOf(c),
		})
	}
	return rows
}

func latencyText(us int64) string {
	if us == 0 {
		return "-"
	}
	return fmt.Sprintf("%.1f ms", float64(us)/1000)
}

// showClients prints and returns the clients that match a query. Its filter must be a whole user or address.
func (env *Env) showClients(ctx context.Context, server admin, query url.Values) (clients.List, error) {
	var l clientsJSON
	if err := server.callPath(ctx, http.MethodGet, "/sessions", query, &l.List); err != nil {
		return l.List, err
	}
	env.warnMissing(l.Missing)
	complete := checkList(&l.List) == nil && l.Matching <= len(l.Clients)
	if name := query.Get("filter"); name != "" && !query.Has("address") { // the server matches substrings
		if l.Matching > len(l.Clients) {
			env.warn(fmt.Sprintf("the list may be incomplete: it covers %d of the %d clients with a similar name", len(l.Clients), l.Matching))
		}
		l.Clients = slices.DeleteFunc(l.Clients, func(c clients.Client) bool { return !hasName(&c, name) })
		l.Matching = len(l.Clients)
	}
	return l.List, env.Show(struct {
		clientsJSON
		pastJSON
	}{l, pastJSON{env.past}}, func() {
		switch {
		case query.Get("filter") == "" && l.Uncounted:
			env.printf("the number of sessions is unknown; %s shows the state of each member\n", env.command(ctx, "status"))
		case query.Get("filter") == "":
			lacking := "a client"
			if len(l.Missing) > 0 {
				lacking = "a known client"
			}
			env.printf("%s, %s, %s without %s\n", text.Plural(l.Sessions, "session"), text.Plural(l.Connections, "connection"),
				text.Plural(l.Gone, "session"), lacking)
		case len(l.Clients) > 0:
		case !complete:
			env.printf("the incomplete list has no such client; %s shows the state of each member\n", env.command(ctx, "status"))
		case query.Has("address"):
			env.printf("no connected client has this address\n")
		default:
			env.printf("no connected client has this user; an unknown user name or a refused certificate has only an address\n")
		}
		_ = env.printTable(l)
		if l.Matching > len(l.Clients) && len(l.Groups) == 0 {
			env.printf("showing the first %d of %d\n", len(l.Clients), l.Matching)
		}
		for i := 0; env.past != nil && i < len(l.Clients); i++ {
			env.printDelays(ctx, &l.Clients[i])
		}
	})
}

// noteOf returns the note for a client that is known to lack TLS, or that does not keep up with its replies.
func noteOf(c *clients.Client) (note string) {
	if c.TLS != nil && !*c.TLS {
		note = "(no TLS)"
	}
	if c.UnreadBytes > 0 {
		note += " (unread replies)"
	}
	if c.Limited {
		note += " (limited)"
	}
	return strings.TrimSpace(note + " " + closedNote(c.Closed))
}

// closedNote returns the note for a row whose rates include closed connections.
func closedNote(connections int) string {
	if connections == 0 {
		return ""
	}
	return fmt.Sprintf("(%d closed)", connections)
}

// printDelays reports a client that waits for a limit, or does not keep up with its replies.
func (env *Env) printDelays(ctx context.Context, c *clients.Client) {
	if c.Limited {
		env.printf("session %v waits for an operator's limit, and its latency omits that wait; see %s\n", c.Session,
			env.command(ctx, "limit list"))
	}
	if c.UnreadBytes > 0 {
		env.printf("session %v has at least %s of unread replies\n", c.Session, text.FormatSize(c.UnreadBytes))
	}
	if c.UnreadMs > 0 {
		env.printf("its client has read none for %s, so the server cannot send more\n", spanMs(c.UnreadMs))
	}
}
