package join

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/errcode"
	"github.com/troupekeeper/troupe/server/members"
	"github.com/troupekeeper/troupe/server/tool/sleep"
)

// leaveRetryInterval is the time between two attempts to leave.
const leaveRetryInterval = 50 * time.Millisecond

// survey queries all members directly, because a member that has just stopped may still be listed as a follower. Unreachable members
// are missing from the result.
func (h *Host) survey(ctx context.Context) map[messages.ServerID]Presence {
	ctx, cancel := context.WithTimeout(ctx, presenceTimeout)
	defer cancel()
	all := map[messages.ServerID]Presence{}
	for _, a := range members.AskAll[Presence](ctx, h.Calls, callLook, nil) {
		if a.Err == nil {
			all[a.ID] = a.Value
		}
	}
	return all
}

// leave handles a departure and returns the resulting membership.
func (h *Host) leave(ctx context.Context, d Departure) (id messages.ServerID, m messages.Membership, err error) {
	if !h.Open {
		return 0, m, h.closed()
	}
	if !leads(h.Status()) {
		return h.forwardLeave(ctx, d)
	}
	release, err := h.wait(ctx)
	if err != nil {
		return 0, m, err
	}
	defer release()
	all := h.survey(ctx)
	s := h.Status()
	there := func(id messages.ServerID) bool {
		p, answers := all[id]
		return answers && (p.Process == 0 || p.Process != h.leaving[id])
	}
	healthy := func(id messages.ServerID) bool { return there(id) && !all[id].Excluded && acknowledges(s, id) }
	absent := func(id messages.ServerID) bool { return !there(id) && !InStep(s, id) } // a slow member is still following
	c, err := PlanLeave(d, s.Members, healthy, absent, h.BootstrapExpect)
	if !d.Always {
		h.leaving[d.ID] = d.Process
	}
	if err != nil || c == nil {
		return d.ID, s.Members, err
	}
	change := h.changeUnplanned
	if d.Always {
		change = h.change
	}
	err = change(ctx, *c, fmt.Sprintf("server %d is leaving the ensemble", d.ID))
	return d.ID, h.Status().Members, err
}

// forwardLeave forwards a departure to the leader.
func (h *Host) forwardLeave(ctx context.Context, d Departure) (id messages.ServerID, m messages.Membership, err error) {
	forwarded := d.Passed
	d.Passed = true
	s := h.Status()
	if forwarded || s.Leader == 0 || s.Leader == s.ID {
		return 0, m, retryablef("server %d currently has no leader", s.ID)
	}
	if _, member := s.Members.Member(s.ID); !member && d.ID == s.ID { // the leader accepts departures only from members
		if d.Always {
			return 0, m, notMember(d.ID)
		}
		return d.ID, s.Members, nil
	}
	if _, answers := h.survey(ctx)[s.Leader]; !answers || h.Status().Leader != s.Leader {
		return 0, m, retryablef("the leader, server %d, does not respond", s.Leader)
	}
	return h.toLeader(ctx, callLeave, d, false)
}

// removeLost commits the removal of an unreachable member. If another membership change is in progress, it fails instead of waiting,
// because the member might come back during the wait.
func (h *Host) removeLost(ctx context.Context, id messages.ServerID, c messages.MembershipChange) error {
	select {
	case h.turn <- struct{}{}:
		defer func() { <-h.turn }()
	default:
		return errors.New("another server is joining or leaving")
	}
	why := fmt.Sprintf("removed server %d because it was unreachable for too long (members.removeAfter)", id)
	if err := h.changeUnplanned(ctx, c, why); err != nil {
		return err
	}
	h.lost[id] = h.Status().Members.Version
	return nil
}

// Leave removes this server before it stops, if PlanLeave requires that. It retries until ctx is done, because the leader may be
// stopping too.
func (h *Host) Leave(ctx context.Context) error {
	return retry(ctx, func() error {
		_, _, err := h.leave(ctx, Departure{Process: h.Process, ID: h.Status().ID})
		return err
	})
}

// Remove removes one member, reachable or not, from this server's ensemble, and returns the committed membership without it. It fails
// if no healthy quorum would remain.
func Remove(ctx context.Context, calls *members.Calls, id messages.ServerID) (left messages.Membership, err error) {
	return remove(ctx, calls, Departure{ID: id, Always: true})
}

// RemoveHost is like Remove, but identifies the member of m by host or host:port.
func RemoveHost(ctx context.Context, calls *members.Calls, m messages.Membership, host string,
) (id messages.ServerID, left messages.Membership, err error) {
	who, err := memberAt(m, host)
	if err != nil {
		return 0, left, err
	}
	left, err = remove(ctx, calls, Departure{ID: who.ID, Always: true, Address: electionAddress(who)})
	return who.ID, left, err
}

func notMember(id messages.ServerID) error {
	return errcode.NotMember.Mark(finalf("server %d is not a member", id))
}

func remove(ctx context.Context, calls *members.Calls, d Departure) (left messages.Membership, err error) {
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	_, wasMember := calls.Members().Member(d.ID)
	attempts := 0
	err = retry(ctx, func() error {
		attempts++
		a, err := members.Ask[Answer](ctx, calls, calls.Self(), callLeave, d)
		switch {
		case err != nil:
			return err
		case wasMember && attempts > 1 && errors.Is(a.err(), errcode.NotMember):
			// A leader failed after it had proposed the removal, and its successor has committed it. This server may not have applied it yet.
			left = calls.Members()
			left.Members = slices.DeleteFunc(slices.Clone(left.Members), func(m messages.Member) bool { return m.ID == d.ID })
			return nil
		case a.Problem != "":
			return a.err()
		}
		if left, err = messages.ParseMembership(a.Members); err != nil {
			return err
		}
		if _, member := left.Member(d.ID); member {
			return retryablef("server %d is still a member", d.ID)
		}
		return nil
	})
	return left, err
}

// memberAt finds a member by its host name or the first label of that name, optionally followed by any of its ports.
func memberAt(m messages.Membership, text string) (messages.Member, error) {
	host, port, err := net.SplitHostPort(text)
	if err != nil {
		host, port = strings.Trim(text, "[]"), ""
	}
	var found []messages.Member
	var all []string
	for _, o := range m.Members {
		all = append(all, fmt.Sprintf("%d at %s", o.ID, o.Addresses[0]))
		if slices.ContainsFunc(o.Addresses, func(a messages.MemberAddress) bool {
			short, _, _ := strings.Cut(a.Host, ".")
			named := strings.EqualFold(host, a.Host) || net.ParseIP(a.Host) == nil && strings.EqualFold(host, short)
			n, _ := strconv.Atoi(port)
			return named && (port == "" || n != 0 && slices.Contains([]int{a.QuorumPort, a.ElectionPort, o.ClientPort, o.SecurePort}, n))
		}) {
			found = append(found, o)
		}
	}
	if len(found) != 1 {
		return messages.Member{}, fmt.Errorf("%q matches %d members instead of exactly one: specify the member by its id (%s)",
			text, len(found), strings.Join(all, ", "))
	}
	return found[0], nil
}

// retry calls the try function until it succeeds, it returns a final error, or ctx is done. If ctx is done, retry returns the reason
// for the leader's most recent rejection, if there was one.
func retry(ctx context.Context, try func() error) error {
	var reason error
	for {
		err := try()
		var p problem
		refused := errors.As(err, &p)
		if err == nil || refused && p.final {
			return err
		}
		if reason == nil || ctx.Err() == nil {
			reason = err
		}
		if sleep.For(ctx, leaveRetryInterval) != nil {
			return reason
		}
	}
}
