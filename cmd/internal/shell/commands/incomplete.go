package commands

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"

	"github.com/troupekeeper/troupe/server/feature/clients"
)

// errIncomplete ends who and top after they have printed the part of the result that is known.
var errIncomplete = errors.New("the result is incomplete")

// requireAll returns an error if a member has not contributed to a result.
func requireAll(missing []clients.Missing) error {
	if len(missing) == 0 {
		return nil
	}
	return fmt.Errorf("%w: it lacks data from server %d; see troupe status", errIncomplete, missing[0].Member)
}

// checkList returns an error if a list may lack clients. A member that does not respond has none if all sessions are connected to other
// members, as they are soon after it has stopped.
func checkList(l *clients.List) error {
	switch {
	case l.Uncounted:
		return fmt.Errorf("%w: the member is not in sync with a leader; see troupe status", errIncomplete)
	case l.Gone > 0:
		return requireAll(l.Missing)
	}
	return nil
}

// requireClients returns an error unless the ensemble has a leader, and the members that are missing from a result have no clients.
func (a admin) requireClients(ctx context.Context, missing []clients.Missing) error {
	var l clients.List
	if err := a.callPath(ctx, http.MethodGet, "/sessions", url.Values{"limit": {"1"}}, &l); err != nil {
		return err
	}
	if err := checkList(&l); err != nil {
		return err
	}
	return requireAll(slices.DeleteFunc(slices.Clone(missing), func(m clients.Missing) bool {
		return slices.ContainsFunc(l.Missing, func(down clients.Missing) bool { return down.Member == m.Member })
	}))
}
