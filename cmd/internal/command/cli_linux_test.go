package command

import (
	"fmt"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/server/servertest"
)

// TestPromptOnTerminal types into the interactive shell on a pseudo-terminal.
func TestPromptOnTerminal(t *testing.T) {
	t.Parallel()
	address := servertest.Standalone(t).Address()
	for _, path := range []string{"/config/leaf", "/my app/leaf", "/日本語/leaf"} {
		if r := cmdtest.Self(t, "cli", "create", "-p", path, "value", "--server", address).Run(); !strings.HasPrefix(r.Output, "Created") {
			t.Fatal(r)
		}
	}
	p := cmdtest.Self(t, "cli", "--server", address).Env("TERM=xterm").StartOnTerminal()
	// The prompt shows the number of commands, so each prompt is distinct. Keys are typed only after it has appeared.
	awaitPrompt := func(number int) string {
		return p.Stdout.AwaitMatch(t, fmt.Sprintf(`\(CONNECTED\) %d\b[^\]]*\] `, number))
	}
	if seen := awaitPrompt(0); strings.Contains(seen, "WATCHER") {
		t.Errorf("the greeting is %q", seen)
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
		p.Type(c.keys)
		if seen := awaitPrompt(i + 1); !strings.Contains(seen, c.want) || strings.Contains(seen, "does not exist") {
			t.Fatalf("%q: the screen shows %q, want %q", c.keys, seen, c.want)
		}
	}
	p.Type("quit\r")
	if r := p.Wait(); r.Code != 0 {
		t.Error(r)
	}
}
