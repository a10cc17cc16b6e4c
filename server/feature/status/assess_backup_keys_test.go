package status

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

func TestBackupKeysAreCompared(t *testing.T) {
	for _, c := range []struct{ leader, followers, want string }{
		{"", "", ""},
		{"a", "a", ""},
		{"a b", "b a", ""},
		{"a b", "b", keyMissing},
		{"a", "", keyMissing},
		{"", "a", notEncrypted},
	} {
		w := newWorld(t, three)
		var want, got []string
		for id := messages.ServerID(1); id <= 3; id++ {
			f := w.facts(id)
			f.Backup.Configured = true
			f.BackupKeys = strings.Fields(c.followers)
			if f.State == Leader {
				f.BackupKeys = strings.Fields(c.leader)
			}
			if (c.want == keyMissing && f.State != Leader) || (c.want == notEncrypted && f.State == Leader) {
				want = append(want, fmt.Sprint(c.want, id, Degraded))
			}
		}
		for _, f := range w.assess(t).Findings {
			if f.Code == keyMissing || f.Code == notEncrypted {
				got = append(got, fmt.Sprint(f.Code, f.Member, f.Severity))
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("%+v: the findings are %v, want %v", c, got, want)
		}
	}
}
