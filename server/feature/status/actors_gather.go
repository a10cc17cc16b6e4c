package status

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/internal/access"
	"github.com/troupekeeper/troupe/server/members"
)

const (
	// callActors is the name of the call that returns a member's Actors. Only members may make it, because a failure can name nodes.
	callActors = "status-actors"
	// actorsTimeout is how long a member may take to measure and return its Actors.
	actorsTimeout = minWindow + callTimeout
	// anyAge exceeds the age of every sample.
	anyAge = time.Hour
	// maxFailureBytes is the length at which a failure's message is cut off.
	maxFailureBytes = 2000
)

// ActorsOf returns the actors of a member, without the node names that the caller in ctx may not see. The member is a server id, or "self"
// or empty for this server. It takes a second unless another request has just arrived, because the member measures only then.
//
// The error reports an invalid member argument. If the member does not respond, the result has a Problem instead.
func (c *Collector) ActorsOf(ctx context.Context, member string) (*Actors, error) {
	return c.actorsOf(ctx, member, anyAge)
}

// RecentActors is like ActorsOf for this server, but omits measurements that are older than maxAge, such as those of an earlier load.
func (c *Collector) RecentActors(ctx context.Context, maxAge time.Duration) (*Actors, error) {
	return c.actorsOf(ctx, "self", maxAge)
}

func (c *Collector) actorsOf(ctx context.Context, member string, maxAge time.Duration) (*Actors, error) {
	self, ids := messages.ServerID(0), []int{} // JSON would encode a slice of ServerID as base64
	if _, ok := c.env.Ensemble(); ok {
		self = c.env.Members.Self()
		for _, id := range c.env.Members.IDs() {
			ids = append(ids, int(id))
		}
	}
	id := self
	if member != "" && member != "self" {
		number, err := strconv.ParseUint(member, 10, 8)
		if err != nil {
			return nil, errors.New(`parameter "member" must be "self" or a server id`)
		}
		id = messages.ServerID(number)
	}
	limited, cancel := context.WithTimeout(ctx, actorsTimeout)
	defer cancel()
	var a *Actors
	var err error
	switch {
	case id == self:
		a, err = c.actors(limited, maxAge)
	case !slices.Contains(ids, int(id)):
		a = UnknownActors(id, fmt.Sprintf("Server %d is not a member of this ensemble.", id))
	default:
		a, err = members.Ask[*Actors](limited, c.env.Members, id, callActors, nil)
	}
	if err != nil || a == nil {
		problem := members.Problem(cmp.Or(err, io.ErrUnexpectedEOF), actorsTimeout)
		a = UnknownActors(id, fmt.Sprintf("Server %d did not report its actors: %s.", id, problem))
	}
	a.Members = ids
	visible := access.NewFilter(c.env.View(), c.env.Auth, access.CallerOf(ctx))
	a.eachFailure(func(f *ActorFailure) { f.Message, _ = visible.Cause(f.Message) })
	return a, nil
}

// UnknownActors returns the Actors of a member that did not report them. problem is a sentence that explains why.
func UnknownActors(id messages.ServerID, problem string) *Actors {
	return &Actors{
		Member: id, Members: []int{}, Problem: problem, State: Unknown,
		Nodes: []ActorNode{}, Edges: []ActorEdge{}, Tree: []ActorTree{},
	}
}

// actors returns this server's actors. The failure messages have no secrets, but can name nodes.
func (c *Collector) actors(ctx context.Context, maxAge time.Duration) (*Actors, error) {
	w, err := c.measureActors(ctx, maxAge)
	if err != nil {
		return nil, err
	}
	a := w.describe()
	a.eachFailure(func(f *ActorFailure) {
		f.Message = access.SecretsOfCodecs(c.env.Stages).HideValues(f.Message)
		for i := range c.env.Stages {
			f.Message = withoutSecretSettings(f.Message, &c.env.Stages[i])
		}
		if f.Message = config.HideSecrets(f.Message); len(f.Message) > maxFailureBytes {
			// The cut removes the whole last word, because the ACLs of a partial path would be those of other nodes.
			f.Message = f.Message[:strings.LastIndexByte(f.Message[:maxFailureBytes], ' ')+1] + "[see the log for the rest]"
		}
	})
	return a, nil
}

// eachFailure calls visit for the last failure and rejection of every node, and for the last failure of every actor in the tree.
func (a *Actors) eachFailure(visit func(*ActorFailure)) {
	for i := range a.Nodes {
		if f := a.Nodes[i].LastFailure; f != nil {
			visit(f)
		}
		if f := a.Nodes[i].LastRejection; f != nil {
			visit(f)
		}
	}
	var walk func([]ActorTree)
	walk = func(list []ActorTree) {
		for i := range list {
			if f := list[i].LastFailure; f != nil {
				visit(f)
			}
			walk(list[i].Children)
		}
	}
	walk(a.Tree)
}
