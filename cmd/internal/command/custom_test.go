package command

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/cmd/internal/operate"
)

var customBuild = Program{Manual: plain.Manual, Custom: true, Stages: []custom.Spec{{
	ID: "mine", Place: custom.BeforePrep, Policy: custom.Refuse,
	Keys: []custom.Key{{Name: "bytes", Kind: custom.KeyWhole, Default: "5", Max: 10}},
	New: func(*custom.Env) (custom.Stage, error) {
		return custom.StageFunc(func(batch []custom.Item) []custom.Item { return batch }), nil
	},
}}}

func TestOnlyACustomBuildServesWithoutArguments(t *testing.T) {
	for line, want := range map[string]string{"": "serve", "help": "help"} {
		if got := strings.Join(customBuild.withDefaultCommand(strings.Fields(line)), " "); got != want {
			t.Errorf("%q becomes %q, want %q", line, got, want)
		}
	}
	if got := plain.withDefaultCommand(nil); len(got) > 0 {
		t.Errorf("troupe without arguments runs %q, want the help", got)
	}
}

func TestHelpConfigListsOwnStages(t *testing.T) {
	r := cmdtest.RunWith(t, customBuild.NewRoot(), Execute, "serve", "--help-config", "stage.mine")
	if r.Code != 0 || !strings.Contains(r.Stdout, "mine.bytes") {
		t.Error(r)
	}
}

func TestOfflineCommandsDoNotReadTheWebhooksFiles(t *testing.T) {
	dir := t.TempDir()
	file, missing := filepath.Join(dir, "zoo.cfg"), filepath.Join(dir, "missing")
	text := "dataDir=" + dir + "\nclientPort=0\nstages=webhook\nstage.webhook.url=https://hooks.example.com\n" +
		"stage.webhook.secretFile=" + missing + "\nstage.webhook.caFile=" + missing + "\n"
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, warnings, err := operate.LoadConfig(file, nil, nil); err != nil || len(warnings) > 0 {
		t.Errorf("warnings %v, error %v; want neither", warnings, err)
	}
}

func TestConfigurationWithOwnStage(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "zoo.cfg")
	if err := os.WriteFile(file, []byte("clientPort=0\ndataDir="+dir+"\nstages=mine\nstage.mine.bytes=7\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, warnings, err := operate.LoadConfig(file, nil, nil); err != nil || len(warnings) > 0 {
		t.Errorf("an offline command: %v, %v", warnings, err)
	}
	t.Setenv("TROUPE_CHECK_START", "1")
	if code := customBuild.Run([]string{"serve", file}); code != 0 {
		t.Errorf("the check exits with %d in the custom build, want 0", code)
	}
	if code := plain.Run([]string{"serve", file}); code != 2 {
		t.Errorf("the check exits with %d in troupe, want 2", code)
	}
}
