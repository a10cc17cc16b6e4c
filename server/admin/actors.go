package admin

import (
	"errors"
	"net/http"
	"time"

	"github.com/troupekeeper/troupe/messages/notation"
	"github.com/troupekeeper/troupe/server/feature/status"
)

// actorsRoute responds with the status.Actors of this server, or of the member in the parameter "member".
func (a *Server) actorsRoute(w http.ResponseWriter, r *http.Request) {
	actors, err := a.requestedActors(r)
	if err != nil {
		failText(w, http.StatusBadRequest, err)
		return
	}
	a.writeJSON(w, http.StatusOK, actors)
}

func (a *Server) requestedActors(r *http.Request) (*status.Actors, error) {
	query := r.URL.Query()
	if !query.Has("last_ms") {
		return a.status.ActorsOf(r.Context(), query.Get("member"))
	}
	ms, err := notation.Millis(query.Get("last_ms"))
	if err != nil || ms < 0 || ms >= 1<<40 || query.Has("member") {
		return nil, errors.New(`parameter "last_ms" must be a number of milliseconds, and cannot be combined with "member"`)
	}
	return a.status.RecentActors(r.Context(), time.Duration(ms)*time.Millisecond)
}
