package persistence

import (
	"errors"
	"fmt"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/internal/smallfile"
)

// MembershipFile is the name of the file that keeps who belongs to the ensemble.
const MembershipFile = smallfile.Membership

// Memberships is what a server must know of its ensemble after a restart. They are replaced together, so there is no moment
// between them at which the power could go.
type Memberships struct {
	// Configured is the list in the configuration when the file was written. Release 0.7 compares it with its list after a rollback.
	Configured messages.Membership
	Current    messages.Membership // the newest that is known to be committed
	// Proposed is a change that this server has acknowledged, or is about to, and that may be committed: until it is known, a
	// quorum must be one of these members too. Version 0: there is none.
	Proposed messages.Membership
	// Former are places at which members were before, as the addresses of one line each: who was away while it was moved is
	// still there. Without Members there are none.
	Former messages.Membership
}

const (
	membershipConfigured = "[configured]"
	membershipCurrent    = "[current]"
	membershipProposed   = "[proposed]"
	membershipFormer     = "[former]"
)

// Membership reads what SetMembership has written; ok is false if it never has. A damaged file is a *disk.DamageError: a server
// that has forgotten a membership could decide with those who left.
func (s *Store) Membership() (m Memberships, ok bool, err error) {
	m, ok, err = s.dir.readMembership()
	if err != nil {
		in := s.dir.inspect()
		in.noteHistory(err)
		if doubt := in.doubt(); errors.Is(doubt, ErrRepairable) {
			err = doubt
		}
	}
	return m, ok, err
}

func (d *DataDir) readMembership() (m Memberships, ok bool, err error) {
	ok, err = d.small.Read(MembershipFile, func(text string) (err error) {
		m, err = parseMemberships(text)
		return err
	})
	return m, ok, err
}

// SetMembership replaces it, durably.
func (s *Store) SetMembership(m Memberships) error {
	return s.dir.small.Write(MembershipFile, formatMemberships(m))
}

// formatMemberships writes each membership under its heading, as clients read it.
func formatMemberships(m Memberships) string {
	var b strings.Builder
	section := func(heading string, m messages.Membership) { fmt.Fprintf(&b, "%s\n%s\n", heading, m.String()) }
	section(membershipConfigured, m.Configured)
	section(membershipCurrent, m.Current)
	if m.Proposed.Version != 0 {
		section(membershipProposed, m.Proposed)
	}
	if len(m.Former.Members) > 0 {
		section(membershipFormer, m.Former)
	}
	return b.String()
}

func parseMemberships(text string) (m Memberships, err error) {
	body, former, hasFormer := strings.Cut(text, membershipFormer+"\n")
	body, proposed, hasProposed := strings.Cut(body, membershipProposed+"\n")
	configured, current, ok := strings.Cut(body, membershipCurrent+"\n")
	configured, found := strings.CutPrefix(configured, membershipConfigured+"\n")
	if !ok || !found {
		return m, errors.New("expected the headings " + membershipConfigured + " and " + membershipCurrent)
	}
	m.Configured, err = messages.ParseMembership(configured)
	if err == nil {
		m.Current, err = messages.ParseMembership(current)
	}
	if err == nil && hasProposed {
		m.Proposed, err = messages.ParseMembership(proposed)
	}
	if err == nil && hasFormer {
		m.Former, err = messages.ParseMembership(former)
	}
	return m, err
}
