package history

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
	"text/tabwriter"
	"time"
	"unicode/utf8"

	"github.com/aymanbagabas/go-udiff"
	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/persistence/history"
	"github.com/troupekeeper/troupe/server/feature/restore"
	"github.com/troupekeeper/troupe/server/tool/adminport"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
	"github.com/troupekeeper/troupe/server/tool/screen"
)

const historyLong = `Lists the changes to a node, newest first, with the value, zxid, time, user and client address of each. It also
works for deleted nodes. --all includes changes to the node's descendants.

A member reads the history from its snapshots, transaction log and backup.dir, so the history starts at the oldest remaining files.
The last line of the output shows that starting point. Members remember the users and addresses of recent sessions until they
restart; for other changes, the session id is shown. For a lasting record, set audit.enable=true and stage.audit.file=FILE on every member.

The command shows data regardless of ACLs and therefore requires the admin role; see "troupe help security".`

const historyExample = `  troupe history /app/config
  troupe history /app --all --since 2h
  troupe history /app/config --diff 0x100000005 0x100000009
  troupe history /app/config --value 0x100000005 > config.old`

const searching = "searching the transaction logs for %d s"

// New returns the history command.
func New() *cobra.Command {
	var query struct {
		all, diff    bool
		limit        int
		since, value string
	}
	cmd := &cobra.Command{
		Use:     "history PATH [--diff ZXID ZXID]",
		Short:   "List a node's past values and who changed them",
		Long:    historyLong,
		Example: historyExample,
		Args:    cobra.RangeArgs(1, 3),
	}
	f := operate.Add(cmd, false)
	set := cmd.Flags()
	set.BoolVar(&query.all, "all", false, "also list changes to descendants of the path")
	set.IntVar(&query.limit, "limit", 20, fmt.Sprintf("maximum number of changes to list, up to %d", history.MostChanges))
	set.StringVar(&query.since, "since", "", "list only changes since this time: 2h, 03:12, 2026-01-31 03:12, or a zxid such as 0x100000005")
	set.BoolVar(&query.diff, "diff", false, "show the difference between the values at two zxids")
	set.StringVar(&query.value, "value", "", "print the value at this zxid; in a file or a pipe it is unchanged")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := checkPath(args[0]); err != nil {
			return err
		}
		if query.diff != (len(args) == 3) || len(args) == 2 || query.diff && query.value != "" {
			return cmdline.Usagef("history: --diff takes two zxids: troupe history PATH --diff 0x100000005 0x100000009")
		}
		if query.limit < 1 || query.limit > history.MostChanges {
			return cmdline.Usagef("invalid --limit %d: must be between 1 and %d", query.limit, history.MostChanges)
		}
		shell := operate.ShellOf(cmd.Context())
		path := shell.ServerPath(args[0])
		q := restore.HistoryRequest{Path: path, Limit: &query.limit, All: query.all}
		if err := since(&q, query.since, time.Now()); err != nil {
			return err
		}
		ctx, cancel := operate.Context(cmd)
		defer cancel()
		port, err := f.Port(ctx, cmd)
		if err != nil {
			return err
		}
		valueAt := func(zxid string) ([]byte, error) {
			return operate.Await(ctx, cmd.ErrOrStderr(), searching, func() ([]byte, error) { return value(ctx, port, path, zxid) })
		}
		switch {
		case query.diff:
			return difference(cmd.OutOrStdout(), valueAt, path, args[1], args[2])
		case query.value != "":
			data, err := valueAt(query.value)
			if err == nil {
				_, err = cmd.OutOrStdout().Write(data)
			}
			return err
		}
		get := func() (*history.Changes, error) { return port.Call(ctx, restore.GetHistory, q) }
		found, err := operate.Await(ctx, cmd.ErrOrStderr(), searching+"; --since shortens the search", get)
		if err != nil {
			return err
		}
		found.Path = shell.ClientPath(found.Path)
		for i := range found.Changes {
			found.Changes[i].Path = shell.ClientPath(found.Changes[i].Path)
		}
		return f.Print(cmd, found, func(w io.Writer) { list(w, found, query.all) })
	}
	return cmd
}

func checkPath(path string) error {
	if !messages.ValidPath(path) {
		return cmdline.Usagef("invalid path %q: it must start with / and must not end with /", path)
	}
	return nil
}

// since parses the value of --since and adds it to a request.
func since(q *restore.HistoryRequest, text string, now time.Time) (err error) {
	if text != "" {
		q.SinceTime, q.Since, err = operate.Moment("--since", text, now)
	}
	return err
}

// value fetches the data that a node had at a zxid.
func value(ctx context.Context, port *adminport.Port, path, zxid string) ([]byte, error) {
	resp, err := port.Do(ctx, http.MethodGet, "/history/value", url.Values{"path": {path}, "zxid": {zxid}}, nil)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	return io.ReadAll(resp.Body)
}

// difference prints a line-by-line diff of a node's values at two zxids.
func difference(w io.Writer, valueAt func(zxid string) ([]byte, error), path, from, to string) error {
	var values [2]string
	for i, zxid := range []string{from, to} {
		data, err := valueAt(zxid)
		if err != nil {
			return err
		}
		values[i] = string(data)
	}
	switch {
	case values[0] == values[1]:
		fmt.Fprintln(w, "the values are the same")
	case !utf8.ValidString(values[0]) || !utf8.ValidString(values[1]):
		fmt.Fprintf(w, "the values differ and are binary: %d and %d bytes; use --value ZXID to fetch each one\n", len(values[0]), len(values[1]))
	default:
		fmt.Fprint(w, udiff.Unified(text.Printable(path+" "+from), text.Printable(path+" "+to), values[0], values[1]))
	}
	return nil
}

func formatTime(ms int64) string {
	if ms == 0 {
		return "-"
	}
	return time.UnixMilli(ms).Format("2006-01-02 15:04:05")
}

// list prints a history.
func list(w io.Writer, h *history.Changes, paths bool) {
	if screen.Width(w) == 0 {
		h = authorsInNotes(*h)
	}
	if len(h.Changes) == 0 {
		fmt.Fprintf(w, "No changes to %s", text.Printable(h.Path))
		if h.More {
			fmt.Fprint(w, " in that period")
		}
	} else {
		t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
		head := "zxid\ttime\tchange\tversion\tbytes\tby\tvalue\n"
		if paths {
			head = "zxid\ttime\tchange\tpath\tversion\tbytes\tby\tvalue\n"
		}
		fmt.Fprint(t, head)
		for i := range h.Changes {
			line(t, &h.Changes[i], paths)
		}
		_ = t.Flush()
		switch {
		case h.Uncertain:
			fmt.Fprint(w, "Older changes may exist: use --limit and --since to see more")
		case h.More:
			fmt.Fprint(w, "Older changes exist: use --limit and --since to see more")
		default:
			fmt.Fprint(w, "No older changes")
		}
	}
	fmt.Fprintf(w, "; this member's logs start at %s", h.Reach)
	if h.ReachMs != 0 {
		fmt.Fprintf(w, " (%s)", formatTime(h.ReachMs))
	}
	fmt.Fprintln(w, ".")
	for _, note := range h.Notes {
		fmt.Fprintln(w, "note:", text.Printable(note))
	}
}

// authorsInNotes moves the remembered authors from the changes to the notes. Without an audit log, scripts rely on the column "by" having
// only the session.
func authorsInNotes(h history.Changes) *history.Changes {
	h.Changes, h.Notes = slices.Clone(h.Changes), slices.Clone(h.Notes)
	for i := range h.Changes {
		c := &h.Changes[i]
		if !c.Remembered {
			continue
		}
		c.Remembered = false
		if note := "users and addresses: " + c.SessionID + " is " + author(c); !slices.Contains(h.Notes, note) {
			h.Notes = append(h.Notes, note)
		}
		c.User = ""
	}
	return &h
}

// sweeps explains why the server has deleted a node. It replaces the missing value, so that no field shifts for a script.
var sweeps = map[string]string{
	"ttl": "(its TTL expired)", "container": "(the container was empty)", "unknown": "(an expired TTL node or an empty container)",
}

func line(w io.Writer, c *history.Change, paths bool) {
	change, version, size := c.Change, strconv.Itoa(int(c.Version)), strconv.Itoa(c.Bytes)
	switch {
	case c.PutBack:
		change += " (restored)"
	case c.SessionEnded:
		change += " (session ended)"
	case c.FromSnapshot:
		change += " (from a snapshot)"
	}
	if c.Change == history.Deleted {
		version = "-"
	}
	if c.Change == history.Deleted || c.Change == history.ChangedACL {
		size = "-"
	}
	fmt.Fprintf(w, "%s\t%s\t%s\t", c.ZxidText, formatTime(c.TimeMs), change)
	if paths {
		fmt.Fprintf(w, "%s\t", text.Printable(c.Path))
	}
	fmt.Fprintf(w, "%s\t%s\t%s\t%s\n", version, size, author(c), cmp.Or(sweeps[c.Swept], preview(c)))
}

// author returns the user or session that made a change.
func author(c *history.Change) string {
	switch {
	case c.Remembered: // troupe cli who takes the session
		return author(&history.Change{User: c.User, Address: c.Address}) + " session " + c.SessionID
	case c.User != "" && !strings.Contains(c.User, c.Address):
		return text.Printable(c.User + " " + c.Address)
	case c.User != "":
		return text.Printable(c.User)
	case c.SessionID != "":
		return "session " + c.SessionID
	}
	return "-"
}

// maxPreviewChars is the maximum number of characters of a value shown in the listing.
const maxPreviewChars = 60

func preview(c *history.Change) string {
	if c.Text == "" {
		if c.Bytes > 0 {
			return "(binary)"
		}
		return ""
	}
	s := []rune(c.Text)
	if c.Cut || len(s) > maxPreviewChars {
		return text.Printable(string(s[:min(len(s), maxPreviewChars)])) + "…"
	}
	return text.Printable(c.Text)
}
