//go:build unix

package page

import (
	"testing"

	"github.com/troupekeeper/troupe/bench/figure"
	"github.com/troupekeeper/troupe/bench/load"
)

func TestBannerQualifiesAPass(t *testing.T) {
	r := &load.Result{Scenario: "w/p", Answers: 1, Seconds: 1}
	if b := OfResults([]*load.Result{r}).banner; b.Verdict != "" {
		t.Errorf("earlier release: got %+v", b)
	}
	r.Verdict, r.ErrorsAllowed, r.Lost, r.Refused = load.VerdictPassed, true, 800, 36
	if b := OfResults([]*load.Result{r}).banner; b.Verdict != "passed (allowed errors: 836)" || b.Ink != inkWarning {
		t.Errorf("allowed errors: got %+v", b)
	}
}

func TestManyRequestTypesAreSplitEvenly(t *testing.T) {
	g := groupsOf([]*load.Result{{Latency: make([]figure.Latency, 11)}})
	if len(g) != 2 || len(g[0].kinds) != 5 || len(g[1].kinds) != 6 || g[0].suffix == g[1].suffix {
		t.Errorf("got %+v", g)
	}
}
