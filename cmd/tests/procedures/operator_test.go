//go:build linux

package procedures

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"github.com/troupekeeper/troupe/server/servertest"
)

// machines is the number of machines that a procedure can use.
const machines = 6

// operator performs the steps of a procedure. Its methods take the numbers of machines, which start at 1. A machine has fixed addresses
// and one disk, and its server id is its number unless setID changes that.
type operator struct {
	t       *testing.T
	e       *servertest.Ensemble
	target  target
	earlier *servertest.Program

	listed  []int    // the machines in the newest zoo.cfg
	written []string // the nodes of the acknowledged writes
	created int      // the number of node names in use
}

func newOperator(t *testing.T, on target, earlier *servertest.Program, p procedure) *operator {
	keys := servertest.Keys(p.keys...)
	if on.profile == servertest.Plain {
		// A leader that loses its followers in the middle of a procedure must give up well within the timeout of a wait.
		keys["initLimit"], keys["syncLimit"] = "100", "100"
	}
	size := p.voters + p.observers
	e := servertest.New(t, servertest.Options{
		Voters: p.voters, Observers: p.observers, Spares: machines - size, Program: on.program, Profile: on.profile, Keys: keys,
	})
	return &operator{t: t, e: e, target: on, earlier: earlier, listed: upTo(size)}
}

// upTo returns the machines from 1 to n.
func upTo(n int) (numbers []int) {
	for i := range n {
		numbers = append(numbers, i+1)
	}
	return numbers
}

func (o *operator) machine(n int) *servertest.Member { return o.e.Members[n-1] }

func (o *operator) machines(numbers []int) (members []*servertest.Member) {
	for _, n := range numbers {
		members = append(members, o.machine(n))
	}
	return members
}

// members returns the listed machines that are running.
func (o *operator) members() (running []*servertest.Member) {
	for _, n := range o.listed {
		if m := o.machine(n); m.Running() {
			running = append(running, m)
		}
	}
	return running
}

func (o *operator) must(err error) {
	o.t.Helper()
	if err != nil {
		o.t.Fatal(err)
	}
}

// list writes a zoo.cfg that lists these machines, and a myid file, on each of them. A single machine becomes a standalone server,
// which has no myid. For the production profile, see listHosts.
func (o *operator) list(numbers ...int) {
	o.t.Log("list", numbers)
	before, members := o.machines(o.listed), o.machines(numbers)
	o.listed = numbers
	if o.production() {
		o.listHosts(before, members)
		return
	}
	for _, m := range members {
		m.Configure(members...)
	}
	if len(members) == 1 {
		o.must(os.RemoveAll(filepath.Join(members[0].DataDir(), "myid")))
	}
}

// setID takes effect with the next call of list.
func (o *operator) setID(n, id int) { o.machine(n).MyID = id }

// setObserver takes effect with the next call of list and a restart.
func (o *operator) setObserver(n int, observer bool) {
	o.machine(n).Observer = observer
	if o.production() {
		o.storeRole(n, observer)
	}
}

// install selects the version for the next start of all machines.
func (o *operator) install(version *servertest.Program) {
	o.t.Log("install another version")
	for _, m := range o.e.Members {
		m.Program = version
	}
}

// start starts the servers, and waits until they respond. They need not serve.
func (o *operator) start(numbers ...int) {
	o.t.Helper()
	o.t.Log("start", numbers)
	for _, n := range numbers {
		o.machine(n).Start()
	}
	for _, n := range numbers {
		o.await(fmt.Sprintf("machine %d responds", n), func() error { return o.responds(o.machine(n)) })
	}
}

func (o *operator) stop(numbers ...int) { o.end("stop", (*servertest.Member).Stop, numbers) }
func (o *operator) kill(numbers ...int) { o.end("kill", (*servertest.Member).Kill, numbers) }

func (o *operator) end(step string, end func(*servertest.Member), numbers []int) {
	o.t.Log(step, numbers)
	var all sync.WaitGroup
	for _, n := range numbers {
		all.Go(func() { end(o.machine(n)) })
	}
	all.Wait()
}

// restart restarts the servers one at a time, without waiting until they serve.
func (o *operator) restart(numbers ...int) {
	o.t.Helper()
	for _, n := range numbers {
		o.stop(n)
		o.start(n)
	}
}

// roll restarts the servers one at a time, and checks the ensemble after each.
func (o *operator) roll(numbers ...int) {
	o.t.Helper()
	for _, n := range numbers {
		o.restart(n)
		o.check()
	}
}

// killMinority kills the leader and as many other voters as the ensemble can spare, and reports whether it can spare any.
func (o *operator) killMinority() bool {
	var voters, running []int
	for _, n := range o.listed {
		m := o.machine(n)
		switch {
		case m.Observer:
			continue
		case m.Mode() == "leader":
			running = slices.Insert(running, 0, n)
		case m.Running():
			running = append(running, n)
		}
		voters = append(voters, n)
	}
	spare := len(running) - (len(voters)/2 + 1)
	if spare > 0 {
		o.kill(running[:spare]...)
	}
	return spare > 0
}

// save returns a copy of a stopped server's data directory.
func (o *operator) save(n int) (saved string) {
	o.t.Helper()
	o.t.Log("copy the directory of", n)
	saved = o.t.TempDir()
	o.must(os.CopyFS(saved, os.DirFS(o.machine(n).DataDir())))
	return saved
}

// put replaces the data directories of stopped servers with a copy. Each machine keeps its myid.
func (o *operator) put(saved string, numbers ...int) {
	o.t.Helper()
	o.t.Log("replace the directories of", numbers)
	for _, n := range numbers {
		m := o.machine(n)
		if o.production() && !hasFiles(m) {
			o.e.Add(m)
		}
		o.must(os.RemoveAll(m.DataDir()))
		o.must(os.CopyFS(m.DataDir(), os.DirFS(saved)))
		o.must(os.WriteFile(filepath.Join(m.DataDir(), "myid"), fmt.Appendln(nil, m.MyID), 0o644))
	}
}

// wipe leaves only myid in the data directories of stopped servers. With the production profile it leaves nothing, because the server
// has written that file itself.
func (o *operator) wipe(numbers ...int) {
	o.t.Helper()
	o.put(o.t.TempDir(), numbers...)
	if o.production() {
		for _, m := range o.machines(numbers) {
			o.must(os.RemoveAll(m.DataDir()))
		}
	}
}

// replaceDisks wipes the disks one at a time, and checks the ensemble after each.
func (o *operator) replaceDisks(numbers ...int) {
	o.t.Helper()
	for _, n := range numbers {
		o.kill(n)
		o.wipe(n)
		o.start(n)
		o.check()
	}
}

// move gives the disk and the server id of a stopped machine to another machine, which is the same as a change of its addresses.
func (o *operator) move(from, to int) {
	o.t.Helper()
	o.setID(to, o.machine(from).MyID)
	o.put(o.save(from), to)
}
