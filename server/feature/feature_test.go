package feature

import (
	"fmt"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/server/internal/access"
)

func TestSetRejectsMistakes(t *testing.T) {
	viewer := Parts{Routes: []Route{{Pattern: "GET /a", Need: access.Viewer}}}
	for want, mistake := range map[string]func(*Set){
		"set Need": func(s *Set) { s.Add(Parts{Routes: []Route{{Pattern: "GET /open"}}}) },
		"before the admin server": func(s *Set) {
			s.Routes()
			s.Add(viewer)
		},
	} {
		t.Run(want, func(t *testing.T) {
			var s Set
			s.Add(viewer)
			defer func() {
				if got := fmt.Sprint(recover()); !strings.Contains(got, want) {
					t.Errorf("the panic is %q", got)
				}
			}()
			mistake(&s)
		})
	}
}
