package election

import (
	"strings"

	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/messages"
)

// pairing is how two servers agree on one link for elections between them: the one that the server with the larger id has dialled. The
// other one sends a dial-back request: a link that says no more than that, so that it is dialled at once. The server with the larger id
// then dials even if it believes that it has a link. See also lostDialBacks.
type pairing struct {
	self, peer messages.ServerID
	unknown    bool // the peer's address isn't known
}

// mayDial tells whether this server dials at all, and asksDialBack whether it dials only to be dialled back.
func (p pairing) mayDial() bool { return !p.unknown }

func (p pairing) asksDialBack() bool { return p.self < p.peer }

// decision is what to do with a link that the peer has dialled.
type decision uint8

const (
	rejectLink      decision = iota
	acceptLink               // it replaces the one that is there
	dialBack                 // turn it away and dial
	rejectKept               // turn it away: what is there will do
	rejectDuplicate          // turn it away: another process that says that it is the peer is connected
)

// linkState is the link that is there when the peer dials.
type linkState struct {
	up, dialling bool
	unreachable  bool   // it has asked to be dialled back before, and could not be reached
	incarnation  uint64 // of the other side, when it is up
	young        bool   // it has come up only just now
}

// decide decides about a link that the peer has dialled.
func (p pairing) decide(h messages.Hello, now linkState) decision {
	switch {
	case h.From != p.peer:
		return rejectLink
	case now.up && h.Incarnation != now.incarnation:
		// Of a run of the peer that has ended the link is lost at once as a rule, and by its silence in any case.
		return rejectDuplicate
	case p.unknown:
		return acceptLink // nobody else can dial
	case !p.asksDialBack() && !h.Knock, p.asksDialBack() && h.Knock:
		return rejectLink // a pair that disagrees about who is to dial
	case !h.Knock:
		return acceptLink
	case now.unreachable:
		return acceptLink // it isn't any more where this server believes it to be, and must tell where it is
	case now.dialling:
		return rejectKept
	case now.up && now.young && h.Incarnation == now.incarnation:
		// It has most likely sent the request before this link reached it. If not, it asks again.
		return rejectKept
	}
	return dialBack
}

// String returns the reason with which a link is refused. The texts of dialBack and rejectKept are part of the protocol: see parseRefusal.
func (w decision) String() string {
	switch w {
	case dialBack:
		return "it is dialled back"
	case rejectKept:
		return "there is a link, or one is being made"
	}
	return "link rejected: it is not the connecting server's turn to dial"
}

// duplicate is another process that says that it is the peer.
type duplicate struct {
	incarnation uint64
	since, last int64 // when it came, and when it was here last: monotonic microseconds
	tries       int
	logLimit    link.LogLimit
}

// certain notes that it has dialled and tells whether there are two servers with one id for certain: the link to the one is
// still there after the time in which a dead one is noticed.
func (r *duplicate) certain(incarnation uint64, now, silence int64) bool {
	if r.incarnation != incarnation {
		r.incarnation, r.since, r.tries = incarnation, now, 0
	}
	r.tries++
	return now-r.since >= silence+silence/2
}

// patientRequests is how many dial-back requests in a row may be answered by the promise alone: two seconds of them.
const patientRequests = 20

// refusal classifies the other side's reason for refusing a link that this server has dialed.
type refusal uint8

const (
	refusalOther        refusal = iota // any other reason, or the link was not refused
	refusalWithDialBack                // the member dials back, or has already done so
	refusalJoining                     // the server has not learned yet that it is a member
)

// parseRefusal classifies the end of a link. A refusal carries only text on the wire, and this is the only function that reads that text.
// Members of 0.7 match the same texts, so they must not be reworded.
func parseRefusal(down link.Down) refusal {
	if down.Cause != link.DownRejected {
		return refusalOther
	}
	if strings.Contains(down.Reason, dialBack.String()) || strings.Contains(down.Reason, rejectKept.String()) {
		return refusalWithDialBack
	}
	if strings.Contains(down.Reason, "is trying to join") {
		return refusalJoining
	}
	return refusalOther
}
