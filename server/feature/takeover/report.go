package takeover

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/cluster/zookeeper"
	"github.com/troupekeeper/troupe/messages"
)

// Zxid is a zxid that is encoded in JSON as ZooKeeper's tools print it: 0x followed by hexadecimal digits.
type Zxid messages.Zxid

// String returns the zxid in hexadecimal.
func (z Zxid) String() string { return messages.Zxid(z).String() }

// MarshalText implements encoding.TextMarshaler.
func (z Zxid) MarshalText() ([]byte, error) { return []byte(z.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (z *Zxid) UnmarshalText(text []byte) error {
	digits, ok := strings.CutPrefix(string(text), "0x")
	n, err := strconv.ParseUint(digits, 16, 64)
	if !ok || err != nil {
		return fmt.Errorf("%.40q is not a zxid: expected 0x followed by hexadecimal digits", text)
	}
	*z = Zxid(n)
	return nil
}

// Following describes how one server follows a ZooKeeper ensemble. It mirrors zookeeper.Status.
type Following struct {
	Phase    zookeeper.Phase `json:"phase"`
	Reason   string          `json:"reason"`   // why there is no leader or why following has stopped; "" if healthy
	Leader   string          `json:"leader"`   // host:port at which ZooKeeper's leader accepts observers; "" if there is none
	Epoch    uint32          `json:"epoch"`    // epoch of that leader, or of the last one
	Zxid     Zxid            `json:"zxid"`     // the last transaction that the server has
	Proposed Zxid            `json:"proposed"` // the last transaction that the leader had proposed at its last ping
	Behind   int             `json:"behind"`   // number of proposed transactions that the server lacks
	Quiet    int             `json:"quiet"`    // pings from the leader since the last transaction
	Waiting  int             `json:"waiting"`  // writes from this server's clients that await ZooKeeper's reply
	Members  string          `json:"members"`  // ZooKeeper's own configuration (3.5 and later); "" if unknown
}

// FollowingOf converts a server's follow status. It returns nil if the server has never followed ZooKeeper.
func FollowingOf(s *zookeeper.Status) *Following {
	if s == nil {
		return nil
	}
	return &Following{
		Phase: s.Phase, Reason: s.Reason, Leader: s.Leader, Epoch: s.Epoch, Zxid: Zxid(s.Zxid), Proposed: Zxid(s.Proposed),
		Behind: s.Behind(), Quiet: s.Quiet, Waiting: s.Waiting, Members: s.Members,
	}
}

// State is a member's report about itself.
type State struct {
	ID        messages.ServerID `json:"id"`
	Client    string            `json:"client"` // client address, as host:port
	State     string            `json:"state"`  // leader, follower, observer or looking, within the Troupe ensemble
	Leader    messages.ServerID `json:"leader"` // leader of the Troupe ensemble while it serves; 0 if there is none
	Epoch     uint32            `json:"epoch"`  // epoch of the Troupe ensemble
	Following *Following        `json:"following"`
	// Ended is ZooKeeper's last zxid as recorded by a takeover, or 0 if none is recorded.
	Ended Zxid `json:"ended"`
	// AboveQuota describes a subtree that exceeds its hard quota, while the member follows ZooKeeper and enforceQuota is unset.
	AboveQuota string `json:"above_quota,omitempty"`
	// LongestSessionMs is the longest timeout of any session, while the member follows ZooKeeper.
	LongestSessionMs int64 `json:"longest_session_timeout_ms,omitempty"`

	// These settings must match ZooKeeper's.
	TickMs       int64 `json:"tick_ms"`
	SyncLimit    int64 `json:"sync_limit"` // in ticks
	MinSessionMs int64 `json:"min_session_timeout_ms"`
	MaxSessionMs int64 `json:"max_session_timeout_ms"`
}

// follows reports whether a member is connected to a ZooKeeper leader.
func (s *State) follows() bool {
	return s.Following != nil && s.Following.Phase == zookeeper.PhaseFollowing
}

// TakenOver reports whether a member has permanently stopped following ZooKeeper.
func (s *State) TakenOver() bool {
	return s.Following != nil && s.Following.Phase == zookeeper.PhaseTakenOver
}

// Member describes one member as seen by the server that built the report.
type Member struct {
	ID      messages.ServerID `json:"id"`
	Votes   bool              `json:"votes"`
	Client  string            `json:"client"`  // host:port; "" if unknown
	State   *State            `json:"state"`   // nil if it did not respond
	Problem string            `json:"problem"` // why it did not respond
}

// Report describes the members' progress in the migration from ZooKeeper.
type Report struct {
	Membership string   `json:"membership"` // membership of the ensemble that takes over
	Members    []Member `json:"members"`    // ordered by id
}

// Rule returns the ensemble's quorum rule.
func (r *Report) Rule() (quorum.Rule, error) {
	if len(r.Members) == 1 && r.Members[0].Votes { // a standalone server has no quorum address and therefore no server line
		return quorum.NewMajority([]messages.ServerID{r.Members[0].ID}), nil
	}
	m, err := messages.ParseMembership(r.Membership)
	if err != nil {
		return nil, err
	}
	return quorum.RuleOf(m)
}

// Quorum reports whether the members that responded and satisfy the predicate form a quorum.
func (r *Report) Quorum(is func(m *Member) bool) bool {
	rule, err := r.Rule()
	return err == nil && rule.Quorum(func(id messages.ServerID) bool {
		i := slices.IndexFunc(r.Members, func(m Member) bool { return m.ID == id })
		return i >= 0 && r.Members[i].State != nil && is(&r.Members[i])
	})
}

// Leader returns the leader of the ensemble that has taken over, or 0 if it has no leader or has not taken over.
func (r *Report) Leader() messages.ServerID {
	for _, m := range r.Members {
		if m.State != nil && m.State.TakenOver() && m.State.Leader == m.ID && m.ID != 0 {
			return m.ID
		}
	}
	return 0
}

// Ended returns ZooKeeper's last zxid: either the zxid that members recorded for the takeover, or the zxid at which they took over. The
// result ok is false if no member knows it.
func (r *Report) Ended() (at Zxid, ok bool) {
	for _, m := range r.Members {
		if m.State == nil {
			continue
		}
		if m.State.TakenOver() {
			at = max(at, m.State.Following.Zxid)
		}
		at = max(at, m.State.Ended)
	}
	return at, at != 0
}

// Followed returns the state of the member that follows a ZooKeeper leader in the latest epoch, or nil if no member follows one.
func (r *Report) Followed() (latest *Following) {
	for _, m := range r.Members {
		if m.State != nil && m.State.follows() && (latest == nil || m.State.Following.Epoch > latest.Epoch) {
			latest = m.State.Following
		}
	}
	return latest
}

// At reports whether a member has ZooKeeper's history up to exactly this zxid.
func (m *Member) At(zxid Zxid) bool {
	return m.State != nil && m.State.Following != nil && m.State.Following.Phase != zookeeper.PhaseStopped && m.State.Following.Zxid == zxid
}

// Beyond returns a member whose copy of ZooKeeper's history extends beyond zxid, or nil if there is none.
func (r *Report) Beyond(zxid Zxid) *Member {
	i := slices.IndexFunc(r.Members, func(m Member) bool {
		return m.State != nil && m.State.Following != nil && m.State.Following.Phase != zookeeper.PhaseStopped && m.State.Following.Zxid > zxid
	})
	if i < 0 {
		return nil
	}
	return &r.Members[i]
}

// Successor returns the member that should become the leader: the voter with the highest id among those with ZooKeeper's complete
// history. An election would choose the same member. Successor returns 0 if there is no such voter.
func (r *Report) Successor(zxid Zxid) (to messages.ServerID) {
	rule, err := r.Rule()
	if err != nil {
		return 0
	}
	for _, m := range r.Members {
		if rule.MayLead(m.ID) && m.At(zxid) {
			to = max(to, m.ID)
		}
	}
	return to
}
