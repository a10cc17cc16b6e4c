package words

import (
	"bytes"
	"net/url"
)

// ruokCommand tells that the process runs. It says nothing about whether clients are served; srvr and /healthz do.
var ruokCommand = command{run: runRuok, Info: Info{
	word: "ruok", Names: []string{"ruok"}, idleWord: true, Probe: true,
	Help: "Confirms that the process is running and responsive.",
}}

type ruokResult struct{}

func runRuok(*Environment, url.Values) (commandResult, error) { return ruokResult{}, nil }

func (ruokResult) text(w *bytes.Buffer) { w.WriteString("imok") }

// isroCommand tells whether the server only serves reads. Clients ask it to find a server that takes writes.
var isroCommand = command{run: runIsro, Info: Info{
	word: "isro", Names: []string{"is_read_only", "isro"}, idleWord: true,
	Help: "Reports whether the server is in read-only mode.",
}}

type isroResult struct {
	ReadOnly bool `json:"read_only"`
	serving  bool
}

func runIsro(env *Environment, _ url.Values) (commandResult, error) {
	return isroResult{ReadOnly: env.readOnly(), serving: env.View() != nil}, nil
}

func (r isroResult) text(w *bytes.Buffer) {
	switch {
	case !r.serving:
		w.WriteString("null")
	case r.ReadOnly:
		w.WriteString("ro")
	default:
		w.WriteString("rw")
	}
}
