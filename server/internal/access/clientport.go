package access

import (
	"context"
	"net/http"

	"github.com/troupekeeper/troupe/messages"
)

type clientPortKey struct{}

// WithClientPort marks a request's context as having arrived at the client port. The ids are the identities that the connection has
// proven. The client port always counts as closed: a caller has only the role that it is assigned. The exception is the owner, who
// has the same rights as on the admin port.
func WithClientPort(ctx context.Context, ids []messages.Identity) context.Context {
	return context.WithValue(ctx, clientPortKey{}, ids)
}

// AtClientPort reports whether a request arrived at the client port.
func AtClientPort(r *http.Request) bool {
	_, ok := r.Context().Value(clientPortKey{}).([]messages.Identity)
	return ok
}
