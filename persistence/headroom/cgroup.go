package headroom

import (
	"io/fs"
	"path"
	"strconv"
	"strings"
)

// mountEscapes reverses the escapes of /proc/self/mountinfo.
var mountEscapes = strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`)

// cgroupHigh returns the lowest memory.high of the process's cgroup and its visible ancestors, or 0 if none is set. Above that limit the
// kernel throttles the process, which stalls a server without swap. Only cgroup v2 has it.
func cgroupHigh(root fs.FS) (bytes uint64) {
	for _, dir := range CgroupDirs(root) {
		text, _ := fs.ReadFile(root, path.Join(dir, "memory.high")) // missing without the memory controller
		if n, err := strconv.ParseUint(strings.TrimSpace(string(text)), 10, 64); err == nil && n > 0 && (bytes == 0 || n < bytes) {
			bytes = n
		}
	}
	return bytes
}

// CgroupDirs returns the directories of the process's cgroup and its visible ancestors in cgroup v2, relative to root.
func CgroupDirs(root fs.FS) (dirs []string) {
	groups, _ := fs.ReadFile(root, "proc/self/cgroup") // these files exist only on Linux
	mounts, _ := fs.ReadFile(root, "proc/self/mountinfo")
	_, group, _ := strings.Cut("\n"+string(groups), "\n0::")
	group, _, _ = strings.Cut(group, "\n")
	for line := range strings.Lines(string(mounts)) {
		fields := strings.Fields(line)
		if len(fields) < 5 || !strings.Contains(line, " - cgroup2 ") {
			continue
		}
		top, mountPoint := strings.TrimSuffix(mountEscapes.Replace(fields[3]), "/"), mountEscapes.Replace(fields[4])
		below, ok := strings.CutPrefix(group+"/", top+"/")
		if !ok || group == "" || strings.HasPrefix(below, "../") { // the mount shows another part of the hierarchy
			continue
		}
		for dir := path.Clean("/" + below); ; dir = path.Dir(dir) {
			dirs = append(dirs, path.Join(".", mountPoint, dir))
			if dir == "/" {
				break
			}
		}
	}
	return dirs
}
