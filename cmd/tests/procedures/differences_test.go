//go:build linux

package procedures

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/server/servertest"
)

const (
	differencesPage    = "../../troupe/manual/differences.md"
	differencesHeading = "### Procedures after which Troupe waits"
)

// difference is a situation in which ZooKeeper serves and Troupe waits for the operator.
type difference struct {
	situation string         // starts a row of the table in the manual
	cause     *regexp.Regexp // matches the headline of troupe status
	resets    int            // is the machine on which the command runs while its server is stopped; 0 if the status prints the command
}

// documented is a row of the table in the manual.
type documented struct{ situation, reason, command string }

func readDifferences(t *testing.T) (rows []documented) {
	t.Helper()
	page, err := os.ReadFile(differencesPage)
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(page), "\n"+differencesHeading+"\n")
	section, _, _ = strings.Cut(section, "\n#")
	for _, cells := range regexp.MustCompile("(?m)^\\| (.+) \\| (.+) \\| `(.+)` \\|$").FindAllStringSubmatch(section, -1) {
		rows = append(rows, documented{cells[1], cells[2], cells[3]})
	}
	return rows
}

func (d *difference) describedBy(row documented) bool {
	return strings.HasPrefix(row.situation, d.situation)
}

// command returns the command that the manual gives for the difference.
func (d *difference) command(t *testing.T) string {
	t.Helper()
	rows := readDifferences(t)
	i := slices.IndexFunc(rows, d.describedBy)
	if i < 0 {
		t.Fatalf("%s has no row below %q that starts with %q and has a reason and a command", differencesPage, differencesHeading, d.situation)
	}
	return rows[i].command
}

func TestManualListsExactlyTheDifferences(t *testing.T) {
	for _, p := range procedures {
		if p.differs != nil {
			p.differs.command(t)
		}
	}
	for _, row := range readDifferences(t) {
		if !slices.ContainsFunc(procedures, func(p procedure) bool { return p.differs != nil && p.differs.describedBy(row) }) {
			t.Errorf("no procedure shows the documented difference %q", row.situation)
		}
	}
}

// status returns the output of troupe status for these servers.
func (o *operator) status(servers ...*servertest.Member) string {
	var addresses []string
	for _, m := range servers {
		addresses = append(addresses, m.Address())
	}
	if o.e.SeparateHosts() == nil {
		out, err := o.e.Run("status", "--server", strings.Join(addresses, ","))
		if err != nil {
			return err.Error() // it includes the output
		}
		return out
	}
	return cmdtest.Command(o.t, o.target.binary, "status", "--server", strings.Join(addresses, ",")).Env(o.e.Env()...).Run().Output
}

// suggestion matches the headline of troupe status and the command below it.
var suggestion = regexp.MustCompile(`^(.*)\n  next: (.*)\n`)

// recoveryInNote matches the command in the note about a member list. The headline suggests a recovery only after a minute.
var recoveryInNote = regexp.MustCompile(`the member list .* or run (troupe recover .*) if it is permanently lost`)

// awaitServingOr waits until all members serve, and returns "", or until the headline of Troupe's status matches the cause, and
// returns the suggested command.
func (o *operator) awaitServingOr(cause *regexp.Regexp) (command string) {
	o.t.Helper()
	serving := o.serving(o.members()...)
	o.await(fmt.Sprintf("all members serve, or the headline of the status matches %q", cause), func() error {
		err := serving()
		if err == nil || errors.Is(err, servertest.ErrPermanent) || o.target.isZooKeeper() {
			return err
		}
		if lines := suggestion.FindStringSubmatch(o.status(o.members()...)); lines != nil && cause.MatchString(lines[1]) {
			o.t.Log(lines[0])
			command = lines[2]
			return nil
		}
		return err
	})
	return command
}

// awaitLossOr waits until ZooKeeper serves without an acknowledged write, or until the headline of Troupe's status matches the cause.
func (o *operator) awaitLossOr(cause *regexp.Regexp) {
	o.t.Helper()
	if o.production() { // troupe status cannot reach a server that waits to join
		for _, m := range o.members() {
			m.AwaitLog("waiting to join an ensemble: found 2 of 3 servers")
		}
		return
	}
	if !o.target.isZooKeeper() {
		o.awaitServingOr(cause)
		return
	}
	o.await("a member serves without the acknowledged writes", func() error {
		if !errors.Is(o.serving(o.members()...)(), errLost) {
			return errors.New("no member does")
		}
		return nil
	})
}

// resolve requires that Troupe waits because of the difference, and runs the command that its status suggests, as printed.
func (o *operator) resolve(d *difference) {
	o.t.Helper()
	var command string
	o.await("the status stops advising to wait", func() error { // it does so until the members have exchanged votes
		command = o.awaitServingOr(d.cause)
		if note := recoveryInNote.FindStringSubmatch(o.status(o.members()...)); d == onlySurvivors && note != nil {
			command = note[1]
		}
		if d.resets == 0 && strings.HasPrefix(command, "troupe status --watch") {
			return fmt.Errorf("it suggests %q", command)
		}
		return nil
	})
	if command == "" {
		o.t.Fatalf("all members serve, but the manual lists a difference: %s", d.situation)
	}
	if d.resets != 0 {
		o.stop(d.resets)
		reset := cmdtest.Command(o.t, "/bin/sh", "-c", d.command(o.t))
		reset.Cmd.Dir = o.machine(d.resets).DataDir()
		if result := reset.Run(); result.Code != 0 {
			o.t.Fatalf("%s: %v", d.command(o.t), result)
		}
		o.start(d.resets)
		return
	}
	if want := d.command(o.t); !strings.HasPrefix(command, want+" --server ") {
		o.t.Fatalf("the status suggests %q, but the manual gives %q", command, want)
	}
	path := o.t.TempDir()
	o.must(os.Symlink(o.target.binary, filepath.Join(path, "troupe")))
	p := cmdtest.Command(o.t, "/bin/sh", "-c", command).Env(o.e.Env()...).Env("PATH=" + path).StartOnTerminal()
	const prompt = `type (\S+): $`
	p.Type(regexp.MustCompile(prompt).FindStringSubmatch(p.Stdout.AwaitMatch(o.t, prompt))[1] + "\n")
	if result := p.Wait(); result.Code != 0 {
		o.t.Fatalf("%s: %v", command, result)
	}
}

// refusal matches the reasons for which Troupe refuses a machine that is no longer a member.
var refusal = regexp.MustCompile(`was replaced by|ensemble id mismatch|belongs to ensemble`)

// zooKeeperVote matches the log line for a vote that a ZooKeeper server receives from a member that serves.
var zooKeeperVote = regexp.MustCompile(`n\.state:(FOLLOWING|LEADING)`)

// switchOn starts a machine that is no longer a member, with its old files, and waits until it has met the members. Troupe must then
// either refuse the machine, or serve all acknowledged writes on it. ZooKeeper may serve another history on it.
func (o *operator) switchOn(n int) {
	o.t.Helper()
	old := o.machine(n)
	before := len(old.Log())
	o.start(n)
	serving := o.serving(old)
	o.await("the old machine meets the members", func() error {
		if o.target.isZooKeeper() {
			if !zooKeeperVote.MatchString(old.Log()[before:]) {
				return errors.New("it has logged no vote of theirs")
			}
			return nil
		}
		err := serving()
		if err != nil && !errors.Is(err, servertest.ErrPermanent) && refusal.MatchString(o.status(o.members()...)) {
			return nil
		}
		return err
	})
}
