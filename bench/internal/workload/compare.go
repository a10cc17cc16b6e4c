//go:build unix

package workload

import "slices"

// Uses reports whether a step or a mix of the workload contains the named operation. Reactions and the parts of a multi do not count.
func (w *Workload) Uses(operation string) bool {
	for _, ph := range w.phases {
		for _, a := range ph.activities {
			if slices.ContainsFunc(a.ops, func(o *opSpec) bool { return o.kind.String() == operation }) {
				return true
			}
		}
	}
	return false
}

// Strict returns a copy that stops at the first error, regardless of on-error. A run with errors does less work, so its time cannot be
// compared with that of another run. The copy has no thresholds.
func (w *Workload) Strict() *Workload {
	strict := *w
	strict.continueOnError, strict.thresholds = false, nil
	return &strict
}
