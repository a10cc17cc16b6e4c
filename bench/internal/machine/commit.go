package machine

import (
	"cmp"
	"runtime/debug"
)

// UnknownCommit is shown for a binary that has no record of its commit.
const UnknownCommit = "unknown"

// CommitOf returns the abbreviated commit, with the suffix "-dirty" if there were local changes. It returns the module version if the build
// recorded no commit, and "" if it recorded neither or info is nil.
func CommitOf(info *debug.BuildInfo) string {
	if info == nil {
		return ""
	}
	const digits = 12
	var commit, suffix string
	for _, s := range info.Settings {
		switch {
		case s.Key == "vcs.revision":
			commit = s.Value[:min(digits, len(s.Value))]
		case s.Key == "vcs.modified" && s.Value == "true":
			suffix = "-dirty"
		}
	}
	if commit == "" && info.Main.Version != "(devel)" {
		return info.Main.Version
	}
	return commit + suffix
}

// CommitLines returns a line for each subject with its version and, if it has one, its commit.
func CommitLines(subjects []string, versions, commits map[string]string) []string {
	var lines []string
	for _, name := range subjects {
		line := name + ": " + cmp.Or(versions[name], UnknownCommit)
		if commits[name] != "" {
			line += ", commit " + commits[name]
		}
		lines = append(lines, line)
	}
	return lines
}
