package words

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
)

// wchsCommand counts the watches on data; wchcCommand lists them by session, wchpCommand by path. The lists can be long.
var wchsCommand = command{run: runWchs, Info: Info{
	word: "wchs", Names: []string{"watch_summary", "wchs"},
	Help: "The number of data watches, watching connections and watched nodes.",
}}

type wchsResult struct {
	Connections int64 `json:"num_connections"`
	Paths       int64 `json:"num_paths"`
	Total       int64 `json:"num_total_watches"`
}

func runWchs(env *Environment, _ url.Values) (commandResult, error) {
	r, err := env.Watches(false)
	if err != nil {
		return nil, err
	}
	return wchsResult{Connections: r.Connections, Paths: r.Paths, Total: r.Total}, nil
}

func (r wchsResult) text(w *bytes.Buffer) {
	fmt.Fprintf(w, "%d connections watching %d paths\nTotal watches:%d\n", r.Connections, r.Paths, r.Total)
}

var wchcCommand = command{run: runWchc, Info: Info{
	word: "wchc", Names: []string{"watches", "wchc"},
	Help: "The watched paths of each session. Expensive if there are many watches.",
}}

type wchcResult struct {
	Paths map[messages.SessionID][]string `json:"session_id_to_watched_paths"`
}

func runWchc(env *Environment, _ url.Values) (commandResult, error) {
	report, err := env.Watches(true)
	if err != nil {
		return nil, err
	}
	counts := make(map[messages.SessionID]int, report.Connections)
	for _, e := range report.Watches {
		counts[e.Session]++
	}
	r := wchcResult{make(map[messages.SessionID][]string, len(counts))}
	for session, n := range counts {
		r.Paths[session] = make([]string, 0, n)
	}
	for _, e := range report.Watches {
		r.Paths[e.Session] = append(r.Paths[e.Session], e.Path)
	}
	for _, paths := range r.Paths {
		slices.Sort(paths)
	}
	return r, nil
}

func (r wchcResult) text(w *bytes.Buffer) {
	w.Grow(pathsBytes(r.Paths) + 1)
	writePaths(w, r.Paths, "")
	w.WriteByte('\n')
}

var wchpCommand = command{run: runWchp, Info: Info{
	word: "wchp", Names: []string{"watches_by_path", "wchp"},
	Help: "The sessions that watch each path. Expensive if there are many watches.",
}}

type wchpResult struct {
	Sessions watchedPaths `json:"path_to_session_ids"`
}

// watchedPaths is sorted by path.
type watchedPaths []watchedPath

type watchedPath struct {
	path     string
	sessions []messages.SessionID
}

// MarshalJSON implements json.Marshaler.
func (list watchedPaths) MarshalJSON() ([]byte, error) {
	byPath := make(map[string][]messages.SessionID, len(list))
	for _, p := range list {
		byPath[p.path] = p.sessions
	}
	return json.Marshal(byPath)
}

func runWchp(env *Environment, _ url.Values) (commandResult, error) {
	report, err := env.Watches(true)
	if err != nil {
		return nil, err
	}
	list := make(watchedPaths, 0, report.Paths)
	sessions := make([]messages.SessionID, len(report.Watches))
	start := 0
	for i, e := range report.Watches {
		sessions[i] = e.Session
		if end := i + 1; end == len(sessions) || report.Watches[end].Path != e.Path {
			slices.Sort(sessions[start:end])
			list = append(list, watchedPath{e.Path, sessions[start:end]})
			start = end
		}
	}
	slices.SortFunc(list, func(a, b watchedPath) int { return strings.Compare(a.path, b.path) })
	return wchpResult{list}, nil
}

func (r wchpResult) text(w *bytes.Buffer) {
	size := 1
	for _, p := range r.Sessions {
		size += len(p.path) + 1 + len(p.sessions)*sessionLineBytes
	}
	w.Grow(size)
	for _, p := range r.Sessions {
		writeLine(w, text.Printable(p.path), "")
		for _, id := range p.sessions {
			writeLine(w, "\t", id.String())
		}
	}
	w.WriteByte('\n')
}
