package admin

import (
	"bytes"
	"net/http"
	"strconv"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/internal/access"
	"github.com/troupekeeper/troupe/server/tool/adminport"
)

// statusRoute responds with a status.Report on the whole ensemble, or with the status.Facts of one server: ?member=self for this
// server, ?member=3 for another. A caller without a role gets a status.Overview instead.
func (a *Server) statusRoute(w http.ResponseWriter, r *http.Request) {
	anonymous := access.CallerOf(r.Context()).Role < access.Viewer
	switch member := r.URL.Query().Get("member"); {
	case anonymous && member == "":
		w.Header().Set(adminport.ReducedHeader, "true")
		a.writeJSON(w, http.StatusOK, a.status.Report(r.Context()).Overview())
	case anonymous:
		http.Error(w, "Not authorized: the details of a member require the role "+access.Viewer.String(), http.StatusForbidden)
	case member == "":
		a.writeJSON(w, http.StatusOK, a.status.Redact(r.Context(), a.status.Report(r.Context())))
	case member == "self":
		a.writeJSON(w, http.StatusOK, a.status.Facts(r.Context()))
	default:
		id, err := strconv.ParseUint(member, 10, 8)
		if err != nil {
			http.Error(w, `parameter "member" must be "self" or a server id`, http.StatusBadRequest)
			return
		}
		facts, err := a.status.FactsOf(r.Context(), messages.ServerID(id))
		if err != nil {
			failText(w, http.StatusBadGateway, err)
			return
		}
		a.writeJSON(w, http.StatusOK, facts)
	}
}

// bundleRoute sends a support bundle as a gzipped tar archive. The bundle contains the servers' logs and takes a few seconds to
// produce.
func (a *Server) bundleRoute(w http.ResponseWriter, r *http.Request) {
	if err := a.slots.bundles.acquire(r.Context()); err != nil {
		failText(w, http.StatusServiceUnavailable, err)
		return
	}
	defer a.slots.bundles.release()
	w, finish := pacedResponse(w)
	defer finish()
	answer := http.NewResponseController(w)
	w.Header().Set("Content-Type", "application/gzip")
	w.Header().Set("Content-Disposition", `attachment; filename="troupe-status.tar.gz"`)
	w.Header().Set("Cache-Control", "no-store")
	if err := a.status.Bundle(r.Context(), w, func() { _ = answer.Flush() }); err != nil {
		a.log.Warn().Err(err).Msg("failed to complete a support bundle")
		panic(http.ErrAbortHandler) // lets the client see that the bundle is truncated
	}
}

// metricsText returns the output of /metrics.
func (a *Server) metricsText() []byte {
	r, err := http.NewRequest(http.MethodGet, "/metrics", nil)
	if err != nil {
		return nil
	}
	w := &memoryWriter{header: http.Header{}}
	registry := newMetricsRegistry(a.env)
	metricsHandler(registry, registry).ServeHTTP(w, r)
	return w.Bytes()
}

// memoryWriter is an http.ResponseWriter that buffers the response.
type memoryWriter struct {
	bytes.Buffer
	header http.Header
}

// Header implements http.ResponseWriter.
func (w *memoryWriter) Header() http.Header { return w.header }

// WriteHeader implements http.ResponseWriter.
func (w *memoryWriter) WriteHeader(int) {}
