package server_test

import (
	"bytes"
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/persistence/backup/encryption"
	"github.com/troupekeeper/troupe/persistence/bucket/buckettest"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/server/feature/restore"
	"github.com/troupekeeper/troupe/server/servertest"
)

// archiveAction is an event in the life of an ensemble. Each one comes with writes.
type archiveAction string

const (
	actRestart       archiveAction = "restart"        // the leader restarts and leads again
	actPurgeRestart  archiveAction = "purge+restart"  // it first purges log that is not archived
	actTransfer      archiveAction = "transfer"       // the next member becomes the leader
	actTransferPurge archiveAction = "transfer+purge" // that member purges log that is not archived before its first check
	actRestore       archiveAction = "restore"        // the ensemble returns to its first state
	// The leader purges log while backup.dir is unreachable. The outage ends with the next action, before any schedule has retried.
	actOutage archiveAction = "outage"
	// The archive continues after a gap without a backup, as stored archives may. The next action finds the gap.
	actStoredGap archiveAction = "stored-gap"
)

var archiveActions = []archiveAction{actRestart, actPurgeRestart, actTransfer, actTransferPurge, actRestore, actOutage, actStoredGap}

// TestArchiveSurvivesSequences checks that the newest state can be restored from the leader's backup.dir alone, or that a finding
// reports why not. It runs every pair of actions and, with -long, every sequence of three.
func TestArchiveSurvivesSequences(t *testing.T) {
	slowtest.Mark(t)
	walks := archiveWalks(2)
	if *longFlag {
		walks = slices.Concat(walks, walks, archiveWalks(3)) // every other walk is encrypted, so each pair runs with and without keys
	}
	text, err := encryption.Generate()
	disktest.Must(t, err)
	keys, err := encryption.Parse("test", text)
	disktest.Must(t, err)
	outages := make([]atomic.Bool, len(walks)) // of the walks in the bucket, each of which has its index as its prefix
	buckettest.Start(t).Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		key := cmp.Or(r.URL.Query().Get("prefix"), strings.TrimPrefix(r.URL.Path, "/bucket/"))
		prefix, _, _ := strings.Cut(key, "/")
		i, err := strconv.Atoi(prefix)
		return err == nil && outages[i].Load() && buckettest.Fail(w, http.StatusBadGateway, "Down", errOutage.Error())
	})
	for i, actions := range walks {
		for j, storage := range []archiveStorage{
			{kind: inShare, root: backupDir, outage: new(atomic.Bool)},
			{kind: inSeparate, root: backupDir, outage: new(atomic.Bool)},
			{kind: inBucket, root: fmt.Sprintf("%s/%d", buckettest.URL, i), outage: &outages[i]},
		} {
			name := fmt.Sprintf("%s/%d", storage.kind, i)
			if (i+j)%2 == 0 {
				storage.keys = keys
				name += "-encrypted"
			}
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				w := newArchiveWalk(t, storage)
				for _, action := range actions {
					w.step(action)
				}
			})
		}
	}
}

// archiveWalks returns a de Bruijn sequence, which contains every sequence of actions of the given length, in overlapping parts.
func archiveWalks(length int) (walks [][]archiveAction) {
	all := slices.Repeat(archiveActions[:1], length-1)
	seen := map[string]bool{}
	for extended := true; extended; { // always appending the last action that gives a new sequence misses none
		extended = false
		for _, next := range slices.Backward(archiveActions) {
			if key := fmt.Sprint(all[len(all)-length+1:], next); !seen[key] {
				seen[key] = true
				all = append(all, next)
				extended = true
				break
			}
		}
	}
	size := len(archiveActions) * len(archiveActions)
	for start := 0; start < len(seen); start += size {
		walks = append(walks, all[start:start+size+length-1])
	}
	return walks
}

// step performs an action and checks its consequences.
func (w *archiveWalk) step(action archiveAction) {
	w.done = append(w.done, action)
	w.write((*scheduled).write)
	switch action {
	case actRestart:
		w.restart()
	case actPurgeRestart:
		w.purge()
		w.restart()
	case actTransfer:
		w.transfer()
	case actTransferPurge:
		w.transfer()
		w.purge()
	case actRestore:
		_, err := w.env().Restores.Restore(servertest.Context(w), restore.Request{}, bytes.NewReader(w.original), func(*restore.Report) {})
		disktest.Must(w, err)
		w.awaitLeader()
		clear(w.intact)
		w.lost = false // the log before a restore is not needed for the newest state
	case actOutage:
		w.outage.Store(true)
		w.purge()
		w.wantOutageReported()
		return
	case actStoredGap:
		w.purge()
		w.restart()
		w.write((*scheduled).write)
		w.outage.Store(false)
		w.archiveWithGap()
		w.lost = false // that release did not record the loss
		return
	}
	w.write((*scheduled).write)
	w.outage.Store(false)
	w.wantRestorable()
}

func (w *archiveWalk) restart() {
	w.leader.Restart()
	w.awaitLeader()
	w.newSchedule(w.leader)
}

func (w *archiveWalk) transfer() {
	w.leader = w.ensemble.Members[w.leader.ID%len(w.ensemble.Members)]
	w.awaitLeader()
	w.lost = false // the new leader may still have that log
}

func (w *archiveWalk) purge() {
	w.write((*scheduled).purgeUncopiedLog)
	w.intact[w.dir(w.leader)] = false
	w.lost = true
}
