package stages

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disktest"
)

// checkCounter counts the checks for cancellation, of which a search makes one for each block.
type checkCounter struct {
	context.Context //nolint:containedctx // it is a context
	checks          int
}

func (c *checkCounter) Err() error {
	c.checks++
	return nil
}

func TestAuditSearchStopsAtTheLastLine(t *testing.T) {
	line := func(user string) string {
		return "INFO audit: session=0xa\tuser=" + user + "\tip=::1\toperation=create\n"
	}
	trail := &AuditTrail{path: filepath.Join(t.TempDir(), "audit")}
	older := strings.Repeat(line("old"), 60_000)
	for cut := 0; cut < 70; cut += 7 { // moves the last line across the start of a block
		disktest.Must(t, os.WriteFile(trail.path, []byte(older+line("new")+strings.Repeat("x", 1<<20-cut)), 0o600))
		ctx := &checkCounter{Context: t.Context()}
		got, err := trail.Sessions(ctx, []messages.SessionID{0xa})
		if err != nil || !slices.Equal(got, []AuditedSession{{"0xa", "new", "::1"}}) || ctx.checks > 2 {
			t.Errorf("cut %d: %v after %d blocks: %v", cut, got, ctx.checks, err)
		}
	}
	if got, err := trail.Sessions(t.Context(), []messages.SessionID{0xa, 0xb}); err != nil || len(got) != 1 {
		t.Errorf("with an unknown session: %v, %v", got, err)
	}
}
