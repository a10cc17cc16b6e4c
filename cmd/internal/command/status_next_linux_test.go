package command

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/security/tlsconfig/certtest"
	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/servertest"
)

// TestSuggestionsParse checks every troupe command in the source of the findings against the commands, flags and help topics.
func TestSuggestionsParse(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	var lines []string
	literal := regexp.MustCompile(`(?:[^+\s]\s*"|next: )troupe ([a-z][^"\n]*)`) // a literal after + continues a sentence
	samples := strings.NewReplacer("%d", "3", "ID", "3", "--from-ensemble %v", "--from-ensemble 5f1c0e9a7b3d2c48")
	for _, dir := range []string{"../../../server/feature"} {
		err := filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
			other := strings.HasSuffix(path, "_test.go") || strings.HasSuffix(path, "join/token.go") // its signatures start with "troupe join"
			if err != nil || other || !slices.Contains([]string{".go", ".yaml"}, filepath.Ext(path)) {
				return err
			}
			text, err := os.ReadFile(path)
			for _, match := range literal.FindAllStringSubmatch(string(text), -1) {
				lines = append(lines, samples.Replace(match[1]))
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if slices.Sort(lines); !slices.Contains(lines, "recover") {
		t.Fatalf("the suggestions were not found: %q", lines)
	}
	for _, line := range slices.Compact(lines) {
		if err := parseSuggestion(t, strings.Fields(line)); err != nil {
			t.Errorf("troupe %s: %v", line, err)
		}
	}
}

// parseSuggestion checks a command line with the flags that troupe status adds. It runs only the help command.
func parseSuggestion(t *testing.T, args []string) error {
	t.Helper()
	if args[0] == "help" {
		return cmdtest.RunWith(t, plain.NewRoot(), Execute, args...).Err
	}
	cmd, rest, err := plain.NewRoot().Find(args)
	if err != nil || !cmd.Runnable() {
		return errors.Join(errors.New("unknown command"), err)
	}
	if err := cmd.Flags().Parse(append(strings.Fields("--context c --server a:1 --admin a:2 --tls --auth digest:ann"), rest...)); err != nil {
		return err
	}
	return cmd.ValidateArgs(cmd.Flags().Args())
}

// skippingClock is a clock that a test can advance, so that it need not wait until status suggests a recovery.
type skippingClock struct {
	engine.Clock
	skipped *atomic.Int64 // a time.Duration
}

func (c skippingClock) WallMs() int64 {
	return c.Clock.WallMs() + time.Duration(c.skipped.Load()).Milliseconds()
}
func (c skippingClock) MonoUs() int64 {
	return c.Clock.MonoUs() + time.Duration(c.skipped.Load()).Microseconds()
}

// TestSuggestedCommandsResolve puts an ensemble into each state that it leaves only by a command. It runs the command that troupe status
// prints, unchanged and in a shell, and expects the data to be served again. Server 1 always keeps its data.
func TestSuggestedCommandsResolve(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	for name, c := range map[string]struct {
		wiped    []int // restarted with an empty data directory; the other members besides server 1 stay down
		keys     []string
		secure   bool
		long     bool
		headline string
	}{
		"the majority is lost":            {secure: true, headline: `^down: 2 of 3 voters do not respond`},
		"a new disk and an absent member": {wiped: []int{2}, long: true, headline: `^down: .*new data director`},
		"two new disks":                   {wiped: []int{2, 3}, long: true, headline: `^down: .*(new data director|empty)`},
		"a member abstains":               {wiped: []int{2}, long: true, keys: []string{"db.autocreate=false"}, headline: `^down: .*server 2`},
	} {
		t.Run(name, func(t *testing.T) {
			if c.long && !*longFlag {
				t.Skip("pass -long")
			}
			t.Parallel()
			var skipped atomic.Int64
			e := servertest.New(t, servertest.Options{Voters: 3, OnDisk: true, Change: func(_ *servertest.Member, o *server.Options) {
				o.Clock = skippingClock{o.Clock, &skipped}
			}})
			survivor := e.Members[0]
			target := func() []string { return []string{"--server", survivor.Address()} }
			if c.secure {
				target = requireTLS(t, survivor)
			}
			e.StartAll()
			if _, err := survivor.Connect().Create(servertest.Context(t), "/kept", nil, 0); err != nil {
				t.Fatal(err)
			}
			// A follower may apply a write before it has logged it. After this restart, the survivor has synchronized its log.
			survivor.Restart()
			e.AwaitServing()
			e.StopAll()
			survivor.Start()
			for _, id := range c.wiped {
				m := e.Members[id-1]
				if err := os.RemoveAll(filepath.Join(m.DataDir(), "troupe")); err != nil {
					t.Fatal(err)
				}
				m.Set(c.keys...)
				m.Start()
			}
			runInShell(t, awaitSuggestion(t, target(), c.headline, func() {
				if len(c.wiped) == 0 {
					skipped.Add(int64(time.Minute))
				}
			}))
			e.AwaitServing()
			if _, _, err := survivor.Connect().Get(servertest.Context(t), "/kept"); err != nil {
				t.Errorf("after the command: %v", err)
			}
		})
	}
}

// requireTLS gives a member a TLS port. It returns a function that returns the flags for that port once the member is running.
func requireTLS(t *testing.T, m *servertest.Member) func() []string {
	t.Helper()
	ca := certtest.New(t, "authority")
	text, err := os.ReadFile(ca.Trust())
	if err != nil {
		t.Fatal(err)
	}
	trust := writeSecret(t, "Ann's trust store.pem", string(text))
	m.Set("secureClientPort=0", "secureClientPortAddress=127.0.0.1", "ssl.trustStore.location="+ca.Trust(),
		"ssl.keyStore.location="+ca.Store(certtest.Named("server", "127.0.0.1")))
	return func() []string {
		key := ca.Store(certtest.Named("ann"))
		return []string{"--server", m.Server().SecureClientAddress(), "--tls-trust-store", trust, "--tls-key-store", key}
	}
}

// awaitSuggestion repeats troupe status until its headline matches and it suggests a command that acts. It calls retry after each miss.
func awaitSuggestion(t *testing.T, target []string, headline string, retry func()) (command string) {
	t.Helper()
	suggestion := regexp.MustCompile(headline + `.*\n  next: (troupe recover.*)\n`)
	servertest.Await(t, "troupe status suggests a command", func() error {
		r := cmdtest.RunWith(t, plain.NewRoot(), Execute, append([]string{"status"}, target...)...)
		match := suggestion.FindStringSubmatch(r.Stdout)
		if match == nil {
			retry()
			return fmt.Errorf("it prints: %v", r)
		}
		command = match[len(match)-1]
		return nil
	})
	return command
}

// runInShell runs a command line on a terminal, and confirms its prompt.
func runInShell(t *testing.T, command string) {
	t.Helper()
	path := t.TempDir()
	if err := os.Symlink(cmdtest.Executable(t), filepath.Join(path, "troupe")); err != nil {
		t.Fatal(err)
	}
	p := cmdtest.Command(t, "/bin/sh", "-c", command).Env("PATH=" + path).StartOnTerminal()
	const prompt = `type (\S+): $`
	p.Type(regexp.MustCompile(prompt).FindStringSubmatch(p.Stdout.AwaitMatch(t, prompt))[1] + "\n")
	if r := p.Wait(); r.Code != 0 {
		t.Fatalf("%s: %v", command, r)
	}
}
