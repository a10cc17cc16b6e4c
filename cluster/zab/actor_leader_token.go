package zab

import (
	"fmt"
	"net"
	"slices"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/messages"
)

// refuseWithoutToken closes the link of a learner that needs the join token and has not proved it, and reports whether it has done so.
//
// A member needs no proof, because it may have the previous token. A server that takes a member's id with another data directory and from
// another host needs one. That rule applies only once the leader is established, because a quorum may depend on members whose new addresses
// are not committed yet.
//
// The token is needed here as well as for admission and bootstrap (server/feature/join/token.go), because a learner need not be a member:
// ZooKeeper's procedure for "reconfig -add" starts the new server first. The exemption of members lets an operator change the token in a
// rolling restart. Only TLS or SASL therefore keeps a process from impersonating a member.
func (a *leaderActor) refuseWithoutToken(ctx actor.Context, m link.Accepted) bool {
	if !m.LacksToken {
		return false
	}
	l, id := a.core, m.Peer.From
	line, listed := l.lists.located().Member(id)
	if !listed && l.change != nil {
		line, listed = l.change.members.Member(id)
	}
	what := "is not a member"
	if listed {
		if !l.Active() || a.hasListedDirectory(m) || a.dialsFrom(line, m.Remote) {
			return false
		}
		what = "has neither the data directory nor the address of the member with that id"
	}
	reason := fmt.Sprintf("server %d %s, and has not proved that it has the join token: give it the same join.token as the members",
		id, what)
	engine.Limited(a.env.Runtime).On(&a.log, zerolog.WarnLevel, "join token").Str("remote", m.Remote).Msg("refused a learner: " + reason)
	ctx.Send(m.Link, link.Close{Reason: reason})
	return true
}

// hasListedDirectory reports whether a learner presents the data directory that the roster lists for its id, if it lists one.
func (a *leaderActor) hasListedDirectory(m link.Accepted) bool {
	return !slices.ContainsFunc(a.env.Self.Gate.Credentials().Roster.Entries, func(e messages.RosterEntry) bool {
		return e.Server == m.Peer.From && e.Directory != 0 && m.Credentials.Directory != e.Directory
	})
}

// dialsFrom reports whether remote is on one of a member's hosts. It uses cached addresses, so it does not block.
func (a *leaderActor) dialsFrom(line messages.Member, remote string) bool {
	host, _, _ := net.SplitHostPort(remote)
	from, names := net.ParseIP(host), link.Names(a.env.Network)
	return slices.ContainsFunc(line.Addresses, func(at messages.MemberAddress) bool {
		known := []string{at.Host}
		if names != nil {
			known = append(known, names.Peek(at.Host).Values...)
		}
		return slices.ContainsFunc(known, func(text string) bool {
			ip := net.ParseIP(text)
			// Connections between loopback addresses come from 127.0.0.1.
			return text == host || ip != nil && ip.Equal(from) || ip.IsLoopback() && host == "127.0.0.1"
		})
	})
}
