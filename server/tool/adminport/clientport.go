package adminport

import "context"

const (
	// Scheme is the URL scheme of requests that are sent to a client port.
	Scheme = "troupe"
	// ReducedHeader marks a successful response that omits details because the caller has no role.
	ReducedHeader = "X-Troupe-Reduced"
)

type anonymousKey struct{}

// Anonymously returns a context whose requests to admin ports never carry the user's credentials.
func Anonymously(ctx context.Context) context.Context {
	return context.WithValue(ctx, anonymousKey{}, true)
}

// IsAnonymous reports whether ctx was derived from the result of Anonymously.
func IsAnonymous(ctx context.Context) bool { return ctx.Value(anonymousKey{}) != nil }
