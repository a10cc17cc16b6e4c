package config

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"
)

const pathBaseKey = "paths.relativeTo"

// serviceConfigDir is the directory of the systemd service's configuration, to which the service cannot write. Tests replace it.
var serviceConfigDir = "/etc/troupe"

// serviceDir returns the directory in which the systemd service may write the files that a key names, or "" if it only reads them.
func serviceDir(name string) string {
	switch {
	case name == "dataDir" || name == "dataLogDir" || name == "backup.dir":
		return "/var/lib/troupe"
	case name == "log.file" || strings.HasPrefix(name, "stage.") && strings.HasSuffix(name, ".file"):
		return "/var/log/troupe"
	}
	return ""
}

// resolvePaths makes the relative paths in the configuration file absolute if paths.relativeTo=config. The result depends only on the
// location of the file, not on the environment, so that an offline command finds the same data as the service. Paths in flags and
// environment variables stay relative to the working directory.
func (l *loader) resolvePaths() {
	if l.in.path == "" || !strings.EqualFold(l.entries[pathBaseKey].value, "config") {
		return
	}
	dir, err := filepath.Abs(filepath.Dir(l.in.path))
	if err != nil {
		l.fail(pathBaseKey, "cannot determine the directory of the configuration file: "+err.Error())
		return
	}
	inService := sameDirectory(dir, serviceConfigDir)
	for _, name := range l.sortedNames() {
		entry := l.entries[name]
		if !l.isPath(name) || entry.origin.kind != originFile || entry.value == "" || filepath.IsAbs(entry.value) ||
			expandsProperties(name, entry.value) || strings.HasPrefix(entry.value, "file:") || strings.Contains(entry.value, "://") {
			continue
		}
		base := dir
		if inService {
			base = cmp.Or(serviceDir(name), dir)
		}
		full := filepath.Join(base, entry.value)
		if literalPath.MatchString(entry.value) {
			l.warn(entry.origin, entry.key, literalPathRemark(full))
		}
		if name == "backup.dir" {
			l.cfg.writtenBackupDir = entry.value
		}
		entry.value, entry.resolved = full, true
		l.entries[name] = entry
	}
}

func (l *loader) isPath(name string) bool {
	return l.keys[name].path || (l.keys[name] == stageFamily && (strings.HasSuffix(name, ".file") || strings.HasSuffix(name, "File")))
}

// expandsProperties reports whether a path contains Java properties that are expanded when the file is opened.
func expandsProperties(name, path string) bool {
	return name == "java.security.auth.login.config" && strings.Contains(path, "${")
}

func sameDirectory(a, b string) bool {
	first, errA := os.Stat(a)
	second, errB := os.Stat(b)
	return errA == nil && errB == nil && os.SameFile(first, second)
}
