package restore

import (
	"errors"
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/server/members"
)

func TestProblemsAreSaidOnce(t *testing.T) {
	none := errors.New("there is no audit log")
	all := []members.Answer[int]{{ID: 1, Err: none}, {ID: 2, Err: errors.New("server 2: there is no audit log")}}
	if got := problems(all); !slices.Equal(got, []string{"there is no audit log"}) {
		t.Errorf("all say the same: %q", got)
	}
	want := []string{"server 4: away", "server 1, 2: there is no audit log"}
	all = append(all, members.Answer[int]{ID: 3}, members.Answer[int]{ID: 4, Err: errors.New("away")})
	if got := problems(all); !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}
