//go:build full

package backup

import (
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/server/feature/restore"
)

func TestOriginRisks(t *testing.T) {
	const id = "000000000000000a"
	used := restore.Destination{Ensemble: id, New: new(false), Serving: true}
	fresh := restore.Destination{Ensemble: id, New: new(true), Serving: true}
	for _, c := range []struct {
		info   backup.Info
		target restore.Destination
		want   string
	}{
		{backup.Info{Ensemble: 10}, used, ""},
		{backup.Info{Ensemble: 11}, used, "of another ensemble"},
		{backup.Info{}, used, "no ensemble id"},
		{backup.Info{Ensemble: 10, Incomplete: true}, used, "possibly incomplete"},
		{backup.Info{Ensemble: 11}, fresh, ""},
		{backup.Info{}, fresh, ""},
		{backup.Info{Ensemble: 11, Incomplete: true}, fresh, "possibly incomplete"},
		{backup.Info{Ensemble: 10}, restore.Destination{Ensemble: id}, ""},
		{backup.Info{Ensemble: 11}, restore.Destination{Ensemble: id}, "may be a rebuild"},
		{backup.Info{Ensemble: 11}, restore.Destination{}, "reports no id"},
	} {
		got := strings.Join(originRisks("b", c.info, c.target), "\n")
		if !strings.Contains(got, c.want) || (c.want == "" && got != "") {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
