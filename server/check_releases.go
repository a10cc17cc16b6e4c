package server

import (
	"context"
	"maps"
	"net"
	"slices"
	"strconv"
	"time"

	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/members"
)

// releaseTimeout limits the wait for the other members' releases. A member that does not respond in time counts as supported.
const releaseTimeout = time.Second

// A refusalRule reports whether the members for which unsupported is true are a reason to refuse.
type refusalRule func(m messages.Membership, unsupported func(messages.ServerID) bool) bool

// anyMember is the rule for a check, whose failure stops no server.
func anyMember(m messages.Membership, unsupported func(messages.ServerID) bool) bool {
	return slices.ContainsFunc(m.Members, func(one messages.Member) bool { return unsupported(one.ID) })
}

// quorumOfMembers is the rule for a start. Quorums intersect, so it never refuses a member of an upgraded quorum. With anyMember, one
// forgotten machine would keep every member that restarts from returning.
func quorumOfMembers(m messages.Membership, unsupported func(messages.ServerID) bool) bool {
	rule, err := quorum.RuleOf(m)
	return err == nil && rule.Quorum(unsupported)
}

// checkReleases returns an error if the other listed members that run an unsupported release meet the rule.
func checkReleases(c *config.Config, refuses refusalRule) error {
	ctx, cancel := context.WithTimeout(context.Background(), releaseTimeout)
	defer cancel()
	return queryReleases(ctx, c, refuses)
}

// queryReleases implements checkReleases. The handshake of a link does not reveal the release, so it queries the members' status. It
// returns as soon as the outstanding responses cannot lead to a refusal.
func queryReleases(ctx context.Context, c *config.Config, refuses refusalRule) error {
	if !c.Ensemble.Distributed() {
		return nil
	}
	listed := c.Ensemble.Membership
	calls, stop, ok := memberCaller(c)
	if !ok {
		return nil
	}
	defer stop()
	answers := make(chan members.Answer[string], len(listed.Members))
	pending := map[messages.ServerID]bool{}
	for _, m := range listed.Members {
		if m.ID != messages.ServerID(c.Ensemble.MyID) {
			pending[m.ID] = true
			go func() { answers <- members.Answer[string]{ID: m.ID, Value: releaseOf(ctx, calls, m)} }()
		}
	}
	unsupported := map[messages.ServerID]string{}
	for refuses(listed, func(id messages.ServerID) bool { return pending[id] || unsupported[id] != "" }) {
		if len(unsupported) > 0 && refuses(listed, func(id messages.ServerID) bool { return unsupported[id] != "" }) {
			id := slices.Min(slices.Collect(maps.Keys(unsupported)))
			return messages.UnsupportedRelease(id, unsupported[id])
		}
		select {
		case a := <-answers:
			delete(pending, a.ID)
			if !members.Supported(a.Value) {
				unsupported[a.ID] = a.Value
			}
		case <-ctx.Done():
			return nil
		}
	}
	return nil
}

// memberCaller returns a caller with this member's credentials. ok is false if they cannot be loaded, which a start or check reports.
func memberCaller(c *config.Config) (calls *members.Calls, stop func(), ok bool) {
	var hosts []string
	for _, m := range c.Ensemble.Membership.Members {
		for _, a := range m.Addresses {
			hosts = append(hosts, a.Host)
		}
	}
	listed := func() []string { return hosts }
	links := c.QuorumTLS
	var err error
	if links.SASL, err = c.QuorumLogin(listed, func(error) {}); err != nil {
		return nil, nil, false
	}
	network, err := links.Network(listed)
	if err != nil {
		return nil, nil, false
	}
	calls, stop = members.NewCaller(network)
	return calls, stop, true
}

// releaseOf returns a member's release, or "" if it does not respond or another server has its address.
func releaseOf(ctx context.Context, calls *members.Calls, m messages.Member) string {
	type facts struct {
		ID      messages.ServerID `json:"id"`
		Release string            `json:"release"`
	}
	for _, a := range m.Addresses {
		f, err := members.AskAt[facts](ctx, calls, net.JoinHostPort(a.Host, strconv.Itoa(a.ElectionPort)), "status", nil)
		if err == nil && f.ID == m.ID {
			return f.Release
		}
	}
	return ""
}
