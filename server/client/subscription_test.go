package client

import (
	"testing"

	"pgregory.net/rapid"
)

func TestUnreadChangesAreBoundedAndEndInTheCurrentStatus(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := &subscription{path: "/a"}
		for _, burst := range rapid.SliceOf(rapid.IntRange(0, 3*maxQueuedChanges)).Draw(t, "bursts") {
			for range burst {
				s.push(DataChanged, "/a")
			}
			for range burst + 1 {
				s.push(Disconnected, "")
				if last := s.queue[len(s.queue)-1]; last != (Change{Disconnected, "/a"}) {
					t.Fatalf("the last change after a disconnect is %v", last)
				}
				s.push(Resync, "")
			}
			if n := len(s.queue); n > maxQueuedChanges+2 || s.queue[n-1].Type != Resync {
				t.Fatalf("%d changes are queued, and the last one is %v", n, s.queue[n-1])
			}
			s.queue = s.queue[rapid.IntRange(0, len(s.queue)).Draw(t, "read"):]
		}
	})
}
