package restore

import (
	"errors"
	"net/http"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/members"
)

func TestCheckMembers(t *testing.T) {
	const bytes = 1 << 30
	enough := capacity{Disk: bytes + spareBytes, Memory: bytes}
	for _, c := range []struct {
		other            members.Answer[capacity]
		warning, refusal string
	}{
		{other: members.Answer[capacity]{Value: enough}},
		{other: members.Answer[capacity]{Value: capacity{Dir: "/d", Disk: bytes, Memory: bytes}}, refusal: "/d on server 2 has"},
		{other: members.Answer[capacity]{Value: capacity{Disk: enough.Disk, Memory: bytes - 1}}, refusal: "of memory available"},
		{other: members.Answer[capacity]{Err: members.ErrUnknownCall}, warning: "server 2 was not checked (its release does not"},
		{other: members.Answer[capacity]{Err: errors.New("connection refused")}, warning: "server 2 was not checked (connection refused)"},
	} {
		c.other.ID = 2
		warnings, err := checkMembers([]members.Answer[capacity]{{ID: 1}, c.other, {ID: 3, Value: enough}}, 1, bytes)
		if text := strings.Join(warnings, ""); (text == "") != (c.warning == "") || !strings.Contains(text, c.warning) {
			t.Errorf("%+v: warnings %q", c, warnings)
		}
		if (err == nil) != (c.refusal == "") ||
			(err != nil && (!strings.Contains(err.Error(), c.refusal) || feature.StatusOf(err) != http.StatusInsufficientStorage)) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
