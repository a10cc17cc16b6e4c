package admin

import (
	"fmt"
	"html"
	"net/http"
	"slices"
	"strings"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/server/admin/words"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/internal/access"
)

// httpCommands is the front end of the commands over HTTP.
type httpCommands struct {
	env  *words.Environment
	base string // path of the list, without a slash at its end
	log  zerolog.Logger

	watchLists          feature.Slots
	snapshots, restores rateLimiter
}

func newHTTPCommands(env *words.Environment) *httpCommands {
	base := "/" + strings.Trim(env.Config.Admin.CommandURL, "/")
	return &httpCommands{env: env, base: base, log: env.Log("admin"), watchLists: feature.NewSlots("lists of all watches", 1)}
}

// command runs one command. As in ZooKeeper, an error is told in the answer's field "error".
func (h *httpCommands) command(w http.ResponseWriter, r *http.Request) {
	name := r.PathValue("name")
	about, _ := words.Find(name)
	c := h.env.NewCall(w, r)
	defer c.Finish()
	by := words.Operator{Address: c.Caller.Address, IDs: c.Caller.IDs, Role: c.Caller.Role}
	methods := []string{http.MethodGet, http.MethodHead}
	if about.Post {
		methods = []string{http.MethodPost}
	}
	if !feature.AllowMethods(w, r, methods...) {
		return
	}
	if (about.Post || about.Changes) && !sameOrigin(w, r) {
		return
	}
	if about.Streams {
		h.transfer(c, about)
		return
	}
	if slices.Contains(about.Names, "wchc") || slices.Contains(about.Names, "wchp") { // these take more memory than the watches themselves
		if err := c.Acquire(h.watchLists, feature.MaxQueryLag); err != nil {
			h.reject(w, r, &access.Rejection{Status: http.StatusServiceUnavailable, Text: err.Error()})
			return
		}
	}
	body, err := words.AnswerJSON(h.env, by, name, r.URL.Query())
	h.write(c.Writer, name, body, err, func() { w.WriteHeader(about.Status(h.env.Config)) })
}

// reject sends a rejection in the format of a command's response.
func (h *httpCommands) reject(w http.ResponseWriter, r *http.Request, rejection *access.Rejection) {
	name := r.PathValue("name")
	body, err := words.RejectionJSON(name, rejection.Text)
	h.write(w, name, body, err, func() { rejection.Header(w) })
}

// write sends an answer; status writes its own headers and the status.
func (h *httpCommands) write(w http.ResponseWriter, name string, body []byte, err error, status func()) {
	if err != nil {
		h.log.Error().Err(err).Str("command", name).Msg("failed to encode a command response as JSON")
		http.Error(w, "failed to encode the response; see the server log", http.StatusInternalServerError)
		return
	}
	feature.SetContentType(w, "application/json")
	status()
	_, _ = w.Write(body)
}

// health answers probes of load balancers and container platforms: 200 while clients are served, 503 otherwise.
func (h *httpCommands) health(w http.ResponseWriter, r *http.Request) {
	if !feature.AllowMethods(w, r, http.MethodGet, http.MethodHead) {
		return
	}
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	if h.env.View() == nil {
		w.WriteHeader(http.StatusServiceUnavailable)
		_, _ = w.Write([]byte("not serving\n"))
		return
	}
	_, _ = w.Write([]byte("ok\n"))
}

// list shows the commands as links with a sentence each.
func (h *httpCommands) list(w http.ResponseWriter, r *http.Request) {
	if !feature.AllowMethods(w, r, http.MethodGet, http.MethodHead) {
		return
	}
	commands := words.List()
	slices.SortFunc(commands, func(a, b words.Info) int { return strings.Compare(a.Names[0], b.Names[0]) })
	escape := html.EscapeString
	var rows strings.Builder
	for _, c := range commands {
		fmt.Fprintf(&rows, commandRow, escape(h.base+"/"+c.Names[0]), escape(c.Names[0]), escape(strings.Join(c.Names[1:], ", ")), escape(c.Help))
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	if _, err := fmt.Fprintf(w, commandList, escape(h.env.Build.Text), rows.String()); err != nil {
		h.log.Debug().Err(err).Msg("failed to send the command list")
	}
}

// The list does not use html/template, which calls methods by name. The linker would then keep every exported method in each program that
// embeds a server.
const (
	commandRow  = `<tr><td><a href="%s">%s</a></td><td>%s</td><td>%s</td></tr>` + "\n"
	commandList = `<!DOCTYPE html>
<html lang="en">
<head><meta charset="utf-8"><title>Troupe commands</title></head>
<body>
<h1>Commands</h1>
<p>%s</p>
<table>
%s</table>
</body>
</html>
`
)

// SlowWrites runs the command slow_writes for a caller that another member may have authorized.
func (a *Server) SlowWrites(by access.Caller) ([]byte, error) {
	return words.AnswerJSON(a.env, words.Operator{Address: by.Address, IDs: by.IDs, Role: by.Role}, "slow_writes", nil)
}
