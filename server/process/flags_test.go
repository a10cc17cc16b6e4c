package process

import (
	"strings"
	"testing"

	"github.com/spf13/pflag"
)

func TestRestartDropsRestore(t *testing.T) {
	for _, line := range []string{
		"troupe serve --restore a.backup zoo.cfg", "troupe serve zoo.cfg --restore=a.backup",
		"troupe serve --restore s3://b/p --restore-at 0x5 zoo.cfg --restore-ensemble=1f",
	} {
		if got := strings.Join(withoutRestore(strings.Fields(line)), " "); got != "troupe serve zoo.cfg" {
			t.Errorf("%s restarts as %s", line, got)
		}
	}
}

func TestErrorsNameOnlyFlagsThatExist(t *testing.T) {
	for line, want := range map[string]string{
		"--set tickTime=abc":      `command line: tickTime = "abc"`,
		"--set snap-count=abc":    `command line: snapCount = "abc"`,
		"--admin-port abc":        `command line: admin.serverPort = "abc"`,
		"--client-port abc":       `flag --client-port: clientPort = "abc"`,
		"--myid abc --set myid=1": `flag --myid: myid = "abc"`,
	} {
		set := pflag.NewFlagSet("serve", pflag.ContinueOnError)
		flags := AddFlags(set)
		if err := set.Parse(strings.Fields(line)); err != nil {
			t.Fatal(err)
		}
		if _, _, err := flags.Load(nil, nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: the error is %v, want %s", line, err, want)
		}
	}
}

func TestRestoreAtNeedsAZone(t *testing.T) {
	for text, valid := range map[string]bool{
		"2026-01-31 03:12:00 UTC": true, "20260131T031200Z": true, "2026-01-31 03:12:00": false, "7d": false, "4294967301": false,
	} {
		if err := new(Flags).setRestoreAt(text); (err == nil) != valid {
			t.Errorf("%q: got %v", text, err)
		}
	}
}
