package main

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/stagetest"
	"github.com/troupekeeper/troupe/messages"
)

// TestSettingsListing runs the lines of the manual that declare and read a number and a duration, and get the time.
func TestSettingsListing(t *testing.T) {
	got := make(chan bool, 1)
	spec := custom.Spec{
		ID: "settings", Place: custom.BeforePrep, Policy: custom.Refuse,
		Keys: []custom.Key{
			{Name: "writes", Kind: custom.KeyWhole, Default: "100", Min: 1, Help: "Writes per period."},
			{Name: "period", Kind: custom.KeyMillis, Default: "1m", Help: "Length of a period."},
		},
		New: func(env *custom.Env) (custom.Stage, error) {
			writes := env.Settings.Whole("writes")    // int64
			period := env.Settings.Duration("period") // time.Duration
			now := time.UnixMilli(env.Clock.WallMs()) // tests control this clock
			got <- writes == 100 && period == time.Minute && now.Year() > 1970
			return custom.StageFunc(func(batch []custom.Item) []custom.Item { return batch }), nil
		},
	}
	if code := stagetest.New(t, stagetest.Options{}, spec).Connect().Create("/a", ""); code != messages.ErrOK || !<-got {
		t.Errorf("the stage has read other values, or the create has failed: %v", code)
	}
	read := func(file string) string {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		return strings.ReplaceAll(string(text), "\t", "")
	}
	_, listing, _ := strings.Cut(read("../../troupe/manual/custom-actors.md"), "### Numbers, durations and the time\n\n```go\n")
	listing, _, _ = strings.Cut(listing, "```")
	if listing == "" || !strings.Contains(read("settings_test.go"), listing) {
		t.Error("the manual page custom-actors does not show the settings of this test")
	}
}
