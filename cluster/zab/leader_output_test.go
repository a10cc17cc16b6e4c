package zab

import (
	"fmt"
	"strings"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// This file formats the output of the leader's scenarios.

// confirmed puts the result of a ConfirmLeadership into the output, in order with the leader's messages.
type confirmed struct {
	committed messages.Zxid
	err       error
}

var remedies = strings.NewReplacer(digestRemedy, "(remedy)", leftBehindRemedy, "(remedy)", otherHistoryRemedy, "(remedy)")

func (r *leaderScene) printSent(s *step) {
	if r.term != nil {
		printSends(s, r.l.Flush())
	}
}

// printSends prints one line for each message. Consecutive learners that receive the same message share a line.
func printSends(s *step, sends []LeaderSend) {
	for i := 0; i < len(sends); {
		first := sends[i]
		to, text := [...]string{fmt.Sprint(first.Server), "commit", "peer", "prep", "request"}[first.To], describe(first.Msg)
		for i++; i < len(sends) && first.To == ToLearner && sends[i].To == ToLearner && describe(sends[i].Msg) == text; i++ {
			to += fmt.Sprint(", ", sends[i].Server)
		}
		s.printf("%s: %s", to, remedies.Replace(text))
	}
}

func describe(msg any) string {
	return strings.TrimSpace(typeName(msg) + " " + describeSync(msg) + describeBroadcast(msg) + describeIdentity(msg) + describeEnd(msg))
}

func describeSync(msg any) string {
	switch m := msg.(type) {
	case *SaveEpoch:
		return fmt.Sprintf("%s=%d", m.File, m.Epoch)
	case *messages.LeaderInfo:
		return fmt.Sprintf("epoch %d", m.Epoch)
	case *BeginSync:
		return fmt.Sprintf("epoch %d, from %s to %s", m.Epoch, zxidText(m.Last), zxidText(m.Committed)) +
			when(len(m.Window) > 0 || m.Base != m.Committed, ", in memory %s after %s", proposalsText(m.Window), zxidText(m.Base)) +
			when(len(m.Outstanding) > 0, ", outstanding %s", proposalsText(m.Outstanding)) +
			when(m.Config != 0, ", version %s has %s", zxidText(m.Config), parsedMembersText(m.Members)) +
			when(m.Proposed != "", ", proposed %s", parsedMembersText(m.Proposed)) + when(m.observer, ", as an observer") +
			when(m.ownData, ", with data of its own")
	case movesForLearner:
		return fmt.Sprintf("from %s to %s ", zxidText(m.After), zxidText(m.Last)) + listText(m.Items, func(move messages.SessionMove) string {
			return fmt.Sprintf("session %d to %d", int64(move.Session), move.Server)
		})
	case stage.SessionsMoved:
		return when(m.All, "all") + when(!m.All, "%d", m.Sessions)
	case *SyncSlot:
		return when(m.Granted, "granted") + when(!m.Granted, "denied")
	case *LeaderActive:
		return fmt.Sprintf("epoch %d, %s", m.Epoch, membersText(m.Members))
	case *LearnerReady:
		return fmt.Sprintf("epoch %d", m.Epoch)
	case *DropLearner:
		return when(m.LeftBehind, "left behind ") + when(m.Foreign != 0, "foreign %s ", zxidText(m.Foreign)) + "(" + m.Reason + ")"
	}
	return ""
}

func describeBroadcast(msg any) string {
	switch m := msg.(type) {
	case *messages.Propose:
		return proposalsText(m.Items)
	case *messages.Inform:
		return proposalsText(m.Items)
	case *messages.Committed:
		return proposalsText(m.Items)
	case *messages.Commit:
		return zxidText(m.Zxid)
	case *messages.Offer:
		return zxidText(m.Zxid)
	case *messages.Revalidate:
		return fmt.Sprintf("session %d", int64(m.Session))
	case *messages.Ping:
		return fmt.Sprint(m.Beat) + when(m.Heard != 0, ", heard %d", m.Heard) + when(m.Last != 0, ", committed %s", zxidText(m.Last))
	case *messages.Completions:
		return listText(m.Items, completionText)
	case *messages.RemoteCompletions:
		return listText(m.Items, completionText)
	case confirmed:
		return when(m.err == nil, "at %s", zxidText(m.committed)) + when(m.err != nil, "error: %v", m.err)
	case *messages.Followers:
		return fmt.Sprint(m.Servers) + when(len(m.Observers) > 0, ", observers %v", m.Observers)
	case faultShared:
		return when(m.shared, "yes") + when(!m.shared, "no")
	case *messages.DiskSpace:
		return when(m.Full, "full") + when(!m.Full, "available")
	case *SaveMembers:
		return zxidText(m.Members.Version) + ", " + membersText(m.Members)
	case *MembersCommitted:
		return zxidText(m.Members.Version) + ", " + membersText(m.Members)
	}
	return ""
}

func describeIdentity(msg any) string {
	switch m := msg.(type) {
	case *SaveRoster:
		return rosterText(m.Update)
	case *messages.RosterUpdate:
		return rosterText(*m)
	case *messages.TreeDigest:
		return fmt.Sprintf("%d at %s", m.Sum, zxidText(m.Zxid))
	case *TreeDiffers:
		return when(m.Outvoted, "outvoted ") + "(" + m.Reason + ")"
	case *SaveFeatures:
		return listText(m.Entries, featuresText)
	case featureList:
		return listText(m, featuresText)
	}
	return ""
}

var causeTexts = map[EndCause]string{
	EndedCutOff: "cut-off ", EndedDiskFull: "disk-full ", EndedLeftBehind: "left-behind ", EndedUnreachable: "unreachable ",
	EndedOtherHistory: "other-history ",
}

func describeEnd(msg any) string {
	switch m := msg.(type) {
	case *RoleEnded:
		return when(m.Stalled, "stalled ") + when(m.Resumable, "resumable ") + causeTexts[m.Cause] + "(" + m.Reason + ")"
	case prepOrder:
		return when(m.hold, "pause") + when(!m.hold, "resume (%s)", m.reason)
	case *messages.TransferLeadership:
		return fmt.Sprintf("to %d at %s", m.To, zxidText(m.Zxid)) + when(len(m.Homes) > 0, ", with %d session owners", len(m.Homes))
	case *LeadershipTransferred:
		return describeEnd(&messages.TransferLeadership{To: m.To, Zxid: m.Zxid, Homes: m.Homes})
	case *Finished:
		return "at " + zxidText(m.Zxid)
	}
	return ""
}

func completionText(c messages.Completion) string {
	request := when(c.Ticket&messages.ProvisionalBit != 0, "provisional ") + fmt.Sprintf("request %d", c.Ticket&^messages.ProvisionalBit)
	return request + when(c.Origin != 0, " of server %d", c.Origin) + " after " + zxidText(c.After)
}

func featuresText(e messages.FeatureEntry) string {
	return fmt.Sprintf("%d:%d@%s", e.Server, e.Features, zxidText(e.Version))
}

func membersText(m messages.Membership) string {
	return fmt.Sprint("voters ", m.Voters()) + when(len(m.Observers()) > 0, ", observers %v", m.Observers())
}

func parsedMembersText(text string) string {
	m, err := messages.ParseMembership(text)
	if err != nil {
		return err.Error()
	}
	return membersText(m)
}

// rosterText shows each entry as ID:DIRECTORY, with a "?" if it is not admitted, and with the address if that is not the usual one.
func rosterText(u messages.RosterUpdate) string {
	entries := listText(u.Roster.Entries, func(e messages.RosterEntry) string {
		return fmt.Sprintf("%d:%d", e.Server, uint64(e.Directory)) + when(!e.Admitted, "?") +
			when(e.Address != member(e.Server).Addresses[0].String(), " at %q", e.Address)
	})
	return fmt.Sprintf("#%d, ensemble %d of epoch %d", u.Serial, uint64(u.Roster.Ensemble), u.Roster.Epoch) +
		when(u.Roster.CreatedMs != 0, ", created at %d", u.Roster.CreatedMs) + when(!u.Roster.Confirmed, ", unconfirmed") + " " + entries
}

// printState prints the leader's phase, and how far each learner has come.
func (r *leaderScene) printState(s *step) {
	text := "not established"
	if reason, ended := r.l.Ended(); ended {
		text = "ended (" + remedies.Replace(reason) + ")"
	} else if r.l.Active() {
		text = "established"
	}
	var phases [learnerUp + 1][]messages.ServerID
	r.l.each(func(x *learnerState) { phases[x.phase] = append(phases[x.phase], x.id) })
	for phase, name := range []string{"connected", "promise requested", "promised", "synchronizing", "synchronized", "up to date"} {
		text += when(len(phases[phase]) > 0, "; %s %v", name, phases[phase])
	}
	s.printf("epoch %d, %s", r.l.Epoch(), text)
}

// printStatus prints the status that operators see.
func (r *leaderScene) printStatus(s *step) {
	status := r.l.Status()
	s.printf("proposed %s, committed %s, %d pending syncs", zxidText(status.Proposed), zxidText(status.Committed), status.PendingSyncs)
	for _, x := range status.Learners {
		s.printf("%d: acknowledged %s, silent for %d ms%s", x.ID, zxidText(x.Acked), r.now-x.HeardUs,
			when(x.Synced, ", in sync")+when(x.Observer, ", observer")+when(x.DiskFull, ", disk full"))
	}
}
