package status

import (
	"slices"
	"testing"
)

// TestCourseOfServersThatBeganAtDifferentTimes checks that histories of different lengths are aligned at the newest value.
func TestCourseOfServersThatBeganAtDifferentTimes(t *testing.T) {
	ms := func(v float64) *float64 { return &v }
	early, late := newCourse(), newCourse()
	for i := range courseKept + 5 {
		early.add(Load{Reads: Rate{PerSecond: float64(i), P99Millis: ms(2)}})
	}
	late.add(Load{Reads: Rate{PerSecond: 1000, P99Millis: ms(1)}, Writes: Rate{PerSecond: 3}})
	all := newCourse()
	all.join(&late)
	all.join(&early)
	if n := len(all.Reads); n != courseKept || all.Reads[0] != 5 || all.Reads[n-1] != 1000+courseKept+4 || all.Reads[n-2] != courseKept+3 {
		t.Errorf("reads: %v", all.Reads)
	}
	if slices.Max(all.ReadP99Ms) != 2 || all.Writes[courseKept-1] != 3 || len(early.Reads) != courseKept || early.Reads[0] != 5 {
		t.Errorf("got %+v and %+v", all, early)
	}
}
