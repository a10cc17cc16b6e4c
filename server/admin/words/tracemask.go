package words

import (
	"bytes"
	"fmt"
	"net/url"
	"strconv"
)

// traceMaskDefault is ZooKeeper's: requests, sessions, warnings. The mask is kept for tools that set it and has no
// effect here; log.level decides what is logged.
const traceMaskDefault = 306

// traceMaskArgument is the name of stmk's argument over HTTP. The four-letter word has it as 8 bytes behind the word.
const traceMaskArgument = "traceMask"

// gtmkCommand reads the trace mask. See traceMaskDefault for its purpose.
var gtmkCommand = command{run: runGtmk, Info: Info{
	word: "gtmk", Names: []string{"get_trace_mask", "gtmk"}, idle: true, idleWord: true,
	Help: "Returns the trace mask. The mask has no effect; log.level controls logging.",
}}

// stmkCommand sets the trace mask.
var stmkCommand = command{run: runStmk, Info: Info{
	word: "stmk", Changes: true, Names: []string{"set_trace_mask", "stmk"}, idle: true, idleWord: true,
	Help: "Sets the trace mask to the traceMask argument. The mask has no effect; log.level controls logging.",
}}

type maskResult struct {
	Mask int64 `json:"tracemask"`
}

func runGtmk(env *Environment, _ url.Values) (commandResult, error) {
	return maskResult{env.traceMask.Load() ^ traceMaskDefault}, nil
}

func runStmk(env *Environment, a url.Values) (commandResult, error) {
	text := a.Get(traceMaskArgument)
	if text == "" {
		return nil, fmt.Errorf("missing argument %s", traceMaskArgument)
	}
	mask, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return nil, fmt.Errorf("%s=%q is not a 64-bit integer", traceMaskArgument, text)
	}
	env.traceMask.Store(mask ^ traceMaskDefault)
	return maskResult{mask}, nil
}

func (r maskResult) text(w *bytes.Buffer) { fmt.Fprint(w, r.Mask) }
