//go:build unix

package command

import (
	"os"
	"testing"
)

func TestOpenFilesAreCounted(t *testing.T) {
	const opened = 100
	before := countDescriptors()
	for range opened {
		f, err := os.Open(os.DevNull)
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
	}
	// The garbage collector may close files of earlier tests in the meantime, and the first file makes Go open its poller.
	if added := countDescriptors() - before; before < 0 || added < opened/2 || added > opened*3/2 {
		t.Errorf("the count was %d and has grown by %d, want %d", before, added, opened)
	}
}
