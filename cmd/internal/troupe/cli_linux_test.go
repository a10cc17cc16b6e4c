package troupe

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/server"
)

// TestPromptOnTerminal types into the interactive shell on a pseudo-terminal.
func TestPromptOnTerminal(t *testing.T) {
	e, err := server.Embed(t.Context(), server.EmbedOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer e.Stop()
	for _, path := range []string{"/config/leaf", "/my app/leaf", "/日本語/leaf"} {
		if out := runProgram(t, nil, "cli", "create", "-p", path, "value", "--server", e.Address(1)); !strings.HasPrefix(out, "Created") {
			t.Fatal(out)
		}
	}
	user, program := openTerminal(t)
	cmd := exec.CommandContext(t.Context(), os.Args[0], "cli", "--server", e.Address(1))
	cmd.Env = []string{asMember + "=real", "HOME=" + t.TempDir(), "TERM=xterm", "PATH=" + os.Getenv("PATH")}
	cmd.Stdin, cmd.Stdout, cmd.Stderr = program, program, program
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	_ = program.Close()
	var seen strings.Builder
	screen := io.TeeReader(user, &seen)
	// The prompt shows the number of commands, so each prompt is distinct. Keys are typed only after it has appeared.
	awaitPrompt := func(number int) {
		prompt := regexp.MustCompile(fmt.Sprintf(`\(CONNECTED\) %d\b[^\]]*\] `, number))
		for !prompt.MatchString(seen.String()) {
			await(t, screen, " ")
		}
	}
	awaitPrompt(0)
	if strings.Contains(seen.String(), "WATCHER") {
		t.Errorf("the greeting is %q", seen.String())
	}
	for i, c := range []struct{ keys, want string }{
		{"cd con\t\r", " /config] "},
		{"cd ../日\t\r", " /日本語] "},
		{"cd ../my\t\r", " /my app] "},
		{"cd '../con\t\r", " /config] "},
		{"cd ..\t\r", " /] "},
		{"ls con -l\x02\x02\x02\t\r", "MODIFIED"},
		{"get con/leaf\x02\x02\x02\x02\x02\t\r", "value\r\n"},
		{"get con\tl\t| tr a-z A-Z\r", "VALUE\r\n"},
		{"watch config | true\r", ""},
		{"deleteall con\t\r", "Deleted 2 nodes."},
		{"undelete config\ry\r", "Restored at /config: 2 nodes"},
	} {
		seen.Reset()
		if _, err := io.WriteString(user, c.keys); err != nil {
			t.Fatal(err)
		}
		awaitPrompt(i + 1)
		if !strings.Contains(seen.String(), c.want) || strings.Contains(seen.String(), "does not exist") {
			t.Fatalf("%q: the screen shows %q, want %q", c.keys, seen.String(), c.want)
		}
	}
	if _, err := io.WriteString(user, "quit\r"); err != nil {
		t.Fatal(err)
	}
	_, _ = io.Copy(io.Discard, user) // the read fails once the process has exited
	if err := cmd.Wait(); err != nil {
		t.Error(err)
	}
}
