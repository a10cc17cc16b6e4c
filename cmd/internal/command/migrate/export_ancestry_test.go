//go:build full

package migrate

import (
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/backup"
)

func TestExportFollowsOneHistory(t *testing.T) {
	first := &messages.RecoveryMark{Epoch: 2 << 16, LastZxid: messages.MakeZxid(1, 5)}
	sibling := &messages.RecoveryMark{Epoch: 2<<16 + 9, LastZxid: messages.MakeZxid(1, 7)}
	second := &messages.RecoveryMark{Epoch: 4 << 16, LastZxid: messages.MakeZxid(first.Epoch, 5)}
	for name, c := range map[string]struct {
		err error
		ok  bool
	}{
		"another ensemble":    {historyEnd{ensemble: 1}.supersedes(historyEnd{ensemble: 2}), false},
		"no id yet":           {historyEnd{ensemble: 1}.supersedes(historyEnd{}), true},
		"a lost member":       {historyEnd{recovery: first}.supersedes(historyEnd{}), true},
		"an earlier recovery": {historyEnd{recovery: second}.supersedes(historyEnd{recovery: first}), true},
		"a separate recovery": {historyEnd{recovery: sibling}.supersedes(historyEnd{recovery: first}), false},
		"a later export":      {checkContinues(backup.Info{Zxid: 5}, backup.Info{Ensemble: 1, Zxid: 6}), true},
		"an older state":      {checkContinues(backup.Info{Zxid: 5}, backup.Info{Zxid: 4}), false},
		"a replaced ensemble": {checkContinues(backup.Info{Ensemble: 1, Zxid: 5}, backup.Info{Ensemble: 2, Zxid: 6}), false},
	} {
		if (c.err == nil) != c.ok {
			t.Errorf("%s: %v", name, c.err)
		}
	}
}
