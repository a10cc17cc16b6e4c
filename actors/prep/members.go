package prep

import (
	"errors"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

var (
	errLeaderBusy          = errors.New("a leadership transfer is in progress, or too many writes are pending")
	errReconfigUnavailable = errors.New("cannot reconfigure: the server has no disk space for its log, or is standalone")
)

// changeMembers validates a reconfiguration requested by this server itself.
func (a *prepActor) changeMembers(m stage.ChangeMembers) {
	e := a.core.ensemble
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
