//go:build full && unix

package scenario

import (
	"context"
	"testing"

	"github.com/troupekeeper/troupe/bench/internal/benchtest"
)

func TestCleanRemovesEverything(t *testing.T) {
	f := benchtest.StartFake(t, nil)
	cfg := f.Config()
	cfg.Keys.ValueBytes = 100 // the fake server stores no ACLs, which identify short values
	if err := Prepare(context.Background(), cfg); err != nil {
		t.Fatal(err)
	}
	if err := Clean(context.Background(), cfg); err != nil {
		t.Fatal(err)
	}
	if got := f.Paths("/"); got != 0 {
		t.Errorf("%d nodes left", got)
	}
}
