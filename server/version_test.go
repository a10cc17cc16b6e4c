package server

import (
	"regexp"
	"runtime/debug"
	"testing"
	"time"
)

// agentsVersion combines what monitoring agents expect of the version line. Datadog reads the numbers up to the first hyphen.
// Metricbeat reads the text before the comma and the date after "built on".
var agentsVersion = regexp.MustCompile(`^(\d+\.\d+\.\d+)-[^,]*, built on (\d{4}-\d\d-\d\d \d\d:\d\d UTC)$`)

// TestVersionText checks that the line has a version and a date, whatever build information is available.
func TestVersionText(t *testing.T) {
	written := time.Date(2026, 5, 6, 7, 8, 9, 0, time.UTC)
	vcs := func(pairs ...string) *debug.BuildInfo {
		info := &debug.BuildInfo{}
		for i := 0; i < len(pairs); i += 2 {
			info.Settings = append(info.Settings, debug.BuildSetting{Key: pairs[i], Value: pairs[i+1]})
		}
		return info
	}
	module := func(version string) *debug.BuildInfo {
		return &debug.BuildInfo{Main: debug.Module{Version: version}}
	}
	commit := []string{"vcs.revision", "0123456789abcdef0123", "vcs.time", "2026-01-02T03:04:05Z"}
	for _, c := range []struct {
		name   string
		info   *debug.BuildInfo
		linked string
		file   time.Time
		want   string
	}{
		{"a clone", vcs(commit...), "", written, "-0123456789ab, built on 2026-01-02 03:04 UTC"},
		{"a changed clone", vcs(append(commit, "vcs.modified", "true")...), "", written, "-0123456789ab-dirty, built on 2026-01-02 03:04 UTC"},
		{"go install of a branch", module("v0.1.1-0.20260203040506-abcdef012345"), "", written, "-abcdef012345, built on 2026-02-03 04:05 UTC"},
		{"go install of a tag", module("v0.1.0"), "", written, ", built on 2026-05-06 07:08 UTC"},
		{"the linker's date", vcs(), "2026-03-04T05:06:07+02:00", written, ", built on 2026-03-04 03:06 UTC"},
		{"-buildvcs=false", module("(devel)"), "", written, ", built on 2026-05-06 07:08 UTC"},
		{"nothing is known", vcs(), "", time.Time{}, ", built on 1970-01-01 00:00 UTC"},
	} {
		got := versionText(factsOf(c.info, c.linked, func() time.Time { return c.file }))
		if want := CompatVersion + "-troupe-" + Version + c.want; got != want {
			t.Errorf("%s: %q, want %q", c.name, got, want)
		}
		if !agentsVersion.MatchString(got) {
			t.Errorf("%s: agents can't read %q", c.name, got)
		}
	}
	if m := agentsVersion.FindStringSubmatch(VersionText()); m == nil || m[2][:4] < "2020" {
		t.Errorf("this test's own version is %q", VersionText())
	}
}
