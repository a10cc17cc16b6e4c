package tlsconfig

import (
	"context"
	"errors"
	"net"
)

// Between members, reverse DNS names are cached, so that a failover does not depend on the name service.

// movedError means that all reverse DNS names of an address resolve, but to other addresses.
type movedError struct{ error }

// reverseNames returns the confirmed reverse DNS names of an address.
func (s *Source) reverseNames(ctx context.Context, address string) ([]string, error) {
	if s.reverse == nil {
		return s.lookup(ctx, address)
	}
	r := s.reverse.Wait(ctx, address)
	if len(r.Values) == 0 {
		return nil, r.Err
	}
	return r.Values, nil
}

// lookupForCache discards the cached names of an address only if the name service contradicts them, not if it fails.
func (s *Source) lookupForCache(ctx context.Context, address string) ([]string, error) {
	names, err := s.lookup(ctx, address)
	if errors.As(err, new(movedError)) {
		return []string{}, err
	}
	return names, err
}

// prefetchReverseNames starts lookups for the members that are listed by address and have no known name yet. This server may have to
// verify any of them as the next leader, including those that it has never dialed.
func (s *Source) prefetchReverseNames() {
	if s.reverse == nil || s.o.Known == nil {
		return
	}
	for _, host := range s.o.Known() {
		if ip := net.ParseIP(bareHost(host)); ip != nil && len(s.reverse.Peek(ip.String()).Values) == 0 {
			s.reverse.Refresh(ip.String())
		}
	}
}
