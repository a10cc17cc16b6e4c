package connection

import "testing"

// Only large requests count, from the time they are read until they are answered.
func TestLargeRequestsCountUntilTheyAreAnswered(t *testing.T) {
	var in input
	for i, step := range []struct{ request, replies, want int }{
		{request: 100},
		{request: 100_000, want: 100_000},
		{request: largeRequest, want: 100_000 + largeRequest},
		{request: largeRequest - 1, want: 100_000 + largeRequest},
		{replies: 1, want: 100_000 + largeRequest},
		{replies: 1, want: largeRequest},
		{replies: 2},
		{request: 50_000, want: 50_000},
		{replies: 1},
	} {
		if step.request > 0 {
			in.request(step.request, false)
		}
		in.replies(int32(step.replies))
		if in.bytes != step.want {
			t.Errorf("step %d: %d bytes, want %d", i, in.bytes, step.want)
		}
	}
}
