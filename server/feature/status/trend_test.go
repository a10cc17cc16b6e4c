package status

import (
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/server/feature"
)

func TestTrend(t *testing.T) {
	const gb = 1 << 30
	for _, c := range []struct {
		name    string
		minutes int64
		free    func(minute int64) int64
		least   int64 // bounds of the growth per hour; -1 if there is no estimate
		most    int64
	}{
		{"five minutes", 5, func(m int64) int64 { return 100*gb - m*gb }, -1, -1},
		{"nothing changes", 600, func(int64) int64 { return 100 * gb }, 0, 0},
		{"steady growth", 600, func(m int64) int64 { return 100*gb - m*gb/60 }, gb * 9 / 10, gb * 11 / 10},
		{"steady growth for half an hour", 30, func(m int64) int64 { return 100*gb - m*gb/10 }, 6 * gb * 9 / 10, 6 * gb * 11 / 10},
		{"a log that is purged each two hours", 3000, func(m int64) int64 { return 100*gb - m%120*gb/60 }, 0, 0},
		{"a log file is reserved", 20, func(m int64) int64 { return 100*gb - m/15*(64<<20) }, 0, 0},
		{"quiet for a day, then fast", 1500, func(m int64) int64 { return 100*gb - max(m-1470, 0)*gb }, 25 * gb, 60 * gb},
		{"a gigabyte long ago", 3000, func(m int64) int64 { return 100*gb - min(m, 1)*gb }, 0, 0},
	} {
		var w trend
		for m := range c.minutes + 1 {
			w.sample(m+7, c.free(m))
			w.sample(m+7, c.free(m)+gb) // the minimum within a minute counts
		}
		growth, known := w.growth()
		if !known {
			growth = -1
		}
		if growth < c.least || growth > c.most {
			t.Errorf("%s: %d bytes an hour, want %d to %d", c.name, growth, c.least, c.most)
		}
		if w.history() != c.minutes {
			t.Errorf("%s: a history of %d minutes", c.name, w.history())
		}
	}
}

func TestForecastCountsTheArchiveAsFree(t *testing.T) {
	for _, dataPerMinute := range []int64{0, 1 << 30} {
		clock, free, archive := actortest.NewClock(), int64(100<<30), int64(50<<30)
		d := disk{free: func() (int64, error) { return free, nil }, reclaimable: func() (int64, bool) { return archive, true }}
		c := &Collector{disks: []disk{d}, env: &feature.Env{Runtime: &engine.Runtime{}}}
		c.env.Runtime.Clock = clock
		for range 30 {
			clock.Advance(time.Minute, func() {})
			free, archive = free-dataPerMinute-1<<30, archive+1<<30
			c.sampleDisks()
		}
		if hours := c.describe(&c.disks[0], 0, free).FullInHours; (hours == nil) != (dataPerMinute == 0) || (hours != nil && *hours != 2) {
			t.Errorf("wrong forecast for %d bytes of data per minute", dataPerMinute)
		}
	}
}

func TestMovingTheBackupsIsNotGrowth(t *testing.T) {
	const gb = 1 << 30
	for name, freedAt := range map[string]int64{"on the same disk": -1, "to another disk": 60, "before the next listing": 58} {
		for _, dataPerMinute := range []int64{0, gb / 4} {
			c, d := &Collector{}, &disk{}
			free, archive := int64(60*gb), int64(20*gb)
			for minute := range int64(120) {
				free -= dataPerMinute
				if minute == freedAt {
					free += 20 * gb
				}
				if minute == 60 {
					archive = 0
				}
				c.addToTrend(d, minute, free, archive)
				growth, known := d.trend.growth()
				if (minute >= 70 && growth != 60*dataPerMinute) || (minute == 60 && known != (freedAt == 60)) {
					t.Fatalf("%s, minute %d: growth %d (known: %t), want %d", name, minute, growth, known, 60*dataPerMinute)
				}
			}
		}
	}
}

func TestBurstToWhichTheBackupsYieldIsGrowth(t *testing.T) {
	const gb = 1 << 30
	c, d := &Collector{}, &disk{}
	for minute := range int64(60) {
		c.addToTrend(d, minute, 60*gb, gb)
	}
	c.addToTrend(d, 60, 5*gb, 0)
	if _, known := d.trend.growth(); !known {
		t.Error("the trend has started again")
	}
}
