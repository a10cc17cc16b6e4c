//go:build full

package migrate

import (
	"testing"
	"time"
)

// TestPace checks that the rate holds over ten seconds for any node size, and that no burst follows a pause.
func TestPace(t *testing.T) {
	for _, c := range []struct {
		rate, weight float64
		want         int
	}{{1, 1, 11}, {1000, 1, 10_000}, {1000, 64, 156}, {100_000, 1, 1_000_000}} {
		begin := time.UnixMilli(1_800_000_000_000)
		p := readPace{rate: c.rate}
		sent := 0
		now := begin
		p.wait(now)
		now = now.Add(time.Hour)
		for end := now.Add(10 * time.Second); now.Before(end); {
			if wait := p.wait(now); wait > 0 {
				now = now.Add(wait)
				continue
			}
			p.spend(c.weight)
			sent++
		}
		if sent < c.want*97/100 || sent > c.want*103/100+1 {
			t.Errorf("rate %v, weight %v: %d nodes in 10 s, want %d", c.rate, c.weight, sent, c.want)
		}
	}
}
