//go:build full

package backup

import (
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/persistence/backup"
)

func TestOriginWarnings(t *testing.T) {
	for want, info := range map[string]backup.Info{
		"": {Ensemble: 10}, "of another ensemble": {Ensemble: 11}, "no ensemble id": {}, "possibly incomplete": {Ensemble: 10, Incomplete: true},
	} {
		if got := strings.Join(originWarnings(info, "000000000000000a"), "\n"); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%+v: %q, want %q", info, got, want)
		}
	}
}
