//go:build full

package shell

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/cmd/internal/shell/commands"
)

// cast is the shells of one script, by name.
type cast struct {
	t      *testing.T
	addr   string
	shells map[string]*Shell
	out    map[string]*cmdtest.Output
}

func (c *cast) get(name string) (*Shell, *cmdtest.Output) {
	c.t.Helper()
	if s := c.shells[name]; s != nil {
		return s, c.out[name]
	}
	out := &cmdtest.Output{}
	s := New(Options{Servers: c.addr, Out: out, Err: out})
	if err := s.Connect(context.Background(), ""); err != nil {
		c.t.Fatal(err)
	}
	c.shells[name], c.out[name] = s, out
	return s, out
}

// The format of times depends on the zone. It is set before any server starts, because every call of time.Now reads it.
func init() { time.Local = time.UTC }

// TestSession runs the scripts of testdata/session against a server. The step run carries out commands in the shell
// that as= names; await waits until that shell has printed what its input says.
func TestSession(t *testing.T) {
	datadriven.Walk(t, "testdata/session", func(t *testing.T, path string) {
		c := &cast{t: t, addr: cmdtest.StartServer(t), shells: map[string]*Shell{}, out: map[string]*cmdtest.Output{}}
		defer func() {
			for _, s := range c.shells {
				s.Close()
			}
		}()
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			name := "a"
			d.MaybeScanArgs(t, "as", &name)
			switch d.Cmd {
			case "run":
				return c.run(name, d.Input)
			case "await":
				return c.await(name, d.Input)
			}
			t.Fatalf("%s: unknown step %s", d.Pos, d.Cmd)
			return ""
		})
	})
}

func (c *cast) run(name, commands string) string {
	s, out := c.get(name)
	var b strings.Builder
	for line := range strings.Lines(commands) {
		line = strings.TrimSpace(line)
		if err := s.RunLine(context.Background(), line); err != nil {
			s.complain(err)
		}
		fmt.Fprintf(&b, "> %s\n%s", line, calm(out.Take()))
	}
	return b.String()
}

func (c *cast) await(name, text string) string {
	_, out := c.get(name)
	return calm(out.Await(c.t, strings.TrimSpace(text)) + out.Take())
}

// varying is what differs from run to run.
var varying = []struct {
	pattern *regexp.Regexp
	instead string
}{
	{regexp.MustCompile(`(time) = .*`), "$1 = T"},
	{regexp.MustCompile(`(Zxid) = 0x[0-9a-f]+`), "$1 = Z"},
	{regexp.MustCompile(`(zxid:) \d+`), "$1 Z"},
	{regexp.MustCompile(`(ephemeralOwner) = 0x[1-9a-f][0-9a-f]+`), "$1 = S"},
	{regexp.MustCompile(`("[cm]time"):\d+`), "$1:T"},
	{regexp.MustCompile(`("ephemeralOwner"):"0x[1-9a-f][0-9a-f]+"`), `$1:"S"`},
	{regexp.MustCompile(`\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ`), "T"},
	{regexp.MustCompile(`("[cmp]Zxid"):"0x[0-9a-f]+"`), `$1:"Z"`},
}

func calm(text string) string {
	for _, v := range varying {
		text = v.pattern.ReplaceAllString(text, v.instead)
	}
	return text
}

func TestScriptAndOneShotHaveExitCodes(t *testing.T) {
	addr := cmdtest.StartServer(t)
	run := func(o Options, f func(*Shell) int) (int, string) {
		out := &cmdtest.Output{}
		o.Servers, o.Out, o.Err = addr, out, out
		code := f(New(o))
		return code, out.Take()
	}
	ctx := context.Background()
	for _, c := range []struct {
		name string
		o    Options
		f    func(*Shell) int
		code int
		out  string
	}{
		{"one-shot", Options{}, func(s *Shell) int { return s.OneShot(ctx, []string{"create", "/s", "x"}) }, 0, "Created /s\n"},
		{"failed one-shot", Options{}, func(s *Shell) int { return s.OneShot(ctx, []string{"get", "/nix"}) }, 1,
			"Node does not exist: /nix\n"},
		{"same", Options{}, func(s *Shell) int { return s.OneShot(ctx, []string{"diff", "/s", "/s"}) }, 0, ""},
		{"different", Options{}, func(s *Shell) int { return s.OneShot(ctx, []string{"diff", "-r", "/s", "/zookeeper/quota"}) }, 1,
			"~ /s\n"},
		{"no comparison", Options{}, func(s *Shell) int { return s.OneShot(ctx, []string{"diff", "/s", "/nix"}) }, 2,
			"Node does not exist: /nix\n"},
		{"JSON", Options{Output: commands.JSON}, func(s *Shell) int { return s.OneShot(ctx, []string{"ls", "/s"}) }, 0,
			`{"path":"/s","children":[]}` + "\n"},
		{"script", Options{}, script("# comment\n\nget /s\nquit\nget /nix\n"), 0, "x\n"},
		{"failed script", Options{}, script("get /nix\nget /s\n"), 1, "stdin:1: Node does not exist: /nix\nx\n"},
		{"fail-fast", Options{Stop: true}, script("get /nix\nget /s\n"), 1, "stdin:1: Node does not exist: /nix\n"},
		{"failed export", Options{}, script("export /nix\nget /s\n"), 1, "stdin:1: Node does not exist: /nix\nstdin:1: the script stops here\n"},
		{"difference", Options{}, script("diff -r /s /zookeeper/quota\nget /s\n"), 1, "~ /s\nstdin:1: the script stops here\n"},
		{"mistyped command", Options{}, script("exprot /s\nget /s\n"), 1,
			"stdin:1: Command not found exprot - help lists the commands\nstdin:1: the script stops here\n"},
		{"value of several lines", Options{}, script("set /s '{\n\"a\": 1}'\nget /s\n\nget /nix"), 1,
			"{\n\"a\": 1}\nstdin:5: Node does not exist: /nix\n"},
		{"line without end of quote", Options{}, script(`get "/s`), 1, "stdin:1: unterminated quote \" at column 5\n"},
		{"endless line", Options{}, script("get /nix\nset /s " + strings.Repeat("x", lineMax)), 1, "stdin:1: Node does not exist: /nix\n" +
			"stdin:2: the line is longer than 2097152 bytes; read a value of that size from a file: set /x -file FILE\n"},
		{"verbose", Options{Verbose: true}, script("close\n"), 0, "" +
			"\nWATCHER::\n\nWatchedEvent state:SyncConnected type:None path:null\n" +
			"\nWATCHER::\n\nWatchedEvent state:Closed type:None path:null\n"},
	} {
		if code, out := run(c.o, c.f); code != c.code || out != c.out {
			t.Errorf("%s: exit code %d, output %q; want %d, %q", c.name, code, out, c.code, c.out)
		}
	}
}

func script(text string) func(*Shell) int {
	return func(s *Shell) int { return s.Script(context.Background(), strings.NewReader(text)) }
}
