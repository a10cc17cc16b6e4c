package status

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"sync"

	"github.com/troupekeeper/troupe/actors/security/dns"
	"github.com/troupekeeper/troupe/server/feature/status"
	"github.com/troupekeeper/troupe/server/tool/adminport"
)

// showActors implements --actors.
func (c *command) showActors(ctx context.Context) error {
	member, err := c.memberID(ctx)
	if err != nil {
		return err
	}
	if c.watch {
		return c.follow(ctx, func() frame { return c.frameOf(ctx, c.actorsOrProblem(ctx, member)) })
	}
	a, err := c.fetchActors(ctx, member)
	var missing *adminport.NotFoundError
	switch {
	case errors.As(err, &missing):
		return c.reportUnreachable(ctx, err)
	case err != nil:
		return err
	case a.Problem != "" && !c.JSON:
		return errors.New(printable(a.Problem))
	}
	f := c.frameOf(ctx, a)
	if err := c.Print(c.cmd, a, f.write); err != nil || a.Problem == "" {
		return err
	}
	return exitDegraded
}

// memberID returns the id of the member on the command line, which may be given by its host. It returns "" if there is none.
func (c *command) memberID(ctx context.Context) (string, error) {
	if _, err := strconv.ParseUint(c.member, 10, 8); err == nil || c.member == "" {
		return c.member, nil
	}
	r, err := c.fetch(ctx)
	if err != nil {
		return "", c.reportUnreachable(ctx, err)
	}
	m, err := find(r, c.member)
	if err != nil {
		return "", err
	}
	return strconv.Itoa(int(m.ID)), nil
}

func (c *command) fetchActors(ctx context.Context, member string) (*status.Actors, error) {
	ctx, cancel := dns.WithTimeout(ctx, reportTimeout)
	defer cancel()
	port, err := adminport.Find(ctx, c.port)
	if err != nil {
		return nil, err
	}
	return port.Call(ctx, status.GetActors, status.ActorsRequest{Member: cmp.Or(member, "self")})
}

// actorsOrProblem is like fetchActors, but returns an error as the Problem.
func (c *command) actorsOrProblem(ctx context.Context, member string) *status.Actors {
	a, err := c.fetchActors(ctx, member)
	if err != nil {
		a = status.UnknownActors(0, "The request for the actors has failed: "+err.Error())
	}
	return a
}

// frameOf presents a member's response. Unless the user has named that member, the text shows the one with the ensemble's bottleneck.
func (c *command) frameOf(ctx context.Context, response *status.Actors) frame {
	a := response
	var preface string
	if c.member == "" && !c.JSON && len(a.Members) > 1 {
		a, preface = ensembleBottleneck(c.withOthers(ctx, a))
	}
	f := frame{document: response, line: preface + printable(actorsHeadline(a)) + "\n", write: func(w io.Writer) {
		fmt.Fprint(w, preface)
		c.writeActors(w, a)
	}}
	f.key = f.line
	if b := a.Bottleneck; b != nil { // the reason has measurements, which change on every poll
		f.key = fmt.Sprint(a.Member, a.State, b.Node, b.Cause)
	}
	return f
}

// withOthers returns a response, followed by those of the other members.
func (c *command) withOthers(ctx context.Context, first *status.Actors) []*status.Actors {
	others := slices.DeleteFunc(slices.Clone(first.Members), func(id int) bool { return id == int(first.Member) })
	all := make([]*status.Actors, len(others))
	var requests sync.WaitGroup
	for i, id := range others {
		requests.Go(func() { all[i] = c.actorsOrProblem(ctx, strconv.Itoa(id)) })
	}
	requests.Wait()
	return slices.Insert(all, 0, first)
}

// causeRanks orders the bottlenecks of different members. An effect ranks below its possible causes.
var causeRanks = map[string]int{"limit": 1, "leader": 2, "distance": 3, "cpu": 4, "followers": 5, "disk": 6, "stage": 6, "stuck": 6}

// ensembleBottleneck selects the member to show. If no client waits for any member's bottleneck, it also returns a line that says so.
func ensembleBottleneck(all []*status.Actors) (shown *status.Actors, preface string) {
	spare := 0 // by how many the voters that log in time outnumber the others
	for _, a := range all {
		switch b := a.Bottleneck; {
		case a.State == status.Observer:
		case a.Problem != "", a.State == status.Looking, b != nil && (b.Cause == "disk" || b.Cause == "followers"):
			spare--
		default:
			spare++
		}
	}
	rank := func(a *status.Actors) []int64 {
		b := a.Bottleneck
		if b == nil {
			return []int64{-1}
		}
		background := slices.ContainsFunc(a.Nodes, func(n status.ActorNode) bool { return n.ID == b.Node && n.Place == "after-commit" })
		if background || (b.Cause == "disk" && (spare > 0 || a.State == status.Observer)) {
			return []int64{0}
		}
		return []int64{int64(causeRanks[b.Cause]), b.DelayUs}
	}
	shown = slices.MaxFunc(all, func(a, b *status.Actors) int { return slices.Compare(rank(a), rank(b)) })
	if rank(shown)[0] > 0 {
		return shown, ""
	}
	if i := slices.IndexFunc(all, func(a *status.Actors) bool { return a.Problem != "" || a.State == status.Looking }); i >= 0 {
		return shown, "the ensemble's bottleneck is unknown: " + printable(actorsHeadline(all[i])) + "\n"
	}
	return shown, "the ensemble has no bottleneck for which clients wait\n"
}
