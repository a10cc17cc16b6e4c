package limits

import "testing"

func TestUnusedLimitOfZeroIsNotFull(t *testing.T) {
	for used, want := range []bool{false, true} {
		if u := (QuotaUsage{Unit: "bytes", Used: int64(used)}); u.full() != want {
			t.Errorf("%+v: full is %v", u, !want)
		}
	}
}
