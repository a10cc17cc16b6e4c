package status

import (
	"cmp"
	"encoding/json"
	"errors"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
	files "github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// shortfallFile holds a shortfall as JSON. It only affects reports, so a damaged file is ignored.
const shortfallFile = "expectedVoters"

// shortfall records that an ensemble has lost voters without an operator's decision: by recovery, automatic removal or replacement. The
// membership alone cannot distinguish such a loss from a deliberate change. It is enough for one member to keep this record: if that
// member does not respond, the ensemble is reported as unhealthy anyway.
type shortfall struct {
	Expected int    `json:"expected"` // voters before the loss; 0 if none are missing
	Voters   int    `json:"voters"`   // at the last check; 0 if none are missing
	Recovery uint32 `json:"recovery"` // epoch of the last recovery that was accounted for
	// Observed is the number of voters when this member last served, if it was an observer then. Otherwise it is 0.
	Observed int `json:"observed,omitempty"`

	Configured int `json:"configured,omitempty"` // bootstrapExpect at the last start
	// Chosen is true from a change of bootstrapExpect until the ensemble outgrows it. Shrinking to that size is then intended.
	Chosen bool `json:"chosen,omitempty"`
}

// configure records the value of bootstrapExpect.
func (s *shortfall) configure(expect int) {
	if expect != s.Configured {
		s.Chosen = expect > 0 && (s.Configured > 0 || s.Expected > 0)
		s.Configured = expect
	}
}

// grown records that a voter has been added.
func (s *shortfall) grown(voters int) {
	if s.Chosen && voters > s.Configured {
		s.Chosen, s.Expected = false, 0
	}
}

// expected returns the number of voters that the ensemble should have, or 0 if that is unknown.
func (s *shortfall) expected() int {
	if s.Chosen {
		return s.Configured
	}
	return max(s.Configured, s.Expected)
}

// lost records an unplanned change from one number of voters to another.
func (s *shortfall) lost(before, now int) {
	s.Expected, s.Voters = max(s.Expected, before), now
	s.observe(now)
}

// observe ends the shortfall when the expected number of voters is reached again, or when an operator removes another voter and thereby
// chooses a smaller ensemble.
func (s *shortfall) observe(voters int) {
	if voters >= s.Expected || voters < s.Voters {
		s.Expected, voters = 0, 0
	}
	s.Voters = voters
}

// recovered accounts for a recovery, at most once per recovery. The mark does not record which survivors were observers, and these may
// vote now, as at a standby site. Observed therefore limits the number of earlier voters.
func (s *shortfall) recovered(mark *messages.RecoveryMark, voters []messages.ServerID) {
	if mark.Epoch == s.Recovery {
		return
	}
	s.Recovery = mark.Epoch
	before := slices.DeleteFunc(slices.Clone(voters), func(id messages.ServerID) bool { return !mark.Survived(id) })
	for _, line := range mark.Lost {
		key, value, _ := strings.Cut(line, "=")
		id, _ := strconv.ParseUint(strings.TrimPrefix(key, "server."), 10, 8) // ParseMember does not need a valid id
		if m, err := messages.ParseMember(messages.ServerID(id), value); err == nil && m.Role == messages.Participant {
			before = append(before, m.ID)
		}
	}
	slices.Sort(before) // a member that rejoins is listed both as a survivor and as lost
	n := len(slices.Compact(before))
	s.lost(min(n, cmp.Or(s.Observed, n)), len(voters))
}

// VotersRemoved records that this leader has removed voters without an operator's request. The argument is the number of voters before
// the removal.
func (c *Collector) VotersRemoved(before int) {
	if s, ok := c.env.Ensemble(); ok {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.shortfall.lost(before, len(s.Members.Voters()))
	}
}

// ExpectedVoters returns the higher of bootstrapExpect and the number of voters before an unplanned loss, or 0 if there is neither. A
// change of bootstrapExpect overrides the latter.
func (c *Collector) ExpectedVoters() int {
	c.countVoters()
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.shortfall.expected()
}

// countVoters updates the shortfall from the membership and the recovery mark.
func (c *Collector) countVoters() {
	view := c.env.View()
	if c.env.Board == nil || view == nil {
		return
	}
	var mark *messages.RecoveryMark
	view.Tree.Read(func(t *tree.Tree) {
		if n, ok := t.LookupString(messages.RecoveryPath); ok {
			mark, _ = messages.ParseRecoveryMark(n.Data()) // nil if it is invalid
		}
	})
	c.mu.Lock()
	defer c.mu.Unlock()
	s := c.env.Board.Status() // read under the lock, so that a stale count cannot overwrite a newer one
	voters := len(s.Members.Voters())
	if c.voters > 0 && voters > c.voters {
		c.shortfall.grown(voters)
	}
	c.voters = voters
	c.shortfall.observe(voters)
	if mark != nil && mark.Survived(s.ID) && !c.resetSince(mark.Epoch, s.ID) {
		c.shortfall.recovered(mark, s.Members.Voters())
	}
	if s.State != messages.Looking && s.Phase == zab.PhaseBroadcast {
		c.shortfall.Observed = 0
		if !slices.Contains(s.Members.Voters(), s.ID) {
			c.shortfall.Observed = voters
		}
	}
}

// resetSince reports whether this member's directory has been admitted after an epoch, or not yet at all.
func (c *Collector) resetSince(epoch uint32, self messages.ServerID) bool {
	id := c.env.Store.Identity()
	return !slices.ContainsFunc(id.Roster.Entries, func(e messages.RosterEntry) bool {
		return e.Server == self && e.Directory == id.Directory && e.Version.Epoch() <= epoch
	})
}

func (c *Collector) shortfallPath() string {
	return path.Join(c.env.Store.Dir().EpochDir, shortfallFile)
}

func (c *Collector) loadShortfall() {
	if c.env.Board == nil {
		return
	}
	const limit = 1024
	text, err := files.ReadSmallFile(c.env.FS, c.shortfallPath(), limit)
	if err == nil {
		err = json.Unmarshal(text, &c.stored)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		c.env.Runtime.Log.Warn().Err(err).Str("file", c.shortfallPath()).Msg("failed to read the expected number of voters; ignoring it")
	}
	c.shortfall = c.stored
}

// saveShortfall writes the shortfall if it has changed and the server is serving. Calls must not overlap.
func (c *Collector) saveShortfall() {
	c.mu.Lock()
	s := c.shortfall
	c.mu.Unlock()
	if s == c.stored || c.env.View() == nil {
		return
	}
	text, err := json.Marshal(s)
	if err == nil {
		err = files.WriteFileAtomic(c.env.FS, c.shortfallPath(), text)
	}
	if err != nil {
		c.env.Runtime.Log.Debug().Err(err).Msg("failed to write the expected number of voters; will retry")
		return
	}
	c.stored = s
}
