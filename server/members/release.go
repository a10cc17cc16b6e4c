package members

import (
	"fmt"
	"slices"
)

// OldestRelease is the oldest release that serves in one ensemble with this one.
const OldestRelease = "0.7"

// Supported reports whether a release, such as "1.2.3", is OldestRelease or later. A text that is not a version counts as supported.
func Supported(release string) bool {
	version := parseRelease(release)
	return version == nil || slices.Compare(version, parseRelease(OldestRelease)) >= 0
}

// parseRelease returns the major and minor version, or nil.
func parseRelease(release string) []int {
	var major, minor int
	if _, err := fmt.Sscanf(release, "%d.%d", &major, &minor); err != nil {
		return nil
	}
	return []int{major, minor}
}
