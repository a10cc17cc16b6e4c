package headroom

import (
	"testing"
	"testing/fstest"
)

func TestCgroupHigh(t *testing.T) {
	const mount = "30 20 0:26 / /cg rw - cgroup2 cgroup2 rw\n"
	for name, c := range map[string]struct {
		group, mounts string
		high          map[string]string
		want          uint64
	}{
		"own":       {"0::/a/b\n", mount, map[string]string{"cg/a/b": "100\n", "cg/a": "200\n"}, 100},
		"parent":    {"0::/a/b\n", mount, map[string]string{"cg/a/b": "max\n", "cg/a": "200\n", "cg/c": "1\n"}, 200},
		"container": {"0::/\n", mount, map[string]string{"cg": "300\n"}, 300},
		"hybrid":    {"4:memory:/x\n0::/a\n", "29 20 0:25 / /v1 rw - cgroup cgroup rw,memory\n" + mount, map[string]string{"cg/a": "5\n"}, 5},
		"subtree":   {"0::/a/b\n", `30 20 0:26 /a /c\040g rw - cgroup2 cgroup2 rw`, map[string]string{"c g/b": "7\n"}, 7},
		"elsewhere": {"0::/ab\n", "30 20 0:26 /a /cg rw - cgroup2 cgroup2 rw", map[string]string{"cg": "7\n"}, 0},
		"outside":   {"0::/../x\n", mount, map[string]string{"cg": "7\n"}, 0},
		"version 1": {"4:memory:/a\n", mount, map[string]string{"cg": "7\n"}, 0},
	} {
		root := fstest.MapFS{"proc/self/cgroup": {Data: []byte(c.group)}, "proc/self/mountinfo": {Data: []byte(c.mounts)}}
		for dir, text := range c.high {
			root[dir+"/memory.high"] = &fstest.MapFile{Data: []byte(text)}
		}
		if got := cgroupHigh(root); got != c.want {
			t.Errorf("%s: got %d, want %d", name, got, c.want)
		}
	}
}
