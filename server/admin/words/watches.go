package words

import (
	"bytes"
	"fmt"
	"maps"
	"net/url"
	"slices"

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
	r := wchcResult{map[messages.SessionID][]string{}}
	for _, e := range report.Watches {
		r.Paths[e.Session] = append(r.Paths[e.Session], e.Path)
	}
	return r, nil
}

func (r wchcResult) text(w *bytes.Buffer) {
	for _, id := range slices.Sorted(maps.Keys(r.Paths)) {
		fmt.Fprintf(w, "%v\n", id)
		for _, path := range r.Paths[id] {
			fmt.Fprintf(w, "\t%s\n", text.Printable(path))
		}
	}
	w.WriteByte('\n')
}

var wchpCommand = command{run: runWchp, Info: Info{
	word: "wchp", Names: []string{"watches_by_path", "wchp"},
	Help: "The sessions that watch each path. Expensive if there are many watches.",
}}

type wchpResult struct {
	Sessions map[string][]messages.SessionID `json:"path_to_session_ids"`
}

func runWchp(env *Environment, _ url.Values) (commandResult, error) {
	report, err := env.Watches(true)
	if err != nil {
		return nil, err
	}
	r := wchpResult{map[string][]messages.SessionID{}}
	for _, e := range report.Watches {
		r.Sessions[e.Path] = append(r.Sessions[e.Path], e.Session)
	}
	return r, nil
}

func (r wchpResult) text(w *bytes.Buffer) {
	for _, path := range slices.Sorted(maps.Keys(r.Sessions)) {
		fmt.Fprintf(w, "%s\n", text.Printable(path))
		for _, id := range r.Sessions[path] {
			fmt.Fprintf(w, "\t%v\n", id)
		}
	}
	w.WriteByte('\n')
}
