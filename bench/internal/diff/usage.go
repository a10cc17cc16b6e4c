//go:build unix

package diff

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/troupekeeper/troupe/bench/internal/machine"
	"github.com/troupekeeper/troupe/bench/load"
)

// processes names the server processes whose usage a result includes.
func processes(r *load.Result) (names []string) {
	for _, o := range r.Origins {
		for _, pid := range o.ServerPIDs {
			names = appendMissing(names, fmt.Sprint(o.Host, " ", pid))
		}
	}
	return names
}

// addUsage sets the server's usage, the CPU usage of other processes and the warnings in the merged result m.
func addUsage(m *load.Result, parts []*load.Result) {
	for _, r := range parts {
		cores, warnings := foreignCores(r, parts), r.Warnings
		m.ForeignCores = max(m.ForeignCores, cores)
		if r.Disturbed && cores > machine.MaxCores {
			m.Disturbed = true
		}
		if r.Disturbed && len(warnings) > 0 {
			warnings = warnings[1:] // the first warning includes the usage of the other generators
		}
		m.Warnings = appendMissing(m.Warnings, warnings...)
	}
	if m.Disturbed {
		m.Warnings = slices.Insert(m.Warnings, 0, fmt.Sprintf(
			"a merged run was disturbed: other processes used up to %.2f CPU cores; repeat the runs on quiet machines", m.ForeignCores))
	}
	measuring := slices.DeleteFunc(slices.Clone(parts), func(r *load.Result) bool { return r.Server == nil })
	// A result is skipped if earlier ones cover its processes, so those with more processes and a longer time come first.
	slices.SortStableFunc(measuring, func(a, b *load.Result) int {
		return cmp.Or(cmp.Compare(len(processes(b)), len(processes(a))), cmp.Compare(b.Seconds, a.Seconds))
	})
	var counted []string
	var sum load.ServerUsage
	for _, r := range measuring {
		own, before := processes(r), len(counted)
		counted = appendMissing(counted, own...)
		switch added := len(counted) - before; added {
		case 0:
		case len(own):
			sum.Cores += r.Server.Cores
			sum.RSSBefore += r.Server.RSSBefore
			sum.RSSAfter += r.Server.RSSAfter
		default:
			m.MergeNotes = append(m.MergeNotes, "the server's CPU and memory usage are omitted, because the --pid lists overlap partially")
			return
		}
	}
	if len(counted) > 0 {
		sum.CPUUS = sum.Cores * 1e6 * m.Seconds / float64(max(1, m.Answers))
		m.Server = &sum
	}
}

// foreignCores returns r.ForeignCores without the usage of the other merged generators on the same machine.
func foreignCores(r *load.Result, parts []*load.Result) float64 {
	if r.ForeignCores < 0 {
		return r.ForeignCores
	}
	cores := r.ForeignCores
	for _, other := range parts {
		if other != r && len(other.Origins) == 1 && other.Origins[0].Host == r.Origins[0].Host {
			cores -= other.GeneratorCPUUS * other.PerSecond / 1e6
		}
	}
	return max(0, cores)
}
