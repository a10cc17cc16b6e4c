package backup

import (
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
	file "github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/backup/lineage"
	"github.com/troupekeeper/troupe/server/config"
)

func TestRetentionByAgeDistrustsTheClock(t *testing.T) {
	day := func(n int) time.Time { return time.Date(2026, 1, n, 0, 0, 0, 0, time.UTC) }
	for _, c := range []struct {
		name string
		days []int // by zxid; the last one is today
		want int
	}{
		{"one expires each day", []int{1, 2, 3, 4, 5, 6, 7}, 1},
		{"the retention was shortened", []int{1, 2, 3, 11, 12, 13, 14}, 3},
		{"the clock has jumped ahead", []int{1, 2, 3, 4, 5, 6, 400}, 1},
		{"the clock stays ahead", []int{1, 2, 3, 4, 5, 400, 401}, 4},
		{"the clock has jumped back", []int{401, 402, 403, 404, 405, 1}, 0},
		{"the clock has jumped back, after a backdated backup", []int{10, 11, -9000, 12, 13, 14, 5}, 0},
		{"the oldest is postdated", []int{400, 1, 2, 11, 12, 13, 14}, 3},
	} {
		var own []lineage.Backup
		for _, n := range c.days {
			own = append(own, lineage.Backup{Info: file.Info{Time: day(n)}})
		}
		if got := expired(config.Retention{Age: 5 * 24 * time.Hour}, own, own[len(own)-1].Info.Time); got != c.want {
			t.Errorf("%s: %d expire, want %d", c.name, got, c.want)
		}
	}
}

func TestWhatGivesWayFirst(t *testing.T) {
	const mib, newest = 1 << 20, messages.Zxid(30)
	for _, c := range []struct {
		name              string
		log, backup, lack int64
		want              string
	}{
		{"large logs", 10 * mib, mib, 15 * mib, "log1 log2"},
		{"large backups", mib, 10 * mib, 15 * mib, "old1 log1 old2"},
		{"logs after the newest backup", 10 * mib, mib, 25 * mib, "log1 log2 log4 log3"},
		{"tiny backups do not help", 10 * mib, 100, 500 * mib, "log1 log2 log4 log3"},
	} {
		logs := []archivedFile{{"log1", c.log, 20}, {"log2", c.log, 30}, {"log3", c.log, 40}, {"log4", c.log, 50}}
		backups := []archivedFile{{"old1", c.backup, 10}, {"old2", c.backup, 20}}
		var names []string
		for _, f := range oldestHistory(logs, backups, newest, func(removed int64) int64 { return c.lack - removed }) {
			names = append(names, f.path)
		}
		if got := strings.Join(names, " "); got != c.want {
			t.Errorf("%s: removes %s, want %s", c.name, got, c.want)
		}
	}
}
