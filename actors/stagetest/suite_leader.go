package stagetest

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// deliveries records which committed transactions have reached each AfterCommit stage, on any member.
type deliveries struct {
	mu     sync.Mutex
	ranges map[string][][2]messages.Zxid // by stage ID; both ends are inclusive
}

func (d *deliveries) add(id string, first, last messages.Zxid) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.ranges == nil {
		d.ranges = map[string][][2]messages.Zxid{}
	}
	list := d.ranges[id]
	if n := len(list) - 1; n >= 0 && first == list[n][1]+1 {
		list[n][1] = last
		return
	}
	d.ranges[id] = append(list, [2]messages.Zxid{first, last})
}

func (d *deliveries) has(id string, zxid messages.Zxid) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.ContainsFunc(d.ranges[id], func(r [2]messages.Zxid) bool { return r[0] <= zxid && zxid <= r[1] })
}

// commit is a write that was acknowledged to a client.
type commit struct {
	zxid messages.Zxid
	op   messages.OpCode
	path string
}

// leaderChange is one run of a check in which the leader changes.
type leaderChange struct {
	*checked
	event    string                 // completes the sentence "... when"
	nodes    int                    // number of nodes written so far
	commits  []commit               // in zxid order
	selected map[messages.Zxid]bool // the commits that the stage's filter selects
}

func (c *checked) leaderTransfer() error {
	return c.changeLeader("leadership was transferred", func(*Server) { c.e.TransferLeadership(c.e.Followers()[0]) }, func(*Server) {})
}

func (c *checked) leaderKill() error {
	return c.changeLeader("the leader crashed", func(s *Server) { c.e.Kill(s) }, func(s *Server) { c.e.Restart(s) })
}

func (c *checked) leaderPartition() error {
	maxHold := stage.DefaultSyncLimit*time.Duration(stage.DefaultConnOptions().TickMs)*time.Millisecond + stage.DefaultHoldClients
	return c.changeLeader("the leader was partitioned", func(s *Server) { c.e.Partition(s); c.e.Pass(maxHold) }, func(*Server) { c.e.Heal() })
}

func (c *checked) startEnsemble(stages ...custom.Spec) {
	c.e = startEnsemble(c.o, failCheck, stages...)
	c.s = c.e.Leader()
	c.createParents()
}

// changeLeader deposes the leader while work is in progress, and later lets the same member lead again.
func (c *checked) changeLeader(event string, depose, repair func(old *Server)) error {
	if !c.stage.RunsOn(stage.RoleLeader) && !c.stage.RunsOn(stage.RoleFollower) {
		return nil
	}
	l := &leaderChange{checked: c, event: event, selected: map[messages.Zxid]bool{}}
	follows := c.stage.Place == custom.AfterCommit && !c.o.BestEffort
	if follows {
		c.startEnsemble(c.stage, l.reference())
	} else {
		c.startEnsemble(c.stage)
	}
	old := c.e.Leader()
	if err := l.steady(); err != nil {
		return err
	}
	c.rest() // A stage that saves its position periodically gets the time to do so.

	if err := l.reconnect(); err != nil {
		return err
	}
	resume := func() {}
	if follows {
		resume = old.PauseStage(c.stage.ID)
		l.write(c.clients[0], 4)
		// Deposing advances the clock, which must not overtake the goroutines of a stage that also runs on followers.
		busy := func(s *Server) bool { status, _ := s.Status(c.stage.ID); return status.Held > 0 }
		c.s.await(func() bool { return !slices.ContainsFunc(c.e.Followers(), busy) })
	}
	c.load(3, 11, func() { c.s.steps.Step() })
	depose(old)
	resume()
	c.s.await(c.idle)
	if err := c.answered(); err != nil {
		return fmt.Errorf("after %s: %w", event, err)
	}
	if err := l.steady(); err != nil {
		return fmt.Errorf("after %s: %w", event, err)
	}
	if follows { // The commits must not wait until the first leader happens to return.
		if err := l.complete(); err != nil {
			return err
		}
	}

	repair(old)
	c.e.TransferLeadership(old)
	if err := l.steady(); err != nil {
		return fmt.Errorf("after the first leader took over again: %w", err)
	}
	if follows {
		return l.complete()
	}
	return nil
}

// reference returns a stage that runs on all members and records the commits that the tested stage's filter selects.
func (l *leaderChange) reference() custom.Spec {
	spec := custom.Spec{ID: "stagetest-reference", Place: custom.AfterCommit, New: func(*custom.Env) (custom.Stage, error) {
		return custom.StageFunc(func(batch []custom.Item) []custom.Item {
			for i := range batch {
				l.selected[batch[i].Zxid()] = true
			}
			return batch
		}), nil
	}}
	spec.Limit = l.active.Limit
	if l.stage.Filter != nil {
		spec.Filter = func(custom.Settings) custom.Filter { return l.stage.Filter(l.active.Settings) }
	}
	return spec
}

// reconnect replaces the clients with one new client on each reachable member.
func (l *leaderChange) reconnect() error {
	for _, cl := range l.clients {
		cl.Hangup()
	}
	l.clients = nil
	return l.connect(len(l.servers()))
}

// write creates, changes and deletes n nodes, and records the writes that succeed.
func (l *leaderChange) write(cl *Client, n int) {
	for range n {
		l.nodes++
		path := fmt.Sprintf("%s-node%d", l.prefix, l.nodes)
		ops := []messages.OpCode{messages.OpCreate, messages.OpSetData, messages.OpDelete}
		for i, body := range [][]byte{createBody(path, "1"), setBody(path, "2"), deleteBody(path)} {
			cl.Ask(ops[i], body)
			l.s.await(cl.idle)
			for _, r := range cl.Take() {
				if r.Err == messages.ErrOK && r.Xid == cl.session.Xid {
					l.commits = append(l.commits, commit{r.Zxid, ops[i], path})
				}
			}
		}
	}
}

// steady checks that the stage recovers on every member, and then handles a write through each member without failing. Failures during
// the leader change itself are tolerated, because a stage may fail on purpose when its session ends.
func (l *leaderChange) steady() error {
	l.s.await(l.idle)
	unhealthy := func(s *Server) bool { status, _ := s.Status(l.stage.ID); return !healthy(status) }
	recovered := func() bool { return !slices.ContainsFunc(l.servers(), unhealthy) }
	if !l.s.await(recovered) {
		l.s.passUntil(time.Minute, recovered)
	}
	failures := map[*Server]int64{}
	for _, s := range l.servers() {
		_, stats := s.Status(l.stage.ID)
		failures[s] = stats.Failures.Load()
	}
	if err := l.reconnect(); err != nil {
		return err
	}
	for _, cl := range l.clients {
		l.write(cl, 1)
	}
	l.s.await(l.idle)
	for _, s := range l.servers() {
		if status, stats := s.Status(l.stage.ID); !healthy(status) || status.Held > 0 || stats.Failures.Load() > failures[s] {
			return errors.New(l.describe(s))
		}
	}
	return l.answered()
}

// consumed checks that a Consumer catches up. Errors from its receiver are tolerated, because the server retains the commits and retries.
func (l *leaderChange) consumed() error {
	var progress *custom.ConsumerStatus
	done := func() bool {
		status, _ := l.e.Leader().Status(l.stage.ID)
		progress = status.Consumer
		return progress.LagTransactions == 0 || progress.LastError != ""
	}
	if !l.s.await(done) {
		return fmt.Errorf("after %s, the consumer stays at %v with %d commits waiting", l.event, progress.Position, progress.LagTransactions)
	}
	return nil
}

// complete checks that each commit has reached the stage on at least one member.
func (l *leaderChange) complete() error {
	if status, _ := l.e.Leader().Status(l.stage.ID); status.Consumer != nil {
		return l.consumed()
	}
	expected := slices.DeleteFunc(slices.Clone(l.commits), func(c commit) bool { return !l.selected[c.zxid] })
	var missed []commit
	delivered := func() bool {
		missed = slices.DeleteFunc(slices.Clone(expected), func(c commit) bool { return l.s.deliveries.has(l.stage.ID, c.zxid) })
		return len(missed) == 0
	}
	if l.s.await(delivered) || l.s.passUntil(time.Minute, delivered) {
		return nil
	}
	var examples []string
	for _, c := range missed[:min(len(missed), 3)] {
		examples = append(examples, fmt.Sprintf("%v %s (zxid %v)", c.op, c.path, c.zxid))
	}
	return fmt.Errorf("the stage missed %d of %d commits, starting with %s.\n"+
		"The stage was slow on the leader when %s, and no member's stage processed these commits afterward.\n"+
		"Use custom.Consumer, which stores its position and resumes there on the new leader, or implement custom.Resumer with a position "+
		"that all members can read. If the stage may miss commits, set Options.BestEffort",
		len(missed), len(expected), strings.Join(examples, ", "), l.event)
}
