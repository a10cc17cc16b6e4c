package server

import (
	"fmt"
	"io"
	"net/http"
	"runtime/pprof"
	"runtime/trace"
	"strconv"
	"time"

	"github.com/troupekeeper/troupe/messages/notation"
)

// profiles returns the handler that Main serves for --pprof. It does not use net/http/pprof, because importing that package would add the
// profiles to the default HTTP handler of every application that embeds a server.
func profiles() http.Handler {
	mux := http.NewServeMux()
	mux.Handle("/debug/pprof/profile", recording(pprof.StartCPUProfile, pprof.StopCPUProfile, 30))
	mux.Handle("/debug/pprof/trace", recording(trace.Start, trace.Stop, 1))
	mux.HandleFunc("/debug/pprof/{$}", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintln(w, "profile\ntrace")
		for _, p := range pprof.Profiles() {
			fmt.Fprintln(w, p.Name())
		}
	})
	mux.HandleFunc("/debug/pprof/{name}", func(w http.ResponseWriter, r *http.Request) {
		p := pprof.Lookup(r.PathValue("name"))
		if p == nil {
			http.NotFound(w, r)
			return
		}
		debug, _ := strconv.Atoi(r.FormValue("debug")) // the default, 0, selects the binary format
		_ = p.WriteTo(w, debug)                        // fails only if the client has disconnected
	})
	return mux
}

// recording returns a handler that records into the response for the number of seconds in the request.
func recording(start func(io.Writer) error, stop func(), defaultSeconds int) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		length, err := notation.DurationIn(r.FormValue("seconds"), time.Second)
		if err != nil || length <= 0 {
			length = time.Duration(defaultSeconds) * time.Second
		}
		if err := start(w); err != nil {
			http.Error(w, err.Error(), http.StatusConflict)
			return
		}
		defer stop()
		select {
		case <-time.After(length):
		case <-r.Context().Done():
		}
	}
}
