//go:build unix

package workload

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
)

// definition returns a digest of the load. Results state the total rate and number of clients, in which the generators of one run may
// differ, so the digest covers only their proportions. Saved results contain it: a new key must leave it unchanged at the key's default.
func (w *Workload) definition() string {
	var lines []string
	add := func(format string, args ...any) { lines = append(lines, fmt.Sprintf(format, args...)) }
	for _, t := range w.trees {
		add("tree %s %v %d %v %d", t.name, t.fanout, t.nameLength, t.size.ranges, t.aclEntries)
	}
	clients, topRate := float64(w.clients()), w.topRate()
	for _, g := range w.groups {
		add("group %s %.9g %d", g.name, float64(g.count)/clients, g.timeout)
	}
	slices.Sort(lines) // the order of a mapping's keys has no meaning
	for _, ph := range w.phases {
		add("phase %t %d", ph.measured, ph.duration)
		unit := 1.0
		if topRate > 0 && ph.followsRate() {
			unit = topRate
		}
		for _, a := range ph.activities {
			add("run %s %d %d %d %.9g %.9g %d %t %t",
				a.group.name, a.weight, a.repeat, a.window, a.rateFrom/unit, a.rateTo/unit, a.rampUp, a.lockstep, a.connect)
			for _, o := range a.ops {
				add("%x", o.digest())
			}
		}
	}
	return fmt.Sprintf("workload %.6x", sha256.Sum256([]byte(strings.Join(lines, "\n"))))
}

func (o *opSpec) digest() [sha256.Size]byte {
	b := fmt.Appendln(nil, o.kind, o.pick, o.count, o.weight, int(o.mode), o.watch, o.recursive)
	if o.tree != nil {
		b = fmt.Appendln(b, o.tree.name)
		if !slices.Equal(o.size.ranges, o.tree.size.ranges) {
			b = fmt.Appendln(b, o.size.ranges)
		}
	}
	for _, inner := range slices.Concat(o.parts, o.reactions) {
		if inner == o {
			b = append(b, "again"...)
		} else {
			b = fmt.Appendf(b, "%x", inner.digest())
		}
	}
	return sha256.Sum256(b)
}
