package status

import (
	"fmt"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
)

// The kinds of events.
const (
	eventStart      = "start"
	eventStop       = "stop" // an orderly shutdown
	eventElection   = "election"
	eventLoss       = "loss" // a member lost its leader, or the leader lost a member
	eventMembership = "membership"
	eventBackup     = "backup"
	eventPause      = "pause"
	eventStall      = "stall" // a disk operation has not returned
)

// event is a change that the charts mark.
type event struct {
	Kind string `json:"kind"`
	// Subject is the member that the event is about, or 0 if it concerns the whole ensemble.
	Subject messages.ServerID `json:"subject"`
	Text    string            `json:"text"` // one sentence, without a period
	// Key is equal in all members' records of the same event. It is empty if only one member records the event.
	Key string `json:"key,omitempty"`
	// Explained marks the previous leader's record of a transfer. No other member knows the reason.
	Explained bool `json:"explained,omitempty"`
}

// eventDetector derives events from successive states of one server.
type eventDetector struct {
	established       bool
	epoch             uint32              // of the last leader that this server was in sync with; 0 if there was none
	members           messages.Membership // at that time
	led               bool                // this server was that leader
	learners          []messages.ServerID // in sync with this leader at the last check
	backups, failures int64
	paused, stalled   bool

	transfers int64            // Status.Transfers when this server's last role was established
	lastEnd   *cluster.RoleEnd // likewise
	waited    int              // checks that a transfer has taken so far
}

// maxTransferChecks is the number of checks that a leadership transfer may take before it counts as a loss. It covers zab.TransferLimit.
const maxTransferChecks = 3

func serverName(id messages.ServerID) string { return (&Member{ID: id}).name() }

// ensemble returns the events since the last call.
func (d *eventDetector) ensemble(s cluster.Status) (events []event) {
	wasEstablished, learners := d.established, d.learners
	d.established, d.learners = s.Phase == zab.PhaseBroadcast && s.Leader != 0 && !s.FollowsZooKeeper(), nil
	// A transfer is not recorded as the end of a role. The old leader stops broadcasting before it counts the transfer.
	transfer := s.LastEnd == d.lastEnd && (s.Transfers > d.transfers || (s.Leader == s.ID && s.Epoch == d.epoch))
	if !d.established {
		if wasEstablished && transfer && d.waited < maxTransferChecks {
			d.established = true
			d.waited++
		} else if wasEstablished {
			events = append(events, event{Kind: eventLoss, Subject: s.ID, Text: serverName(s.ID) + " started looking for a leader"})
		}
		return events
	}
	// A follower that has just started cannot tell how long ago its leader was elected.
	if s.Epoch != d.epoch && (d.epoch != 0 || s.Leader == s.ID) {
		e := event{Kind: eventElection, Key: fmt.Sprint("epoch ", s.Epoch), Explained: d.led && s.Transfers > d.transfers && s.Epoch == d.epoch+1}
		e.Text = fmt.Sprintf("server %d became the leader in epoch %d", s.Leader, s.Epoch)
		switch {
		case e.Explained && s.TransferFault != "":
			e.Text += fmt.Sprintf(" after a fault of server %d: %s", s.ID, s.TransferFault)
		case e.Explained && transfer && wasEstablished:
			e.Text += " after a planned transfer"
		case transfer && wasEstablished:
			e.Text += " after a leadership transfer"
		}
		events = append(events, e)
	}
	if change := membershipChange(d.members, s.Members); d.epoch != 0 && s.Members.Version != d.members.Version && change != "" {
		events = append(events, event{Kind: eventMembership, Key: "version " + s.Members.Version.String(), Text: "membership changed: " + change})
	}
	for _, l := range s.Learners {
		if l.Synced {
			d.learners = append(d.learners, l.ID)
		}
	}
	for _, id := range learners {
		if _, member := s.Members.Member(id); member && s.Epoch == d.epoch && !slices.Contains(d.learners, id) {
			events = append(events, event{Kind: eventLoss, Subject: id, Text: "the leader lost contact with " + serverName(id)})
		}
	}
	if s.Epoch != d.epoch || !transfer { // otherwise the old role may still be draining
		d.transfers, d.lastEnd, d.waited = s.Transfers, s.LastEnd, 0
	}
	d.epoch, d.members = s.Epoch, s.Members
	d.led = s.Leader == s.ID
	return events
}

// membershipChange describes the difference between two memberships. It returns "" if they differ only in their version.
func membershipChange(from, to messages.Membership) string {
	var changes []string
	for _, m := range to.Members {
		switch old, known := from.Member(m.ID); {
		case !known:
			changes = append(changes, fmt.Sprintf("server %d was added as %s", m.ID, m.Role))
		case old.Role != m.Role:
			changes = append(changes, fmt.Sprintf("server %d changed from %s to %s", m.ID, old.Role, m.Role))
		case old.String() != m.String():
			changes = append(changes, fmt.Sprintf("server %d has a new address", m.ID))
		}
	}
	for _, m := range from.Members {
		if _, kept := to.Member(m.ID); !kept {
			changes = append(changes, fmt.Sprintf("server %d was removed", m.ID))
		}
	}
	if from.Version = to.Version; len(changes) == 0 && from.String() != to.String() {
		return "the groups or weights are different"
	}
	return strings.Join(changes, ", ")
}

// health returns an event when the server starts to report pauses or a stalled disk. longestMs is 0 while it reports no pause.
func (d *eventDetector) health(self messages.ServerID, longestMs int64, stalled bool) (events []event) {
	if longestMs > 0 && !d.paused {
		events = append(events, event{Kind: eventPause, Subject: self, Text: serverName(self) + " was paused or had no CPU"})
	}
	d.paused = longestMs > 0
	if stalled && !d.stalled {
		events = append(events, event{Kind: eventStall, Subject: self, Text: "the disk of " + serverName(self) + " stalled"})
	}
	d.stalled = stalled
	return events
}

// backup returns the events since the last call, given the total numbers of created backups and of failed scheduled backups.
func (d *eventDetector) backup(self messages.ServerID, created, failures int64) (events []event) {
	if created > d.backups {
		events = append(events, event{Kind: eventBackup, Text: serverName(self) + " created a backup"})
	}
	if failures > d.failures {
		events = append(events, event{Kind: eventBackup, Text: "a scheduled backup failed on " + serverName(self)})
	}
	d.backups, d.failures = created, failures
	return events
}
