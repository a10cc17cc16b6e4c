//go:build full && unix

package scenario

import (
	"context"
	"testing"

	"github.com/troupekeeper/troupe/bench/internal/benchtest"
	"github.com/troupekeeper/troupe/bench/internal/owned"
	"github.com/troupekeeper/troupe/bench/load"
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

// Clean deletes everything that benchmarks have created below the keyspace's root, regardless of the number of keys. It deletes the root
// and its ancestors only if a benchmark has created them. Other nodes remain, which is not an error.
func Clean(ctx context.Context, cfg load.Config) error {
	return withConn(cfg, "clean", func(c *owned.Conn) error {
		_, err := c.Remove(ctx, cfg.Keys.Root)
		return err
	})
}
