package process

import (
	"bytes"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

// command returns a command line whose binary is a shell script.
func command(t *testing.T, script, args string) Command {
	t.Helper()
	path := filepath.Join(t.TempDir(), "troupe")
	if err := os.WriteFile(path, []byte("#!/bin/sh\n"+script+"\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	return Command{Path: path, Args: strings.Fields("troupe " + args)}
}

// matches reports whether err contains want, or is nil if want is empty.
func matches(err error, want string) bool {
	return err == nil && want == "" || err != nil && want != "" && strings.Contains(err.Error(), want)
}

func TestCheck(t *testing.T) {
	const requested = `[ "$` + variable + ` $*" = "1 serve zoo.cfg" ] && `
	for script, want := range map[string]string{
		requested + "echo " + confirmation:             "",
		requested + "echo unknown stage >&2 && exit 2": "unknown stage",
		requested + "echo usage":                       "does not start a server",
		requested + "kill -9 $$":                       "killed",
		"exit 2":                                       "", // it does not know the variable, so it must not be run
	} {
		if err := command(t, script, "serve zoo.cfg").Check(t.Context()); !matches(err, want) {
			t.Errorf("%s: got %v, want %q", script, err, want)
		}
	}
}

func TestCheckRefusesUnsupportedRollback(t *testing.T) {
	for release, want := range map[string]string{"0.6.0": "a rollback is supported only to 0.7", "0.7.0": "", "1.0.0-rc.1": ""} {
		script := `[ "$1" = version ] && echo troupe ` + release + " && exit; echo $" + variable + " " + confirmation
		if err := command(t, script, "serve").Check(t.Context()); !matches(err, want) {
			t.Errorf("%s: got %v, want %q", release, err, want)
		}
	}
}

func TestCheckRefusesOtherGoPrograms(t *testing.T) {
	binary, err := os.ReadFile(os.Args[0])
	c := command(t, "", "serve")
	if err == nil {
		err = os.WriteFile(c.Path, bytes.ReplaceAll(binary, []byte(variable), bytes.ToLower([]byte(variable))), 0o700)
	}
	if err != nil {
		t.Fatal(err)
	}
	if err := c.Check(t.Context()); !matches(err, "not a supported release") {
		t.Errorf("got %v", err)
	}
}

func TestMentionsAcrossChunks(t *testing.T) {
	if c := command(t, strings.Repeat("#", 1<<20-15)+variable, ""); !mentions(c.Path, variable) {
		t.Error("the text was not found")
	}
}

func TestTruncatedBinary(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("the test binary is not an ELF file")
	}
	binary, err := os.ReadFile(os.Args[0])
	c := command(t, "", "serve")
	if err == nil {
		err = os.WriteFile(c.Path, binary[:len(binary)/4], 0o700)
	}
	if err != nil {
		t.Fatal(err)
	}
	if err := c.Check(t.Context()); !matches(err, "truncated") || isTruncated(os.Args[0]) {
		t.Errorf("got %v; only the partial copy must count as truncated", err)
	}
}
