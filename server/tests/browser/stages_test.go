//go:build browser

package browser

import (
	"errors"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/servertest"
)

// TestOverviewListsStages shows a healthy stage, one that fails, and one that a member lacks.
func TestOverviewListsStages(t *testing.T) {
	working := func(*custom.Env) (custom.Stage, error) {
		return custom.StageFunc(func(batch []custom.Item) []custom.Item { return batch }), nil
	}
	broken := func(*custom.Env) (custom.Stage, error) { return nil, errors.New("the <b>index</b> is unreachable") }
	s := open(t, servertest.Options{Voters: 3, Change: func(m *servertest.Member, o *server.Options) {
		o.Stages = []custom.Spec{{ID: "naming", Version: "1.4.0", Place: custom.BeforePrep, New: working}}
		if m.ID == 2 {
			o.Stages = append(o.Stages, custom.Spec{ID: "search-index", Place: custom.AfterCommit, Policy: custom.PassOn, New: broken})
		} else {
			o.Stages = append(o.Stages, custom.Spec{ID: "tenants", Place: custom.BeforeRequest, New: working})
		}
	}})
	s.visit("/")
	for _, text := range []string{
		"Degraded", "naming 1.4.0", "before-prep", "off (runs on the leader)", "not enabled",
		"Stage tenants is enabled on servers 1, 3 but not on server 2", "the <b>index</b> is unreachable",
	} {
		s.see(text)
	}
	s.await(`document.querySelectorAll(".member-stages .dot.bad").length === 1`)
	s.await(`document.querySelectorAll(".member-stages tbody tr").length === 3`)
	s.see("servers 1, 3: up · server 2: not enabled")
	do(s.tab, "use a phone's width", chromedp.EmulateViewport(375, 700))
	s.await(`document.documentElement.scrollWidth <= 375`)
}
