//go:build unix

package bottleneck

import (
	"fmt"
	"testing"
)

func TestUsageNeedsTwoReadingsOfOneProcess(t *testing.T) {
	members := func(readings ...totals) (list []member) {
		for i, reading := range readings {
			list = append(list, member{ID: i + 1})
			list[i].Facts.Totals = reading
		}
		return list
	}
	first := totals{StartedMs: 1, AtUS: 1e6, CPUUS: 1e6, Writes: 100, Fsyncs: 10, WrittenBytes: 1 << 20}
	later := totals{StartedMs: 1, AtUS: 3e6, CPUUS: 2e6, Writes: 612, Fsyncs: 210, WrittenBytes: 5 << 20}
	restarted := totals{StartedMs: 2, AtUS: 3e6, Writes: 612, Fsyncs: 210}
	reset := totals{StartedMs: 1, AtUS: 3e6, Writes: 612, Fsyncs: 5}
	var absent totals
	var d diagnoses
	d.addMembers(members(first, first, first, first, absent, absent), members(later, restarted, reset, absent, later, absent, later))
	const want = "[server 1: 0.50 cores, 100 fsyncs/s, 2.0 MiB/s to disk, 8.0 KiB per write]"
	if got := fmt.Sprint(d.usage); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
