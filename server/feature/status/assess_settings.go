package status

import (
	"maps"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages"
)

// settingsDiffer is the code of the finding that members differ in a setting that they should share.
const settingsDiffer = "settings_differ"

// compareSettings reports each setting in which the members differ. A member that does not report a setting is not compared.
func (a *assessment) compareSettings(all []*Member) {
	keys := map[string]string{}
	for _, m := range all {
		maps.Copy(keys, m.Facts.Security.shared)
	}
	advice := "give all of them the same value, and restart them"
	if slices.ContainsFunc(all, func(m *Member) bool { return m.Facts.fullRelease() != all[0].Facts.fullRelease() }) {
		advice = "if their files agree, the releases have different defaults, so finish the upgrade; otherwise " + advice
	}
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		values, groups := groupBy(all, func(m *Member) string {
			if strings.HasPrefix(key, "backup.") && m.Role == messages.Observer.String() { // only a leader saves backups
				return ""
			}
			return m.Facts.Security.shared[key]
		})
		if len(groups) < 2 {
			continue
		}
		severity, consequence := Note, ""
		switch {
		case key == "audit.enable":
			severity, consequence = Degraded, ", so the audit log is incomplete"
		case key == "backup.dir" && slices.ContainsFunc(values, func(dir string) bool { return !isAbsolute(dir) }):
			// Absolute paths alone may be one share at different mount points. A directory of the service is reported as a relative one.
			severity, consequence = Degraded, ", so the location of the backups depends on the leader"
		}
		a.find(settingsDiffer, severity, 0, "the members differ in %s (%s)%s: %s", key, describeGroups(values, groups), consequence, advice)
	}
}

// isAbsolute reports whether a path is absolute on the member that has reported it, which may run another operating system.
func isAbsolute(path string) bool {
	return strings.HasPrefix(path, "/") || strings.Contains(path, `:\`)
}
