package command

import (
	"os"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/server/config"
)

// TestWrongWords checks that misspelled commands and flags exit with 2 and a suggestion.
func TestWrongWords(t *testing.T) {
	for line, want := range map[string]string{
		"srve --client-port 1":      "did you mean serve?",
		"ls /":                      "did you mean troupe cli ls?",
		"bench raed":                "did you mean read?",
		"bench raed -c 8":           "did you mean read?",
		"log dupm --json":           "did you mean dump?",
		"user ad ann":               "did you mean add?",
		"user --tls list":           "--tls must come after the command: write troupe user list first",
		"user --a=b --tls list":     "--tls must come after",
		"start zoo.cfg":             "did you mean troupe serve?",
		"shell":                     "did you mean troupe cli?",
		"limit lst":                 "did you mean list?",
		"consumer skp webhook":      "did you mean skip?",
		"codec retier encrypt":      "did you mean retire?",
		"snapshot dupm":             "did you mean dump?",
		"help bench raed":           "no command or topic",
		"serve --clint-port=1":      "did you mean --client-port?",
		"serve -client-port=1":      "did you mean --client-port?",
		"bench read --severs=a":     "did you mean --servers?",
		"ensemble --server 3":       "did you mean --servers?",
		"serve one.cfg two.cfg":     "expected: troupe serve [zoo.cfg]",
		"version 2":                 "unexpected argument",
		"ensemble 3":                "unexpected argument",
		"bench clean /bench":        "unexpected argument",
		"completion fsh":            "did you mean fish?",
		"log dump --from nothing .": "--from",
		"bench read -w 0":           "must be 1 to",
		"bench mixed --reads 101":   "must be 0 to 100",
		"bench lock -c 1":           "at least 2",
	} {
		if _, err := helpOutput(t, strings.Fields(line)...); codeOf(err) != 2 || !strings.Contains(err.Error(), want) {
			t.Errorf("troupe %s: %v, exit code %d, want %q and 2", line, err, codeOf(err), want)
		}
	}
}

// TestHelpConfigFinds checks that search terms narrow the output of --help-config.
func TestHelpConfigFinds(t *testing.T) {
	out, err := helpOutput(t, "serve", "--help-config", "initlimit", "Ticks")
	if err != nil || !strings.HasPrefix(out, "  initLimit ") || strings.Contains(out, "dataDir ") || !strings.Contains(out, "[INIT_LIMIT]") {
		t.Errorf("the help on initLimit is %q, %v", out, err)
	}
	if _, err := helpOutput(t, "serve", "--help-config", "nonsense"); codeOf(err) != 2 {
		t.Errorf("a word that no key has: %v", err)
	}
}

// TestOwnVariables checks that a server does not warn about the environment variables of client commands.
func TestOwnVariables(t *testing.T) {
	own := []string{"TROUPE_SERVER=zk1", "TROUPE_ADMIN=zk1:8080", "TROUPE_AUTH=digest:ann:secret", "TROUPE_CONFIG=zoo.cfg",
		"TROUPE_FENCING_TOKEN=7"}
	if _, warnings, err := config.Load("", own, nil); err != nil || len(warnings) > 0 {
		t.Errorf("a server says %v, %v", warnings, err)
	}
}

// TestVersion checks each way to print the version.
func TestVersion(t *testing.T) {
	for _, word := range []string{"version", "--version", "-v"} {
		if out, err := helpOutput(t, word); out != versionLine+"\n" || err != nil {
			t.Errorf("troupe %s prints %q, %v", word, out, err)
		}
	}
}

// TestFullOutput checks that commands fail when their output cannot be written, so that scripts notice a truncated file.
func TestFullOutput(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	full, err := os.OpenFile("/dev/full", os.O_WRONLY, 0)
	if err != nil {
		t.Skip("no device is always full here")
	}
	defer full.Close()
	data := &dataFolder{t: t, dir: t.TempDir()}
	data.fill()
	lines := map[string]int{"log dump " + data.dir: 2, "snapshot dump " + data.dir: 2, "bench echo -n 100": 1, "help manual": 1}
	for i, path := range commandPaths(plain.NewRoot()) {
		if *longFlag || i%8 == 0 {
			lines[path+" --help"] = 1
		}
	}
	for line, want := range lines {
		p := cmdtest.Self(t, strings.Fields(line)...)
		p.Cmd.Dir, p.Cmd.Stdout = "", full // the path of the manual is relative
		if r := p.Run(); r.Code != want {
			t.Errorf("troupe %s > /dev/full: want exit code %d, got %v", line, want, r)
		}
	}
}

// commandPaths returns the path of every command except cli.
func commandPaths(c *cobra.Command) (paths []string) {
	for _, below := range c.Commands() {
		if below.Name() != "cli" {
			paths = append(paths, strings.TrimPrefix(below.CommandPath(), "troupe "))
			paths = append(paths, commandPaths(below)...)
		}
	}
	return paths
}

// TestChrootIsRefusedWithAPath covers the commands whose requests know no chroot.
func TestChrootIsRefusedWithAPath(t *testing.T) {
	for _, line := range []string{
		"history /a", "undelete /a --yes", "trace --path /a", "limit add --block --path /a --yes", "limit remove --path /a --yes",
		"user add ann --subtree /a --yes", "user add ann --share /a --yes", "user add ann --share-read /a --yes",
		"user remove ann --subtree /a --yes", "backup restore --at 2h --yes",
	} {
		_, err := helpOutput(t, strings.Fields(line+" --server 127.0.0.1:1/app")...)
		if codeOf(err) != 2 || !strings.Contains(err.Error(), "cannot apply the chroot /app") {
			t.Errorf("troupe %s: %v", line, err)
		}
	}
}
