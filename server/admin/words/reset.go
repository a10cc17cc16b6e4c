package words

import (
	"bytes"
	"net/url"
)

// crstCommand resets the counters of all connections.
var crstCommand = command{run: runCrst, Info: Info{
	word: "crst", Changes: true, Names: []string{"connection_stat_reset", "crst"},
	Help: "Resets the counters and latencies of all connections.",
}}

type crstResult struct{}

func runCrst(env *Environment, _ url.Values) (commandResult, error) {
	for _, e := range env.Runtime.Conns.All() {
		e.Stats.Reset()
	}
	return crstResult{}, nil
}

func (crstResult) text(w *bytes.Buffer) { w.WriteString("Connection stats reset.\n") }

// srstCommand resets the server's counters.
var srstCommand = command{run: runSrst, Info: Info{
	word: "srst", Changes: true, Names: []string{"stat_reset", "srst"},
	Help: "Resets the server's counters and latencies.",
}}

type srstResult struct{}

func runSrst(env *Environment, _ url.Values) (commandResult, error) {
	env.Runtime.Metrics.ResetServer()
	return srstResult{}, nil
}

func (srstResult) text(w *bytes.Buffer) { w.WriteString("Server stats reset.\n") }
