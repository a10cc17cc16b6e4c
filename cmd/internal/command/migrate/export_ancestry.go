package migrate

import (
	"fmt"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/backup"
)

// checkContinues returns an error if the new export, next, must not replace the previous export, before. For the first export, before
// is the zero value.
func checkContinues(before, next backup.Info) error {
	switch {
	case differentEnsembles(before.Ensemble, next.Ensemble):
		return fmt.Errorf("the server belongs to ensemble %v, but the last export came from ensemble %v: check --server, or export to another "+
			"directory", next.Ensemble, before.Ensemble)
	case next.Zxid < before.Zxid:
		return fmt.Errorf("the server's history ends at zxid %v, before the last export at zxid %v: it is on another branch of the history; "+
			"see troupe status",
			next.Zxid, before.Zxid)
	}
	return nil
}

func differentEnsembles(a, b messages.EnsembleID) bool { return a != 0 && b != 0 && a != b }

// loadStopped loads the data directory that an election would choose: the newest epoch, then the highest zxid. A deposed leader's log
// may be longer, but its tail was never committed.
func (e *exportRun) loadStopped() (best state, err error) {
	var ends []historyEnd
	var chosen historyEnd
	for _, name := range e.data {
		s, err := e.loadDir(name)
		if err != nil {
			return state{}, err
		}
		end := historyEnd{from: s.from, ensemble: s.ensemble, last: s.tree.LastZxid()}
		if end.recovery, err = persistence.RecoveryMarkOf(s.tree); err != nil {
			return state{}, err
		}
		ends = append(ends, end)
		if best.tree == nil || s.epoch > best.epoch || s.epoch == best.epoch && end.last > chosen.last {
			best, chosen = s, end
		}
	}
	for _, end := range ends {
		if err := chosen.supersedes(end); err != nil {
			return state{}, err
		}
		if m := chosen.recovery; m != nil && end.last > m.LastZxid && end.last.Epoch() < m.Epoch {
			e.warn(fmt.Sprintf("%s continues to %v on a branch that a recovery abandoned after zxid %v; those transactions are not exported",
				end.from, end.last, m.LastZxid))
		}
	}
	if len(e.data) > 1 {
		best.myID = nil // the export is meant for all members
	}
	return best, nil
}

// historyEnd is where the history in a data directory ends.
type historyEnd struct {
	from     string
	ensemble messages.EnsembleID
	last     messages.Zxid
	recovery *messages.RecoveryMark // the most recent recovery; nil if there was none
}

// supersedes returns nil if the other history is an ancestor of h, or a branch that h abandoned in a recovery. Otherwise it returns an
// error.
func (h historyEnd) supersedes(other historyEnd) error {
	ours, theirs := h.recovery, other.recovery
	switch {
	case differentEnsembles(h.ensemble, other.ensemble):
		return fmt.Errorf("%s belongs to ensemble %v and %s to ensemble %v: pass --data for one ensemble only",
			h.from, h.ensemble, other.from, other.ensemble)
	case theirs != nil && (ours == nil || theirs.Epoch != ours.Epoch && theirs.Epoch > ours.LastZxid.Epoch()):
		return fmt.Errorf("%s and %s have different histories since a recovery after %v: pass --data only for the directory whose history you "+
			"want to keep",
			h.from, other.from, theirs.LastZxid)
	}
	return nil
}
