//go:build full

package shell

import (
	"regexp"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/server/servertest"
	"github.com/troupekeeper/troupe/server/tool/connect"
)

// step is a command line and a regular expression for its whole output, including errors.
type step struct{ line, want string }

// runSteps runs the steps in one session. With a terminal, it runs them as at the prompt.
func runSteps(t *testing.T, o Options, steps ...step) {
	t.Helper()
	out := &cmdtest.Output{}
	o.Out, o.Err = out, out
	s := New(o)
	s.interactive = o.OutTerminal
	if err := s.Connect(t.Context(), ""); err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	for _, c := range steps {
		if err := s.RunLine(t.Context(), c.line); err != nil {
			s.complain(err)
		}
		if got := out.Take(); !regexp.MustCompile(`(?s)^` + c.want + `\n?$`).MatchString(got) {
			t.Errorf("%s printed %q, want %q", c.line, got, c.want)
		}
	}
}

func TestCreateParentsAndLongListing(t *testing.T) {
	runSteps(t, Options{Servers: cmdtest.StartServer(t)},
		step{"create /a/b/c x", "Node does not exist: /a/b/c"},
		step{"create -p /a/b/c xyz", "Created /a/b/c"},
		step{"create -p /a/b/c x", "Node already exists: /a/b/c"},
		step{"create -pes /a/e/ x", "Created /a/e/0000000000"},
		step{"create -p -c /a/f/g", "Created /a/f/g"},
		step{"create -p -t 600000 /a/t/u", "Created /a/t/u"},
		step{"ls -l /a", `TYPE +BYTES +CHILDREN +VERSION +MODIFIED +NAME\n(persistent +0 +1 +0 +\S+ +[beft]\n){4}`},
		step{"ls -l /a/e", `.*\nephemeral +1 .*`},
		step{"ls -l /a/f", `.*\ncontainer .*`},
		step{"ls -l /a/t --json", `{"name":"u","type":"ttl","stat":{[^\n]*}}`},
		step{"ls -l /a/b/c", ""},
		step{"create -p /r/s x world:anyone:r", "create -p /r/s: .*add the permission c.*"},
		step{"stat /r", "Node does not exist: /r"},
		step{"create -p /a/r x world:anyone:r", "Created /a/r"},
		step{"create -p /p/q x world:anyone:cr", "Created /p/q"},
		step{"getAcl /p", "'world,'anyone\n: cr"},
	)
}

func TestMultiIsAtomic(t *testing.T) {
	o := Options{Servers: cmdtest.StartServer(t)}
	runSteps(t, o,
		step{`multi "create /m 1" "create -s /m/j- 'a b'" "check -v 0 /m"`, "Created /m\nCreated /m/j-0000000000"},
		step{`multi "set /m 2" "check -v 7 /m" "delete /m/j-0000000000"`, `version No is not valid : /m\noperation 2 of 3 \(check\) failed.*`},
		step{`multi "set /m 2" "delete -r /m"`, `Unrecognized option: -r.*operation 2 is invalid.*`},
		step{`multi "set /m 2" "get /m"`, `multi: "get" is not an operation.*`},
		step{`multi "set /m '2"`, `multi: unterminated quote.*`},
		step{`multi " "`, `multi: the input contains no operations.*`},
		step{"get /m", "1"},
		step{"get /m/j-0000000000", "a b"},
	)
	o.In = strings.NewReader("# a comment\nset -v 0 /m -\ndelete /m/j-0000000000\n")
	if code, out := single(t, o, "multi", "-"); code != 0 || out != "" {
		t.Errorf("exit code %d: %s", code, out)
	}
	o.Context = connect.Context{Name: "prod", Protected: true}
	runSteps(t, o, step{`multi "delete /m"`, ".*prod is protected.*"}, step{"get /m", "-"}, step{"ls /m", `\[\]`})
}

func TestConveniencesApplyOnlyOnTerminal(t *testing.T) {
	o := Options{Servers: cmdtest.StartServer(t)}
	runSteps(t, o,
		step{`multi "create /app" "create /app/a {\"n\":[1.50]}" "create /app/b 2" "create /lit" "create /lit/* star" "create /lit/x"`, ".*"},
		step{"ls /app", `\[a, b\]`},
		step{"get /app/a", `{"n":\[1.50\]}`},
		step{"get /app/*", `Node does not exist: /app/\*`},
		step{"get /ap", "Node does not exist: /ap"},
		step{"gte /app", "Command not found gte - help lists the commands"},
		step{"deleteall /lit/x", ""},
		step{"create /lit/x |", "Created /lit/x"},
	)
	o.Terminal, o.OutTerminal = true, true
	runSteps(t, o,
		step{"ls /app", "a  b"},
		step{"get /app/a", `{\n  "n": \[\n    1.50\n  \]\n}`},
		step{"get --raw /app/a", `{"n":\[1.50\]}`},
		step{"get /a*/*", "/app/a:\n{.*}\n/app/b:\n2"},
		step{"get /*/b", "/app/b:\n2"},
		step{"get /lit/*", "star"},
		step{`get "/app/*"`, `Node does not exist: /app/\*`},
		step{"delete /app/*", `Node does not exist: /app/\*`},
		step{"get /apq/b", `Node does not exist: /apq/b\n  did you mean /app/b\?`},
		step{"create /app/new/x/y", "Node does not exist: /app/new/x/y\n  the parent /app/new does not exist; create -p .*"},
		step{"gte /app", `Command not found gte - did you mean get\?`},
		step{"lock /app", `Command not found lock - run "troupe lock .*`},
		step{"find /app -namee a", `Unrecognized option.*did you mean -name\?`},
		step{"deleteall /app", ".*Deleted 3 nodes.\n.*undelete /app"},
	)
}

func TestOnlyReadingCommandsArePiped(t *testing.T) {
	s := New(Options{})
	for line, want := range map[string]string{
		"get /a | jq .": "jq .", "ls | cut -d' ' -f1 | sort": "cut -d' ' -f1 | sort", `get "/a | b" | cat`: "cat",
		"find / -value | -name x": "", "set /a | cat": "", "create /a | cat": "", "set /a x | cat": "", "get /a|b": "", "get /a | ": "",
		"get | cat": "", " | cat": "",
	} {
		if c, _ := s.cutPipe(line); c.program != want {
			t.Errorf("%q: program %q, want %q", line, c.program, want)
		}
	}
}

func TestOperatorCommandsUseChrootAndCurrentNode(t *testing.T) {
	address := servertest.Standalone(t).Address()
	runSteps(t, Options{Servers: address}, step{"create -p /tenant/app/x old", ".*"}, step{"create -p /app/x outside", ".*"})
	o := Options{Servers: address + "/tenant", OutTerminal: true}
	runSteps(t, o,
		step{"cd app", ""},
		step{"history", "0 - cd app\n1 - history"},
		step{"delete x", ""},
		step{"history x", ".*deleted.*created.*old.*"},
		step{"history x --json", `{"path":"/app/x"[^\n]*`},
		step{"undelete x", "/app/x was deleted.*confirmation required.*"},
		step{"undelete -y -f x -as copy", "Restored at /app/copy: 1 node.*"},
		step{"get copy", "old"},
		step{"status", "(ok|degraded).*"},
	)
	o.Context = connect.Context{Name: "prod", Protected: true}
	runSteps(t, o, step{"undelete -yes /app/x", ".*prod is protected.*"})
	o.Context = connect.Context{Name: "prod", ReadOnly: true}
	runSteps(t, o, step{"undelete -yes /app/x", ".*prod is read-only.*"}, step{"get /app/x", "Node does not exist: /app/x"})
}

// TestConnectForgetsAdminOfOtherEnsemble checks that undelete cannot reach the previous ensemble after connect.
func TestConnectForgetsAdminOfOtherEnsemble(t *testing.T) {
	s := New(Options{Servers: "first.invalid:2181", Admin: "first.invalid:8080", Out: &cmdtest.Output{}, Err: &cmdtest.Output{}})
	defer s.Close()
	if err := s.Connect(t.Context(), cmdtest.StartServer(t)); err != nil || s.opts.Admin != "" {
		t.Errorf("the admin address is %q: %v", s.opts.Admin, err)
	}
}

func TestOlderFormsOfZkCli(t *testing.T) {
	runSteps(t, Options{Servers: cmdtest.StartServer(t)},
		step{"create /a x", ".*"}, step{"set /a y 7", "version No is not valid : /a"}, step{"set /a y 0", ""},
		step{"delete /a 0", "version No is not valid : /a"}, step{"delete -v 0 /a 1", "Too many arguments.*"}, step{"delete /a 1", ""},
		step{"create /b x", ".*"}, step{"get /b watch", "x"}, step{"ls /b true", `\[\]`}, step{"get /b c", "Too many arguments.*"},
	)
}

func TestPrintedUndoRestoresTheRoot(t *testing.T) {
	address := servertest.Standalone(t).Address()
	runSteps(t, Options{Servers: address}, step{"create -p /a/b/c x", ".*"}, step{"create /d y", ".*"})
	for _, chroot := range []string{"", "/a"} {
		o := Options{Servers: address + chroot, Terminal: true, OutTerminal: true, In: strings.NewReader("")}
		_, out := single(t, o, "deleteall", "-f", "/")
		_, undo, _ := strings.Cut(strings.TrimSpace(out), "undo this with: troupe cli --server "+o.Servers+" ")
		runSteps(t, o, step{undo + " -yes", ".*Restored at /: .*"})
		runSteps(t, Options{Servers: address}, step{"get /a/b/c", "x"}, step{"get /d", "y"})
	}
}
