package backup

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/persistence/backup/encryption"
	"github.com/troupekeeper/troupe/server/feature"
)

// reloadInterval is how often the key file is read.
const reloadInterval = 5 * time.Second

// WatchKeys reloads backup.keyFile, and reports if that fails.
func WatchKeys(env *feature.Env, keys *encryption.Keys) feature.Parts {
	if keys == nil {
		return feature.Parts{}
	}
	var failure atomic.Pointer[error]
	task := feature.StartTask(env.Runtime, feature.TaskOptions{Name: "backup-keys", Interval: reloadInterval, Run: func(context.Context) {
		before := keys.IDs()
		if err := keys.Reload(); err != nil {
			failure.Store(&err)
			return
		}
		failure.Store(nil)
		if ids := keys.IDs(); !slices.Equal(before, ids) {
			env.Runtime.Log.Info().Str("component", "backup").Strs("backup_keys", ids).Msg("reloaded backup.keyFile")
		}
	}})
	return feature.Parts{Stop: task.Stop, Findings: func() []feature.Finding {
		err := failure.Load()
		if err == nil {
			return nil
		}
		return []feature.Finding{{
			Code: "backup_key_missing", Degraded: true,
			Text: "it keeps its previous keys, and would not start again, because backup.keyFile cannot be reloaded: " +
				text.Printable((*err).Error()),
		}}
	}}
}

// lockedFiles reports that this server cannot decrypt some of the ensemble's files. That is only a note unless it performs the restores.
func lockedFiles(schedule *Schedule) []feature.Finding {
	err := schedule.KeyError()
	if err == nil {
		return nil
	}
	f := feature.Finding{
		Code: "backup_key_missing", Degraded: schedule.o.Leads(),
		Text: "it can neither restore nor remove some files in backup.dir: " + text.Printable(err.Error()),
	}
	if f.Degraded && schedule.o.Keys == nil {
		f.Code = "backup_not_encrypted"
		f.Text = "it saves backups unencrypted, and can neither restore nor remove the encrypted ones: " + text.Printable(err.Error())
	}
	return []feature.Finding{f}
}
