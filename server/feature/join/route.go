package join

import (
	"cmp"
	"net/http"
	"strconv"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/internal/access"
	"github.com/troupekeeper/troupe/server/tool/adminport"
)

// RemoveMember removes a member from its ensemble.
var RemoveMember = adminport.Endpoint[RemoveRequest, Left]{Pattern: "POST /leave"}

// RemoveRequest is the request of RemoveMember. A request without any parameter and without a body removes the server that receives it.
type RemoveRequest struct {
	Member *string `param:"member"` // a server id or a host name; a pointer, so that an empty one is sent and rejected
}

// Left is the response of RemoveMember. It holds the removed server and the remaining members.
type Left struct {
	Removed   messages.ServerID   `json:"removed"`
	Voters    []messages.ServerID `json:"voters"`
	Observers []messages.ServerID `json:"observers"`
}

// StartRoute adds the route of RemoveMember. It is separate from Start, which follows the opening of the admin port.
func StartRoute(env *feature.Env) feature.Parts {
	remove := func(c *feature.Call, q RemoveRequest) (Left, error) { return removeRoute(env, c, q) }
	return feature.Parts{Routes: []feature.Route{env.Handle(RemoveMember, feature.Rule{Need: access.Operator}, remove)}}
}

func removeRoute(env *feature.Env, c *feature.Call, q RemoveRequest) (Left, error) {
	id := env.Members.Self()
	host := ""
	text := *cmp.Or(q.Member, new(""))
	switch n, err := strconv.ParseInt(text, 10, 64); {
	case c.URL.RawQuery == "" && c.ContentLength == 0:
	case err == nil && n >= 0 && n <= messages.MaxServerID:
		id = messages.ServerID(n)
	case err == nil || text == "": // a misspelled parameter must not remove this server
		return Left{}, feature.Failf(http.StatusBadRequest, `parameter "member" must be the server id or host name of a member`)
	default:
		host = text
	}
	if env.Board == nil {
		return Left{}, feature.Failf(http.StatusConflict, "this server is standalone: there is no ensemble to leave")
	}
	var m messages.Membership
	var err error
	if host == "" {
		m, err = Remove(c.Context(), env.Members, id)
	} else {
		id, m, err = RemoveHost(c.Context(), env.Members, env.Board.Status().Members, host)
	}
	c.Audit("leave", err != nil)
	none := []messages.ServerID{}
	left := Left{Removed: id, Voters: append(none, m.Voters()...), Observers: append(none, m.Observers()...)}
	return left, feature.Fail(http.StatusConflict, err)
}
