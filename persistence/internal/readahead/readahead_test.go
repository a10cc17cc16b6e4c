package readahead

import "testing"

func TestBatchesComeInOrderAndAgain(t *testing.T) {
	const batches = 50
	filled, seen := 0, map[*int]bool{}
	b := Start(func(n *int) bool {
		filled++
		*n = filled
		return filled < batches
	})
	want := 0
	for n := range b.Full {
		if want++; *n != want {
			t.Fatalf("batch %d came in place of %d", *n, want)
		}
		seen[n] = true
		b.Free <- n
	}
	if want != batches || len(seen) != ahead {
		t.Errorf("%d batches came in %d places, want %d in %d", want, len(seen), batches, ahead)
	}
}
