package freeport

import "testing"

// A reserved port can be listened on, is not handed out again even while unused, and is available again after its release.
func TestReserve(t *testing.T) {
	few := span{32_100, 10} // outside the range that concurrent tests use
	ports, release, err := few.reserve(few.count)
	if err != nil {
		t.Fatal(err)
	}
	for _, port := range ports {
		l, err := listen(port)
		if err != nil {
			t.Fatalf("a reserved port is taken: %v", err)
		}
		_ = l.Close()
	}
	if again, _, err := few.reserve(1); err == nil {
		t.Errorf("port %d was given twice", again[0])
	}
	release()
	if _, release, err = few.reserve(few.count); err != nil {
		t.Fatalf("after the release: %v", err)
	}
	release()
}
