package console

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/tool/sleep"
)

const (
	// electionGrace is how long a request waits for a leader. A usual election is over by then, and a user does not notice it.
	electionGrace = time.Second
	// leaderPollInterval is how often a waiting request checks for a leader.
	leaderPollInterval = 20 * time.Millisecond
)

var errNoQuorum = errors.New("this server is not serving clients, because it has no quorum: check the overview, or use another member")

// withoutLeader returns how long this server has been looking for a leader, or 0 if it is not looking.
func (s *Service) withoutLeader() time.Duration {
	now, ok := s.env.Ensemble()
	if !ok || now.State != messages.Looking || now.FollowsZooKeeper() {
		return 0
	}
	return time.Duration(max(s.env.Runtime.Clock.MonoUs()-now.SinceUs, 1)) * time.Microsecond
}

// awaitLeader waits for an election that has just started. It fails if the server has no quorum, where a session would only time out.
func (s *Service) awaitLeader(ctx context.Context) error {
	for waited := time.Duration(0); ; waited += leaderPollInterval {
		switch looking := s.withoutLeader(); {
		case looking == 0:
			return nil
		case max(looking, waited) >= electionGrace:
			return feature.Fail(http.StatusServiceUnavailable, errNoQuorum)
		}
		if err := sleep.For(ctx, leaderPollInterval); err != nil {
			return err
		}
	}
}
