//go:build unix

package baseline

import (
	"context"
	"testing"
	"time"
)

func TestTimeSync(t *testing.T) {
	dir := t.TempDir()
	l, err := TimeSync(context.Background(), dir, time.Millisecond)
	if err != nil || l.Count < 1 || l.P50US <= 0 {
		t.Errorf("%+v, %v", l, err)
	}
	if _, err := TimeSync(context.Background(), dir+"/missing", time.Millisecond); err == nil {
		t.Error("a folder that does not exist was synced")
	}
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	if _, err := TimeSync(ctx, dir, time.Hour); err == nil {
		t.Error("a cancelled measure gave a figure")
	}
}
