package status

import (
	"net/http"
	"strconv"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/notation"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/internal/access"
	"github.com/troupekeeper/troupe/server/tool/adminport"
)

var (
	// GetReport returns the report on the whole ensemble. A caller without a role gets only the fields of an Overview.
	GetReport = adminport.Endpoint[adminport.None, *Report]{Pattern: "GET /status"}
	// getStatus is GetReport with a parameter that requests the Facts of one member instead.
	getStatus = adminport.Endpoint[statusRequest, any]{Pattern: GetReport.Pattern}
	// GetActors returns the actors of a member.
	GetActors = adminport.Endpoint[ActorsRequest, *Actors]{Pattern: "GET /actors"}
	// getBundle sends a support bundle as a gzipped tar archive. It contains the servers' logs and takes a few seconds to produce.
	getBundle = adminport.Endpoint[adminport.None, adminport.None]{Pattern: "GET /status/bundle"}
)

type statusRequest struct {
	Member string `param:"member"` // a server id or "self"
}

func (c *Collector) statusRoute(call *feature.Call, q statusRequest) (any, error) {
	ctx := call.Context()
	switch anonymous := call.Caller.Role < access.Viewer; {
	case anonymous && q.Member == "":
		call.Writer.Header().Set(adminport.ReducedHeader, "true")
		return c.Report(ctx).Overview(), nil
	case anonymous:
		return nil, feature.Failf(http.StatusForbidden, "Not authorized: the details of a member require the role %v", access.Viewer)
	case q.Member == "":
		return c.Redact(ctx, c.Report(ctx)), nil
	case q.Member == "self":
		return c.Facts(ctx), nil
	}
	id, err := strconv.ParseUint(q.Member, 10, 8)
	if err != nil {
		return nil, feature.Failf(http.StatusBadRequest, `parameter "member" must be "self" or a server id`)
	}
	facts, err := c.FactsOf(ctx, messages.ServerID(id))
	return facts, feature.Fail(http.StatusBadGateway, err)
}

// ActorsRequest is the request of GetActors.
type ActorsRequest struct {
	Member string  `param:"member"`  // a server id or "self"
	LastMs *string `param:"last_ms"` // see RecentActors
}

func (c *Collector) actorsRoute(call *feature.Call, q ActorsRequest) (*Actors, error) {
	if q.LastMs == nil {
		actors, err := c.ActorsOf(call.Context(), q.Member)
		return actors, feature.Fail(http.StatusBadRequest, err)
	}
	ms, err := notation.Millis(*q.LastMs)
	if err != nil || ms < 0 || ms >= 1<<40 || call.URL.Query().Has("member") {
		return nil, feature.Failf(http.StatusBadRequest,
			`parameter "last_ms" must be a number of milliseconds, and cannot be combined with "member"`)
	}
	return c.RecentActors(call.Context(), time.Duration(ms)*time.Millisecond)
}

func (c *Collector) bundleRoute(call *feature.Call, _ adminport.None) error {
	if err := call.Acquire(c.bundles, feature.MaxTransferLag); err != nil {
		return err
	}
	w := call.Writer
	feature.SetContentType(w, "application/gzip")
	w.Header().Set("Content-Disposition", `attachment; filename="troupe-status.tar.gz"`)
	if err := c.Bundle(call.Context(), w, func() { _ = http.NewResponseController(w).Flush() }); err != nil {
		c.env.Runtime.Log.Warn().Str("component", "status").Err(err).Msg("failed to complete a support bundle")
		panic(http.ErrAbortHandler) // lets the client see that the bundle is truncated
	}
	return nil
}
