package lock

import "golang.org/x/sys/unix"

// processTable returns all processes, or nil if a sandbox hides them.
func processTable(int) (table []entry) {
	all, _ := unix.SysctlKinfoProcSlice("kern.proc.all")
	for i := range all {
		table = append(table, entryOf(&all[i]))
	}
	return table
}

// readEntry returns false if the process does not exist.
func readEntry(pid int) (entry, bool) {
	info, err := unix.SysctlKinfoProc("kern.proc.pid", pid)
	if err != nil {
		return entry{}, false
	}
	return entryOf(info), true
}

func entryOf(info *unix.KinfoProc) entry {
	const zombie = 5 // SZOMB
	return entry{
		identity: identity{int(info.Proc.P_pid), info.Proc.P_starttime.Nano()},
		parent:   int(info.Eproc.Ppid), group: int(info.Eproc.Pgid), zombie: info.Proc.P_stat == zombie,
	}
}
