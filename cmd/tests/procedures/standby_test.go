//go:build linux

package procedures

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/feature/status"
	"github.com/troupekeeper/troupe/server/servertest"
)

// standIns replace the commands that reach a host. systemctl sends a request to the test, which owns the processes, and waits for it.
const standIns = `
systemctl() { echo "$target $1" >&3; read -r _ <&4; }
deploy() { (target=$1; systemctl deploy); }
troupe() { "$binary" "$@"; }
sudo() { "$@"; }
ssh() { (target=$1; shift; eval "$(echo "$*" | sed -E "s,/(etc|var/lib)/troupe,prod/hosts/$target,g")"); }
`

var firstSite, secondSite = []int{1, 2, 3}, []int{4, 5, 6}

func TestStandbySite(t *testing.T) {
	if !*longFlag {
		t.Skip("starts processes: pass -long")
	}
	t.Parallel()
	blocks := consoleBlocks(t, "disaster-recovery.md", "Standby site")
	if len(blocks) != 3 {
		t.Fatalf("the section has %d blocks of commands, want the setup, the failover and the way back", len(blocks))
	}
	setUp, failOver, wayBack := blocks[0], blocks[1], blocks[2]
	r := newReader(t)
	r.deploy(firstSite...)
	r.check()
	r.listed = upTo(6)
	r.follow(setUp, firstSite)
	r.awaitSites(firstSite, secondSite)
	for round := range 2 {
		r.kill(firstSite...)
		r.follow(failOver, secondSite)
		r.awaitSites(secondSite, nil)
		if round == 1 { // the hosts boot, and start their servers with the old data
			r.start(firstSite...)
		}
		r.follow(wayBack, upTo(6), firstSite)
		r.awaitSites(firstSite, secondSite)
	}
}

// consoleBlocks returns the commands in each block of a section of the manual.
func consoleBlocks(t *testing.T, page, heading string) (blocks [][]string) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("../../troupe/manual", page))
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(text), "\n## "+heading+"\n")
	section, _, _ = strings.Cut(section, "\n## ")
	for _, block := range regexp.MustCompile("(?s)```console\n(.*?)```").FindAllStringSubmatch(section, -1) {
		var commands []string
		for line := range strings.Lines(strings.ReplaceAll(block[1], "\\\n", "")) {
			if command, ok := strings.CutPrefix(line, "$ "); ok {
				commands = append(commands, strings.TrimSpace(command))
			}
		}
		blocks = append(blocks, commands)
	}
	return blocks
}

// reader is an owner who types the commands of the manual as they are printed.
type reader struct{ *owner }

func newReader(t *testing.T) *reader {
	binary := *binaryFlag
	if binary == "" {
		binary = servertest.Binary(t)
	}
	on := target{servertest.TroupeAt(binary), binary, servertest.Production}
	e := servertest.New(t, servertest.Options{Voters: 3, Spares: 3, Program: on.program, Profile: on.profile})
	o := &owner{operator: &operator{t: t, e: e, target: on}, workstation: t.TempDir()}
	o.must(os.Symlink(filepath.Dir(e.AdminDir()), filepath.Join(o.workstation, "prod")))
	return &reader{o}
}

// follow runs a block of commands. It repeats the dry run of a recovery until it succeeds, and each troupe status until the machines in
// the next list of voters vote.
func (r *reader) follow(commands []string, voters ...[]int) {
	r.t.Helper()
	for _, command := range commands {
		r.t.Log("$", command)
		switch command {
		case "troupe status":
			r.awaitStatus(voters[0])
			voters = voters[1:]
		case "troupe recover --dry-run":
			r.awaitTroupe("recover", "--dry-run")
		case "troupe recover":
			r.run(command + " --yes")
		default:
			r.run(command)
		}
	}
}

// run runs one command line, and performs its calls of systemctl.
func (r *reader) run(command string) {
	r.t.Helper()
	requests, send, err := os.Pipe()
	r.must(err)
	defer requests.Close()
	receive, replies, err := os.Pipe()
	r.must(err)
	defer receive.Close()
	defer replies.Close()
	result := make(chan error, 1)
	go func() {
		defer send.Close()
		_, err := r.tryShell("binary="+text.ShellWord(r.target.binary)+standIns+command, send, receive)
		result <- err
	}()
	for lines := bufio.NewScanner(requests); lines.Scan(); {
		host, verb, _ := strings.Cut(lines.Text(), " ")
		r.systemctl(1+slices.IndexFunc(r.e.Members, func(m *servertest.Member) bool { return m.IP() == host }), verb)
		_, err := fmt.Fprintln(replies)
		r.must(err)
	}
	r.must(<-result)
}

// systemctl does not wait until a started server responds, because the real command does not either.
func (r *reader) systemctl(n int, verb string) {
	r.t.Helper()
	m := r.machine(n)
	switch verb {
	case "deploy":
		m.Deploy()
		m.Start()
	case "enable":
		m.Start()
	case "disable":
		m.Stop()
	case "restart":
		m.Stop()
		m.Start()
	default:
		r.t.Fatalf("systemctl %s has no stand-in", verb)
	}
}

// awaitStatus waits until the status is ok, its members are the running machines and in sync, and exactly the given ones vote.
func (r *reader) awaitStatus(voters []int) {
	r.t.Helper()
	var want []string
	for _, m := range r.members() {
		role := "observer"
		if slices.Contains(voters, m.ID) {
			role = "participant"
		}
		want = append(want, m.Address()+" "+role)
	}
	slices.Sort(want)
	r.await(fmt.Sprint("the status is ok with ", want), func() error {
		var s struct {
			Verdict status.Severity
			Members []struct {
				Address string `json:"client_address"`
				Role    string
				InSync  bool `json:"in_sync"`
			}
		}
		out, failed := r.e.Run("status", "--json")
		if err := json.Unmarshal([]byte(out), &s); err != nil {
			return errors.Join(failed, err)
		}
		var got []string
		for _, m := range s.Members {
			if m.InSync {
				got = append(got, m.Address+" "+m.Role)
			}
		}
		slices.Sort(got)
		if failed != nil || s.Verdict != status.OK || len(s.Members) != len(want) || !slices.Equal(got, want) {
			return fmt.Errorf("it is %s, and %v of %d members are in sync", s.Verdict, got, len(s.Members))
		}
		return nil
	})
}

// awaitSites requires the status ok with these roles, all acknowledged writes on every member, and an unchanged bootstrapExpect.
func (r *reader) awaitSites(voters, observers []int) {
	r.t.Helper()
	r.check()
	r.awaitStatus(voters)
	for _, m := range r.machines(slices.Concat(voters, observers)) {
		config, err := os.ReadFile(filepath.Join(m.HostDir(), "zoo.cfg"))
		r.must(err)
		if !m.Running() || !strings.Contains(string(config), "\nbootstrapExpect=3\n") {
			r.t.Fatalf("%v has stopped, or its bootstrapExpect has changed:\n%s", m, config)
		}
	}
}
