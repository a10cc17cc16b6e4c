package recovery

import (
	"context"
	"encoding/json"
	"fmt"
	"io"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/members"
)

// A member that doubts its files votes again as soon as they return. Before it has heard of a recovery, it could thus help the old
// membership to elect a second leader. The server that executes an order therefore first has each such member give up its vote on disk.
// The members that can still vote are no quorum, or there would be no order. If the recovery then fails, no history has changed, and the
// next attempt compares all of them again.

// fenceOthers returns nil once no member that doubts its files, except the chosen one, can regain its vote without a leader.
func (s *Service) fenceOthers(ctx context.Context, chosen messages.ServerID, states []State) error {
	d, err := compare(states)
	if err != nil {
		return err
	}
	for i := range d.states {
		other := &d.states[i]
		if other.Doubt == nil || other.Doubt.Reason == "" || other.ID == chosen || !d.isMember(other) || d.otherEnsemble(other) {
			continue
		}
		if other.ID == s.o.Members.Self() {
			_, err = members.Ask[bool](ctx, s.o.Members, other.ID, fenceCall, nil)
		} else {
			_, err = members.AskAt[bool](ctx, s.o.Members, other.at.Election, fenceCall, nil)
		}
		if err != nil {
			return fmt.Errorf("the ensemble was not recovered, because server %d has not given up its vote: %w; run troupe "+
				"recover again, even if the files are back. If the error remains, correct its cause, or stop that server and reset it after the "+
				"recovery", other.ID, err)
		}
	}
	return nil
}

func (s *Service) fenceSelf(ctx context.Context, _ *members.Request, reply io.Writer) error {
	if err := awaitPeer(ctx, func(answer func(error)) { s.o.Fence(cluster.Fence{Answer: answer}) }); err != nil {
		return err
	}
	return json.NewEncoder(reply).Encode(true)
}
