package prep

import (
	"errors"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
)

var (
	errLeaderBusy          = errors.New("a leadership transfer is in progress, or too many writes are pending")
	errReconfigUnavailable = errors.New("cannot reconfigure: the server has no disk space for its log, or is standalone")
)

// changeMembers validates a reconfiguration requested by this server itself.
func (a *prepActor) changeMembers(m stage.ChangeMembers) {
	e := a.core.ensemble
	if m.Done == nil {
		m.Done = func(messages.Zxid, error) {}
	}
	switch {
	case e == nil:
		m.Done(0, errReconfigUnavailable)
		return
	case a.postpones():
		m.Done(0, errLeaderBusy)
		return
	}
	was := e.Members.Version
	a.rejection = errReconfigUnavailable
	q := jute.ReconfigRequest{Joining: m.Change.Joining, Leaving: m.Change.Leaving, NewMembers: m.Change.Members, ConfigID: m.Change.Expected}
	a.validate([]messages.Request{{Op: messages.OpReconfig, Body: q.Append(nil)}})
	if e.Members.Version == was {
		m.Done(0, a.rejection)
		return
	}
	m.Done(e.Members.Version, nil)
}

// writeMembers stores the membership in the tree at the start of a term, so that clients can read it. It usually restates the membership in
// a reconfiguration, which gives it a version of this epoch. In two cases it writes the text as it is:
//
//   - With reconfigEnabled, a new ensemble keeps the version in the name of its dynamic file.
//   - Without that key, a member of release 0.7 would forget a version at its next start, and then reject learners that have one. The
//     leader restates the membership once that member is upgraded (cluster/zab/member_list.go).
func (a *prepActor) writeMembers() {
	if a.core.ensemble == nil {
		return
	}
	members := a.env.Ensemble.Members
	enabled := a.env.Options.Prep.ReconfigEnabled
	text, committed := a.membersInTree()
	asItIs := a.env.Ensemble.LacksLists
	if enabled {
		asItIs = text == "" && members.Version != 0
	}
	if text == members.String() && members.Version != 0 && (enabled || committed) {
		return
	}
	switch {
	case !asItIs:
		a.validate([]messages.Request{{Op: messages.OpReconfig}})
	case text != members.String():
		body := jute.AppendBuffer(jute.AppendString(nil, messages.ConfigPath), []byte(members.String()))
		a.validate([]messages.Request{{Op: messages.OpSetData, Body: jute.AppendInt(body, -1)}})
	}
}

// membersInTree returns the membership text stored in the tree, or "" if there is none, and whether a reconfiguration has written it.
func (a *prepActor) membersInTree() (text string, reconfigured bool) {
	a.read(func(t *tree.Tree) {
		if n, ok := t.LookupString(messages.ConfigPath); ok {
			text = string(n.Data())
			reconfigured = n.Version() == messages.ReconfigVersion
		}
	})
	return text, reconfigured
}
