package zab

import (
	"errors"

	"github.com/troupekeeper/troupe/persistence"
)

var errLeftBehind = errors.New(LeftBehind + ", whose data predates the recovery: " + leftBehindRemedy)

// handleLeftBehind returns the error for a learner that the leader has rejected because of a recovery. Servers whose data directories
// were emptied may find each other before they find the leader, and bootstrap a new ensemble. If that new ensemble holds no nodes yet,
// this server discards its data, so that the next attempt starts with an empty directory.
func (a *learnerActor) handleLeftBehind() error {
	if a.start.InPlace != nil || !a.state.Disposable() {
		return errLeftBehind
	}
	old := a.state
	a.state = nil
	state, err := a.env.Store.Truncate(old, 0, a.env.Runtime.Clock.MonoUs)
	if err != nil {
		return err
	}
	a.state = state
	for _, name := range []string{persistence.AcceptedEpochFile, persistence.CurrentEpochFile} {
		if err := a.env.Store.SetEpoch(name, 0); err != nil {
			return err
		}
	}
	return errors.New("this server bootstrapped a second ensemble that holds no data: discarding it to join the existing ensemble")
}
