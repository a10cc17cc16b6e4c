package machine

import (
	"runtime/debug"
	"testing"
)

func TestOf(t *testing.T) {
	revision := debug.BuildSetting{Key: "vcs.revision", Value: "0123456789abcdef"}
	for info, want := range map[*debug.BuildInfo]string{
		nil:                                      "",
		{Main: debug.Module{Version: "(devel)"}}: "",
		{Main: debug.Module{Version: "v1.2.3"}}:  "v1.2.3",
		{Settings: []debug.BuildSetting{revision}}:                                       "0123456789ab",
		{Settings: []debug.BuildSetting{revision, {Key: "vcs.modified", Value: "true"}}}: "0123456789ab-dirty",
	} {
		if got := CommitOf(info); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
