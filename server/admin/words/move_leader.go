package words

import (
	"context"
	"fmt"
	"net/url"
	"strconv"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/errcode"
)

// moveLeaderCommand lets another server lead before work on this one: the ensemble goes on after a moment,
// instead of finding out by silence that its leader is gone.
var moveLeaderCommand = command{run: runMoveLeader, Info: Info{
	Names: []string{"move_leader"}, Post: true,
	Help: "Transfers leadership to another server. POST to the leader with ?to=<id>.",
}}

// moveLeaderArgument is the id of the server that is to lead.
const moveLeaderArgument = "to"

// moveLeaderPatience is how long the leader may take for the transfer: the other server must be up to date first. With slow
// disks, that and the election may each take syncLimit, which is 10 s by default.
const moveLeaderPatience = 25 * time.Second

type moveLeaderResult struct {
	From messages.ServerID `json:"from"`
	To   messages.ServerID `json:"to"` // equal to From when it led already
}

func runMoveLeader(env *Environment, a url.Values) (commandResult, error) {
	s, ok := env.member()
	if !ok {
		return nil, errAlone
	}
	id, err := strconv.ParseUint(a.Get(moveLeaderArgument), 10, 8)
	if err != nil {
		return nil, fmt.Errorf("invalid server id to=%q: must be one of the voters %v",
			a.Get(moveLeaderArgument), s.Members.Voters())
	}
	to := messages.ServerID(id)
	m, found := s.Members.Member(to)
	switch {
	case !found || m.Role != messages.Participant:
		return nil, fmt.Errorf("server %d cannot become leader: it is not one of the voters %v", to, s.Members.Voters())
	case s.State != messages.Leading:
		return nil, errcode.NotLeader.Mark(fmt.Errorf("this server is not the leader; send the request to the leader, server %d", s.Leader))
	case to == s.ID:
		env.HoldLeader(context.Background(), to)
		return moveLeaderResult{From: s.ID, To: to}, nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), moveLeaderPatience)
	defer cancel()
	if err := env.MoveLeader(ctx, to); err != nil {
		return nil, fmt.Errorf("failed to transfer leadership to server %d: %w", to, err)
	}
	env.HoldLeader(ctx, to)
	return moveLeaderResult{From: s.ID, To: to}, nil
}
