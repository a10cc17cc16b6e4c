//go:build unix && !linux && !darwin

package lock

// processTable returns nil on this system, where a job consists only of the command's process group.
func processTable(int) []entry { return nil }

func readEntry(int) (entry, bool) { return entry{}, false }
