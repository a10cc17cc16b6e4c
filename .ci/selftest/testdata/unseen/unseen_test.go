package unseen

import (
	"testing"

	"example.com/small/actors/actortest/testinput"
)

func TestWithoutRun(t *testing.T) {
	if _, err := testinput.Build("example.com/small/cmd/troupe"); err != nil {
		t.Fatal(err)
	}
}

func TestRandomSeed(*testing.T) { testinput.Uncached() }
