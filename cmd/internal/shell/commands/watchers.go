package commands

import (
	"context"
	"net/http"
	"net/url"

	"github.com/troupekeeper/troupe/actors/security/dns"
)

// watchesOf returns the number of watches, from all clients, that cover a node. This requires an admin server. It returns nil if no
// admin server was specified or if the response is incomplete.
func (env *Env) watchesOf(ctx context.Context, place string) *int {
	name, path := SplitPlace(place)
	if env.Admin == "" || name != "" {
		return nil
	}
	ctx, cancel := dns.WithTimeout(ctx, adminProbeTimeout)
	defer cancel()
	server, err := env.findAdmin(ctx, false)
	if err != nil {
		return nil
	}
	var answer struct {
		Total   *int  `json:"total"`
		Missing []any `json:"missing"` // members that did not respond
	}
	path = env.Client.ServerPath(path)
	err = server.callPath(ctx, http.MethodGet, "/watchers", url.Values{"path": {path}}, &answer)
	if err != nil || len(answer.Missing) > 0 {
		return nil
	}
	return answer.Total
}
