package admin

import "net/http"

// actorsRoute responds with the status.Actors of this server, or of the member in the parameter "member".
func (a *Server) actorsRoute(w http.ResponseWriter, r *http.Request) {
	actors, err := a.status.ActorsOf(r.Context(), r.URL.Query().Get("member"))
	if err != nil {
		failText(w, http.StatusBadRequest, err)
		return
	}
	a.writeJSON(w, http.StatusOK, actors)
}
