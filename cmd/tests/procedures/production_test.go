//go:build linux

package procedures

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/server/servertest"
)

// This file has the steps that differ for an ensemble from troupe init. Its members have no server.N lines: they find each other with the
// key join, and store the membership.

func (o *operator) production() bool { return o.target.profile == servertest.Production }

// troupe runs a command as the first admin.
func (o *operator) troupe(args ...string) string {
	o.t.Helper()
	out, err := o.e.Run(args...)
	o.must(err)
	return out
}

// awaitTroupe repeats a command until it succeeds.
func (o *operator) awaitTroupe(args ...string) {
	o.t.Helper()
	o.await(fmt.Sprint(args, " succeeds"), func() error {
		_, err := o.e.Run(args...)
		return err
	})
}

// awaitStoredUsers waits for a member's copy of the users, which follows within seconds of its first start. Without the copy, the first
// admin is only a viewer while the member has no quorum.
func (o *operator) awaitStoredUsers(m *servertest.Member) {
	o.t.Helper()
	if !o.production() {
		return
	}
	o.await(fmt.Sprint(m, " has a copy of the users"), func() error {
		_, err := os.Stat(filepath.Join(m.DataDir(), "users.json"))
		return err
	})
}

func hasFiles(m *servertest.Member) bool {
	_, err := os.Stat(m.ConfigFile())
	return err == nil
}

// listHosts creates the files of new machines with troupe init. To drop a host without adding one, or to list a host again with its old
// files, the operator edits the key join.
func (o *operator) listHosts(before, after []*servertest.Member) {
	o.t.Helper()
	dropped := slices.DeleteFunc(slices.Clone(before), func(m *servertest.Member) bool { return slices.Contains(after, m) })
	var hosts []string
	edit := false
	for _, m := range after {
		hosts = append(hosts, m.ElectionAddress())
		switch {
		case hasFiles(m):
			edit = edit || !slices.Contains(before, m)
		case len(dropped) > 0:
			o.e.Replace(dropped[0], m)
			dropped = dropped[1:]
		default:
			o.e.Add(m)
		}
		if m.MyID != m.ID {
			m.Set(fmt.Sprint("myid=", m.MyID))
		}
	}
	if edit || len(dropped) > 0 {
		for _, m := range after {
			m.Set("join=" + strings.Join(hosts, ","))
		}
	}
}

// memberLine returns the line of the membership that has the addresses of a machine, or "" if there is none.
func (o *operator) memberLine(n int) (line string, err error) {
	config, err := o.e.Run("cli", "config")
	for line := range strings.Lines(config) {
		if strings.Contains(line, "="+o.machine(n).IP()+":") {
			return strings.TrimSpace(line), nil
		}
	}
	return "", err
}

// leave removes machines from a stored membership. With server.N lines it does nothing, because list removes them.
func (o *operator) leave(numbers ...int) {
	o.t.Helper()
	if !o.production() {
		return
	}
	o.t.Log("leave", numbers)
	for _, n := range numbers {
		o.await(fmt.Sprintf("machine %d is not a member", n), func() error {
			line, err := o.memberLine(n)
			if line != "" {
				_, err = o.e.Run("leave", o.machine(n).IP(), "--yes")
			}
			return err
		})
	}
}

// storeRole changes the role of a member with the key peerType. The key does not demote a voter, which takes a reconfiguration.
func (o *operator) storeRole(n int, observer bool) {
	o.t.Helper()
	if !observer {
		o.machine(n).Set("peerType=participant")
		return
	}
	o.machine(n).Set("peerType=observer")
	o.await(fmt.Sprintf("machine %d is demoted", n), func() error {
		line, err := o.memberLine(n)
		if err == nil {
			_, err = o.e.Run("cli", "reconfig", "-add", strings.Replace(line, ":participant", ":observer", 1))
		}
		return err
	})
}

// awaitVoters waits until the ensemble has n members, all of them voters and in sync, and then checks the data.
func (o *operator) awaitVoters(n int) {
	o.t.Helper()
	o.await(fmt.Sprint(n, " voters are in sync"), func() error {
		var status struct {
			Voters  int `json:"voters"`
			InSync  int `json:"voters_in_step"`
			Members []struct{}
		}
		out, err := o.e.Run("status", "--json")
		if json.Unmarshal([]byte(out), &status) != nil || status.Voters != n || status.InSync != n || len(status.Members) != n {
			return errors.Join(errors.New(out), err)
		}
		return nil
	})
	o.check()
}

// runbooks use Troupe's own commands, so they run only with the production profile.
var runbooks = []procedure{
	{name: "restore, roll, clone and recover", voters: 3, steps: func(o *operator) {
		o.troupe("serve", "--check", o.machine(1).ConfigFile())
		backup, saved := filepath.Join(o.t.TempDir(), "saved.backup"), slices.Clone(o.written)
		o.troupe("backup", "save", backup)
		o.check()
		restore(o, backup, saved)
		transferAndRoll(o)

		o.t.Log("a lost disk")
		o.replaceDisks(2)
		o.awaitVoters(3)

		rebuild(o, backup, saved)
		addBeforeLeave(o)
		recoverQuorum(o, 1, 2, 4)
	}},
}

// restore returns a running ensemble to a backup that has the saved writes.
func restore(o *operator, backup string, saved []string) {
	o.t.Log("restore")
	discarded := o.written[len(o.written)-1]
	o.written = slices.Clone(saved)
	o.troupe("backup", "restore", backup, "--yes")
	o.awaitVoters(3)
	nodes, err := o.read(o.machine(1))
	if err != nil || slices.Contains(nodes, discarded) {
		o.t.Fatalf("%s was written after the backup, and the nodes after the restore are %v, %v", discarded, nodes, err)
	}
}

func transferAndRoll(o *operator) {
	o.t.Log("leadership transfer and rolling restart")
	o.awaitTroupe("cli", "move-leader", "2")
	o.awaitTroupe("cli", "move-leader", "1")
	o.troupe("roll", "--yes")
	o.awaitVoters(3)
	store := filepath.Join(o.machine(2).Dir(), "member.pem")
	o.must(os.Rename(store, store+".away"))
	_, err := o.e.Run("roll", "--yes")
	if err == nil || !strings.Contains(err.Error(), "member.pem") {
		o.t.Fatalf("a roll with a missing keystore was not refused: %v", err)
	}
	o.must(os.Rename(store+".away", store))
	o.awaitVoters(3)
}

// rebuild loses all disks, and starts a new ensemble from a backup that has the saved writes.
func rebuild(o *operator, backup string, saved []string) {
	o.t.Log("a new ensemble from the backup")
	o.kill(o.listed...)
	o.wipe(o.listed...)
	o.written = slices.Clone(saved)
	for _, n := range o.listed {
		o.machine(n).Flags = []string{"--restore", backup}
		o.start(n)
		o.machine(n).Flags = nil
	}
	o.awaitVoters(3)
}

// addBeforeLeave replaces the lost machine 3 with machine 4, which joins before the lost one is removed.
func addBeforeLeave(o *operator) {
	o.t.Log("a new member replaces a lost one")
	o.kill(3)
	o.await("the status names the address of the lost member", func() error {
		if out := o.status(o.members()...); !strings.Contains(out, o.machine(3).IP()+":") {
			return errors.New(out)
		}
		return nil
	})
	o.list(1, 2, 3, 4)
	o.start(4)
	o.leave(3)
	o.awaitVoters(3)
}

// recoverQuorum loses the disks of all machines but one, and recovers from the running survivor and then from the stopped one.
func recoverQuorum(o *operator, survivor int, lost ...int) {
	for _, stopped := range []bool{false, true} {
		o.t.Log("recovery; the survivor is stopped:", stopped)
		o.kill(lost...)
		o.wipe(lost...)
		if stopped {
			o.kill(survivor)
			o.troupe("recover", o.machine(survivor).ConfigFile(), "--yes")
			o.start(survivor)
		} else {
			o.awaitTroupe("recover", "--yes")
		}
		o.awaitVoters(1)
		o.start(lost...)
		o.awaitVoters(3)
	}
	o.listed = append([]int{survivor}, lost...)
}
