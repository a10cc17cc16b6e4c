package monitor

import (
	"io/fs"
	"path"
	"strconv"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/persistence/headroom"
)

// throttling reads the time for which a CPU quota has stopped the process's cgroup.
type throttling struct {
	root  fs.FS
	files []string // the cpu.stat of each cgroup that has a quota
	last  time.Duration
}

func newThrottling(root fs.FS) *throttling {
	t := &throttling{root: root}
	for _, dir := range append(headroom.CgroupDirs(root), "sys/fs/cgroup/cpu") { // the last one is a container's cgroup in version 1
		file := path.Join(dir, "cpu.stat")
		if statistic(root, file, "nr_periods") > 0 {
			t.files = append(t.files, file)
		}
	}
	t.since()
	return t
}

// since returns the throttled time since the last call. The kernel adds it up over all CPUs.
func (t *throttling) since() time.Duration {
	var total time.Duration
	for _, file := range t.files {
		total += time.Duration(statistic(t.root, file, "throttled_usec")*1000 + statistic(t.root, file, "throttled_time"))
	}
	added := max(total-t.last, 0)
	t.last = total
	return added
}

// statistic returns a value of a cpu.stat, or 0 if there is none.
func statistic(root fs.FS, file, name string) int64 {
	text, _ := fs.ReadFile(root, file)
	_, value, _ := strings.Cut("\n"+string(text), "\n"+name+" ")
	value, _, _ = strings.Cut(value, "\n")
	n, _ := strconv.ParseInt(value, 10, 64)
	return n
}
