package final

import (
	"errors"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// TakeSnapshot asks the snapshotter for a snapshot of the current state, whether or not one is due. The snapshotter calls Done exactly
// once, synchronously, with the snapshot or an error.
type TakeSnapshot struct {
	Done func(*TakenSnapshot, error)
}

// TakenSnapshot is a durable snapshot. The receiver must close File, which stays readable even if the snapshot is purged.
type TakenSnapshot struct {
	File    disk.File // positioned at the start
	Summary tree.Summary
	Time    int64 // time of the captured state, in Unix milliseconds
}

var (
	errStopped = errors.New("the server stopped or changed its role before the snapshot was written")
	errNoLog   = errors.New("an observer without a log (syncEnabled=false) does not write snapshots")
)

// take queues a request for a snapshot. A snapshot that is already in progress is older than the request, so the request waits for the
// next snapshot.
func (a *snapshotterActor) take(ctx actor.Context, m TakeSnapshot) {
	if a.env.NoLog {
		m.Done(nil, errNoLog)
		return
	}
	a.wanted = append(a.wanted, m)
	a.consider(ctx)
}

// deliver hands the snapshot to all callers that requested it.
func (a *snapshotterActor) deliver(path string, about tree.Summary) {
	served := a.served
	a.served = nil
	for _, m := range served {
		f, err := a.env.Store.OpenFile(path)
		if err != nil {
			m.Done(nil, err)
			continue
		}
		m.Done(&TakenSnapshot{File: f, Summary: about, Time: a.begun}, nil)
	}
}

// reject fails all pending requests with err.
func (a *snapshotterActor) reject(err error) {
	waiting := append(a.served, a.wanted...)
	a.served, a.wanted = nil, nil
	for _, m := range waiting {
		m.Done(nil, err)
	}
}
