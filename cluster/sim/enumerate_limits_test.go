package sim

import "slices"

// unavoidable returns the rule by which no design could have prevented the failure of a trial, or "". The manual
// states these limits.
func (s faultScenario) unavoidable(t *faultTrial) string {
	allEmpty := s.faults.count("disks") == len(t.servers) || s.faults.on(0).count("disks", "zoo.cfg") == 2 // server 1 listed only itself
	switch {
	// Nothing on the servers shows that there has been an ensemble.
	case allEmpty && (t.property == bootstrapOnce || s.setup == standaloneSetup):
		return "if all servers in a configuration are empty, they start a new ensemble"

	// The recovery has warned of the loss, which the simulation checks, but no file could show it that the disk still exists.
	case t.property == heldWriteKept && t.ordered != nil && t.keeps(t.visible):
		return "a disk behind an empty mount point counts as lost if it has all of a member's files"

	// The files are the same as after a crash, or after the operator has given up the log. No other server can reveal the difference.
	case t.property == lossIsReported && s.setup == standaloneSetup && (s.faults.count("endOfLog") > 0 || s.faults.hasKind("zeroed")):
		return "a standalone server starts with a short log that it cannot tell from a complete one or a copy"
	}
	return ""
}

func (set faultSet) hasKind(kind string) bool {
	return slices.ContainsFunc(set, func(f placedFault) bool { return f.kind == kind })
}

// on returns the faults of the server with an index.
func (set faultSet) on(server int) faultSet {
	return slices.DeleteFunc(slices.Clone(set), func(f placedFault) bool { return f.server != server })
}
