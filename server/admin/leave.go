package admin

import (
	"net/http"
	"strconv"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature/join"
)

// Left is the response to POST /leave. It holds the removed server and the remaining members.
type Left struct {
	Removed   messages.ServerID   `json:"removed"`
	Voters    []messages.ServerID `json:"voters"`
	Observers []messages.ServerID `json:"observers"`
}

// leaveRoute removes a member: ?member=3 or ?member=host. A request without any parameter removes the server that receives it.
func (a *Server) leaveRoute(w http.ResponseWriter, r *http.Request) {
	id, host := a.env.Members.Self(), ""
	text := r.URL.Query().Get("member")
	switch n, err := strconv.ParseInt(text, 10, 64); {
	case text == "" && r.URL.RawQuery == "" && r.ContentLength == 0:
	case err == nil && n >= 0 && n <= messages.MaxServerID:
		id = messages.ServerID(n)
	case err == nil || text == "": // a misspelled parameter must not remove this server
		http.Error(w, `parameter "member" must be the server id or host name of a member`, http.StatusBadRequest)
		return
	default:
		host = text
	}
	if a.env.Board == nil {
		http.Error(w, "this server is standalone: there is no ensemble to leave", http.StatusConflict)
		return
	}
	var m messages.Membership
	var err error
	if host == "" {
		m, err = join.Remove(r.Context(), a.env.Members, id)
	} else {
		id, m, err = join.RemoveHost(r.Context(), a.env.Members, a.env.Board.Status().Members, host)
	}
	a.auditAs("leave")(r, err != nil)
	if err != nil {
		failText(w, http.StatusConflict, err)
		return
	}
	none := []messages.ServerID{}
	a.writeJSON(w, http.StatusOK, Left{Removed: id, Voters: append(none, m.Voters()...), Observers: append(none, m.Observers()...)})
}
