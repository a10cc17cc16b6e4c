//go:build full

package shell

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/cmd/internal/shell/commands"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// single runs one command as `troupe cli WORDS` does, and returns its exit code and its combined output.
func single(t *testing.T, o Options, words ...string) (int, string) {
	t.Helper()
	out := &cmdtest.Output{}
	o.Out, o.Err = out, out
	code := New(o).OneShot(t.Context(), words)
	return code, out.Take()
}

// TestValuesFromOutside checks that values from a file or standard input are stored byte for byte, and that "-" and "@" can be stored
// literally.
func TestValuesFromOutside(t *testing.T) {
	addr := cmdtest.StartServer(t)
	binary := strings.Repeat("\x00\xff\r\n", 50_000) + "end"
	file := filepath.Join(t.TempDir(), "value")
	if err := os.WriteFile(file, []byte(binary), 0o600); err != nil {
		t.Fatal(err)
	}
	operations := filepath.Join(t.TempDir(), "operations")
	if err := os.WriteFile(operations, []byte("set /x listed\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		words []string
		want  string
	}{
		{[]string{"create", "/x", "-"}, binary},
		{[]string{"set", "/x", "--", "-"}, "-"},
		{[]string{"set", "/x", "-file", file}, binary},
		{[]string{"set", "/x", "--", "@@file"}, "@@file"},
		{[]string{"set", "--file=" + file, "/x"}, binary},
		{[]string{"multi", "set /x -- @file"}, "@file"},
		{[]string{"multi", "set /x -file " + file}, binary},
		{[]string{"multi", "@" + operations}, "listed"},
		{[]string{"multi", "delete /x", "create -file " + file + " /x world:anyone:rw"}, binary},
		{[]string{"set", "/x", "--", "@file"}, "@file"},
		{[]string{"set", "/x", "@"}, "@"},
		{[]string{"set", "/x", ""}, ""},
		{[]string{"set", "/x", "-5"}, "-5"},
	} {
		if code, out := single(t, Options{Servers: addr, In: strings.NewReader(binary)}, c.words...); code != 0 {
			t.Errorf("%q: exit code %d, %s", c.words, code, out)
		}
		if _, got := single(t, Options{Servers: addr}, "get", "--raw", "/x"); got != c.want {
			t.Errorf("%q stored %d bytes, want %d", c.words, len(got), len(c.want))
		}
	}
	for _, words := range [][]string{{"set", "-file", file, "/x", "0"}, {"create", "-file", file, "/y", "data"}, {"set", "-file", "", "/x"}} {
		if code, _ := single(t, Options{Servers: addr}, words...); code == 0 {
			t.Errorf("%q succeeded", words)
		}
	}
	// Here standard input holds the script, and quoted words are literal.
	printed := &cmdtest.Output{}
	s := New(Options{Servers: addr, Out: printed, Err: printed})
	if s.Script(t.Context(), strings.NewReader("set /x -\nget /x\nset /x '@y'\nget /x\n")); printed.Take() != "-\n@y\n" {
		t.Error("a script stores something else than a dash, or than the quoted text")
	}
}

// TestValueNeverNamesFile checks that a value that could name a file is refused, whether or not the file exists, and that nothing is
// written.
func TestValueNeverNamesFile(t *testing.T) {
	addr := cmdtest.StartServer(t)
	file := filepath.Join(t.TempDir(), "private")
	if err := os.WriteFile(file, []byte("c2VjcmV0"), 0o600); err != nil {
		t.Fatal(err)
	}
	single(t, Options{Servers: addr}, "create", "/x", "old")
	for _, value := range []string{"@" + file, "@missing", "@@" + file, "@@", "@-", "-file=" + file, "--file=" + file} {
		for _, form := range []string{
			"set /x %s", "set -b /x %s", "set /x %s 0", "create /x/a %s", "create -s -e /x/a %s world:anyone:r", "create -p /x/a/b %s",
		} {
			line := fmt.Sprintf(form, value)
			check := func(how string, code int, out string) {
				if code == 0 || !strings.Contains(out, "-file FILE") || !strings.Contains(out, "put -- before") {
					t.Errorf("%s, %s: exit code %d, %s", line, how, code, out)
				}
			}
			code, out := single(t, Options{Servers: addr}, strings.Fields(line)...)
			check("as arguments", code, out)
			code, out = single(t, Options{Servers: addr}, "multi", "create /x/first", strings.Replace(line, "-p ", "", 1))
			check("in a multi", code, out)
			printed := &cmdtest.Output{}
			code = New(Options{Servers: addr, Out: printed, Err: printed}).Script(t.Context(), strings.NewReader(line))
			check("in a script", code, printed.Take())
		}
	}
	if _, stat := single(t, Options{Servers: addr}, "stat", "/x"); !strings.Contains(stat, "cversion = 0\ndataVersion = 0\n") {
		t.Errorf("the node has changed: %s", stat)
	}
}

// TestResultsHaveEachForm checks that every command prints a document in the structured formats, even if it prints nothing as text.
func TestResultsHaveEachForm(t *testing.T) {
	out := &cmdtest.Output{}
	s := New(Options{Servers: cmdtest.StartServer(t), Out: out, Err: io.Discard})
	if err := s.Connect(t.Context(), ""); err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	if err := s.RunLine(t.Context(), "create /a x"); err != nil {
		t.Fatal(err)
	}
	out.Take()
	for _, line := range []string{
		"create -s /a/b- y", "create -e /a/FORM", "set /a y", "set -s /a z", "get /a", "stat /a", "ls /a", "ls -s /a", "ls -R /a",
		"getAcl /a", "getAcl -s /a", "setAcl /a world:anyone:cdrwa", "setAcl -R /a world:anyone:cdrwa", "setAcl -R -s /a world:anyone:cdrwa",
		"getEphemerals", "getEphemerals /nothing", "getAllChildrenNumber /", "sync /", "addauth digest ann:secret", "whoami",
		"setquota -n 1 /a", "listquota /a", "delquota -n /a", "config", "config -c -s", "getEphemerals /a",
		"version", "help", "help ls", "ls --help", "history", "printwatches", "printwatches on", "delete /a/FORM",
		"find /a", "du /a", "tree /a", "diff /a /a",
	} {
		for _, form := range commands.Forms {
			line := strings.Replace(line, "FORM", form, 1)
			if err := s.RunLine(t.Context(), line+" -o "+form); err != nil {
				t.Errorf("%s -o %s: %v", line, form, err)
			}
			printed := out.Take()
			switch form {
			case "json":
				for text := range strings.Lines(printed) {
					if !json.Valid([]byte(text)) {
						t.Errorf("%s -o json printed %q", line, text)
					}
				}
			case "yaml":
				if err := yaml.Unmarshal([]byte(printed), new(any)); err != nil || !strings.HasPrefix(printed, "---\n") {
					t.Errorf("%s -o yaml printed %q: %v", line, printed, err)
				}
			}
			if printed == "" && form != "text" {
				t.Errorf("%s -o %s printed nothing", line, form)
			}
		}
	}
}

func TestQuietPrintsNamesAlone(t *testing.T) {
	addr := cmdtest.StartServer(t)
	for _, c := range []struct{ line, want string }{
		{"create /q", "/q\n"}, {"create -s /q/job- x", "/q/job-0000000000\n"}, {"create /q/b", "/q/b\n"},
		{"ls /q", "b\njob-0000000000\n"}, {"ls /q/b", ""},
	} {
		if code, out := single(t, Options{Servers: addr, Quiet: true}, strings.Fields(c.line)...); code != 0 || out != c.want {
			t.Errorf("%s: exit code %d, %q, want %q", c.line, code, out, c.want)
		}
	}
}

// TestListContinuesPastUnreadable checks that ls -R prints the readable nodes, reports the others, and fails.
func TestListContinuesPastUnreadable(t *testing.T) {
	addr := cmdtest.StartServer(t)
	for _, line := range []string{"create /a", "create /a/closed x digest:ann:x=:r", "create /a/open", "create /a/open/below"} {
		single(t, Options{Servers: addr}, strings.Fields(line)...)
	}
	want := "/a\n/a/closed\n/a/open\n/a/open/below\nInsufficient permission : /a/closed\n"
	if code, out := single(t, Options{Servers: addr}, "ls", "-R", "/a"); code != 1 || out != want {
		t.Errorf("exit code %d, %q", code, out)
	}
}

func TestCredentialsOfSingleCommands(t *testing.T) {
	o := Options{Servers: cmdtest.StartServer(t), Auth: []client.Auth{{Scheme: "digest", Auth: []byte("ann:secret")}}}
	if code, out := single(t, o, "create", "/mine", "x", "auth::cdrwa"); code != 0 {
		t.Fatal(out)
	}
	if code, out := single(t, o, "get", "/mine"); code != 0 || out != "x\n" {
		t.Errorf("exit code %d, %s", code, out)
	}
	code, out := single(t, Options{Servers: o.Servers}, "get", "/mine")
	if code != 1 || !strings.Contains(out, "r (read) permission on /mine; this session is authenticated as ip:127.0.0.1") {
		t.Errorf("without a credential: exit code %d, %s", code, out)
	}
}

// TestVerbsThatNeedNoServer checks that help and usage errors do not require a connection.
func TestVerbsThatNeedNoServer(t *testing.T) {
	for _, c := range []struct {
		line string
		code int
		want string
	}{
		{"exit", 0, ""}, {"ls --help", 0, "ls [-s] [-w] [-R] path"}, {"get -h", 0, "prints a node's data"}, {"rm /x", 1, "use delete for"},
		{"rmr /x", 1, "use deleteall"}, {"ls2 /x", 1, "ls -s"}, {"ls", 1, "ls [-s]"}, {"create /x a b c", 1, "put quotes"},
	} {
		if code, out := single(t, Options{Servers: "127.0.0.1:0"}, strings.Fields(c.line)...); code != c.code || !strings.Contains(out, c.want) {
			t.Errorf("%s: exit code %d, %s", c.line, code, out)
		}
	}
}

// TestDetectsHTTPPort checks that the shell recognizes a port that waits for the rest of an HTTP request.
func TestDetectsHTTPPort(t *testing.T) {
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	code, out := single(t, Options{Servers: server.Listener.Addr().String()}, "ls", "/")
	if code != 1 || !strings.Contains(out, "this port serves HTTP") || !strings.Contains(out, "clientPort") {
		t.Errorf("exit code %d, %s", code, out)
	}
}

// TestSingleWatchStays checks that addWatch, run as a single command, prints events until it is stopped.
func TestSingleWatchStays(t *testing.T) {
	addr := cmdtest.StartServer(t)
	single(t, Options{Servers: addr}, "create", "/w")
	events, out := io.Pipe()
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan int)
	go func() {
		s := New(Options{Servers: addr, Output: commands.JSON, Out: out, Err: io.Discard})
		ended <- s.OneShot(ctx, []string{"addWatch", "/w"})
	}()
	// The watch is set asynchronously, so keep changing the node until an event arrives.
	var event struct{ Event, Path string }
	heard := make(chan error, 1)
	go func() { heard <- json.NewDecoder(events).Decode(&event) }()
	for changing := true; changing; {
		select {
		case err := <-heard:
			if changing = false; err != nil || event.Event != "NodeDataChanged" || event.Path != "/w" {
				t.Errorf("the event is %+v (%v)", event, err)
			}
		default:
			single(t, Options{Servers: addr}, "set", "/w", "x")
		}
	}
	go func() { _, _ = io.Copy(io.Discard, events) }()
	stop()
	if code := <-ended; code != 0 {
		t.Errorf("exit code %d", code)
	}
}

// TestReadSurvivesConnection checks that the interactive shell retries a read after a connection loss, but not a write.
func TestReadSurvivesConnection(t *testing.T) {
	g := servertest.NewProxy(t, cmdtest.StartServer(t))
	out := &cmdtest.Output{}
	s := New(Options{Servers: g.Address(), Out: out, Err: out})
	s.interactive = true
	if err := s.Connect(t.Context(), ""); err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	if err := s.RunLine(t.Context(), "create /r x"); err != nil {
		t.Fatal(err)
	}
	out.Take()
	g.CutAtNextRequest()
	if err := s.RunLine(t.Context(), "get /r"); err != nil || out.Take() != "x\n" {
		t.Errorf("a read: %v", err)
	}
	g.CutAtNextRequest()
	if err := s.RunLine(t.Context(), "set /r y"); !errors.Is(err, client.ErrConnectionLoss) {
		t.Errorf("a write: %v", err)
	}
}

// TestExpiredSessionIsRenewed checks that the interactive shell opens a new session with the same credentials and notifies the user.
func TestExpiredSessionIsRenewed(t *testing.T) {
	addr := cmdtest.StartServer(t)
	g := servertest.NewProxy(t, addr)
	out := &cmdtest.Output{}
	s := New(Options{Servers: g.Address(), Out: out, Err: out})
	s.interactive = true
	if err := s.Connect(t.Context(), ""); err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	for _, line := range []string{"addauth digest ann:secret", "create /mine x auth::cdrwa"} {
		if err := s.RunLine(t.Context(), line); err != nil {
			t.Fatal(err)
		}
	}
	g.Refuse(true)
	g.Cut()
	id, password := s.client.Session()
	other, err := client.Connect(t.Context(), client.Options{Servers: []string{addr}, Session: id, Password: password})
	if err != nil {
		t.Fatal(err)
	}
	if err := other.Close(); err != nil {
		t.Fatal(err)
	}
	g.Refuse(false)
	<-s.client.Done()
	out.Take()
	if err := s.RunLine(t.Context(), "get /mine"); err != nil {
		t.Fatal(err)
	}
	if got := out.Take(); !strings.Contains(got, "the session expired") || !strings.HasSuffix(got, "\nx\n") {
		t.Errorf("printed %q", got)
	}
}

// TestHistoryHidesPasswords checks that history masks credentials, even in misspelled commands, and that redo still works.
func TestHistoryHidesPasswords(t *testing.T) {
	for _, form := range []commands.Form{commands.Text, commands.JSON} {
		var out strings.Builder
		s := New(Options{Out: &out, Output: form})
		lines := []string{"addauth digest ann:geheim", "addAuth digest ann:geheim extra", "aduath digest ann:geheim", "redo 0", "history"}
		for _, line := range lines {
			if err := s.RunLine(t.Context(), line); err != nil {
				out.WriteString(commands.Explain(err))
			}
		}
		if got := out.String(); strings.Contains(got, "geheim") || !strings.Contains(got, "aduath digest ***") {
			t.Errorf("printed %s", got)
		}
	}
}

// RunLine carries out the commands of a text, which is one line as a rule, up to the first that fails.
func (s *Shell) RunLine(ctx context.Context, text string) error {
	list, err := parse(text)
	if err != nil {
		return err
	}
	for _, c := range list {
		if err := s.runCommand(ctx, c); err != nil {
			return err
		}
	}
	return nil
}
