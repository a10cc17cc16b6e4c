package clients

import (
	"context"
	"encoding/binary"
	"errors"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/members"
)

// TestSessionReportsMissingWatches checks that a member that lists a client but not its watches is reported as missing. Otherwise the
// client would appear to watch nothing.
func TestSessionReportsMissingWatches(t *testing.T) {
	const session = 7
	calls := members.New(members.Options{})
	defer calls.Close()
	members.HandleJSON(calls, callList, func(context.Context, *Query) (*memberList, error) {
		return &memberList{
			Clients: []Client{{Session: session, State: Connected}}, Sessions: binary.BigEndian.AppendUint64(nil, session),
		}, nil
	})
	members.HandleJSON(calls, callWatched, func(context.Context, watchedRequest) ([]WatchedPath, error) {
		return nil, errors.New("overloaded")
	})
	s := &Service{env: &feature.Env{Members: calls, View: func() *actors.View { return nil }}}
	got, err := s.Session(t.Context(), session, 0, 0)
	if err != nil || len(got.Missing) != 1 || !strings.Contains(got.Missing[0].Problem, "overloaded") {
		t.Errorf("got %+v, %v; want one missing member", got, err)
	}
}
