package command

import "os"

// useWritableTempDir sets TMPDIR in a container whose root file system is read-only, unless the user has set it. Commands need a
// temporary file to read a backup from a pipe, for example. The data volume comes first, because /dev/shm is small.
func useWritableTempDir() {
	if os.Getenv("TROUPE_DEFAULTS") == "" || os.Getenv("TMPDIR") != "" {
		return
	}
	if dir := firstWritable(os.TempDir(), "/data", "/dev/shm"); dir != "" && dir != os.TempDir() {
		_ = os.Setenv("TMPDIR", dir) // fails only for an invalid name or value
	}
}

// firstWritable returns the first directory in which a file can be created, or "" if there is none.
func firstWritable(dirs ...string) string {
	for _, dir := range dirs {
		if probe, err := os.CreateTemp(dir, ".troupe-probe-*"); err == nil {
			_ = probe.Close()
			_ = os.Remove(probe.Name())
			return dir
		}
	}
	return ""
}
