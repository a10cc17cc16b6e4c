package cluster

import (
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// epochs holds Zab's two persistent epochs. The accepted field (acceptedEpoch) is the newest epoch that this server has promised to
// follow. The current field (currentEpoch) is the newest epoch whose leader's history this server has adopted. Each epoch is stored in
// its own file.
type epochs struct{ accepted, current uint32 }

// read loads both epochs. last is the last zxid in the log.
func (e *epochs) read(store *persistence.Store, last messages.Zxid) (err error) {
	e.accepted, e.current, err = store.Epochs(last)
	return err
}

// save makes one of the epochs durable.
func (e *epochs) save(store *persistence.Store, file string, epoch uint32) error {
	if err := store.SetEpoch(file, epoch); err != nil {
		return err
	}
	if file == persistence.AcceptedEpochFile {
		e.accepted = epoch
	} else {
		e.current = epoch
	}
	return nil
}
