package sim

import (
	"errors"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

const (
	hasNextStep    = "L4: the operator has a next step"
	heldWriteKept  = "L7: a write that a disk holds is kept"
	lossIsReported = "G6: no loss is silent"
)

// faultTrial is an incident with a given set of faults. Its operator takes a step only if a message names it, and gives up data only once
// no volume is missing.
type faultTrial struct {
	incident
	acknowledged messages.Zxid // the last write before the faults
	held         messages.Zxid // the last write that a disk has without a gap, whether or not it is mounted
	visible      messages.Zxid // the same without the servers that look empty
	advice       string        // the last text that the operator has read
	steps        int           // that the operator has taken
}

// inject applies the faults to the stopped servers.
func (t *faultTrial) inject(faults faultSet) {
	t.acknowledged = t.history.last()
	if faults.count("identity", "disks") == len(t.servers) { // no server knows the ensemble id, so it gets a new one
		t.ensemble = 0
	}
	for _, f := range faults {
		s := t.servers[f.server]
		before := t.readable(s)
		s.damaged, s.mayExit = true, true
		d := &doubter{server: s, cause: &cause{looksEmpty: f.target == "disks"}, end: f.apply(s)}
		if d.end != nil {
			t.held = max(t.held, before)
		}
		if d.end != nil && !d.cause.looksEmpty {
			t.visible = max(t.visible, before)
		}
		t.doubters = append(t.doubters, d)
	}
	for _, s := range t.servers {
		t.visible = max(t.visible, t.readable(s))
	}
	t.held = max(t.held, t.visible)
}

// run starts the servers, the one with the index late after the others. The missing volumes return once the operator has no further step.
func (t *faultTrial) run(late int) {
	t.servers[late].off = true
	for _, s := range t.servers {
		s.start()
	}
	t.settleWithin(time.Second)
	t.servers[late].off = false
	t.servers[late].start()
	t.takeSteps(time.Second)
	if t.volumeMissing() && t.leader() != nil && !t.failed() {
		t.createNodes(1) // the returning files are outdated
	}
	for _, d := range t.doubters {
		if end := d.end; end != nil {
			d.end = nil
			t.mountAgain(d.server, end)
		}
	}
	for _, timeout := range []time.Duration{time.Second, reloadAge, 2 * reloadAge} {
		t.takeSteps(timeout)
	}
	if !t.allServing() {
		t.fail(hasNextStep, "only %v serve; the last advice is %q", t.names((*server).serving), t.advice)
	}
	t.await("all servers have applied the same transactions", time.Minute, t.same)
	if !t.failed() {
		t.agree()
	}
	if !t.keeps(t.held) {
		t.fail(heldWriteKept, "the acknowledged write %v is lost, although a disk had it", t.held)
	}
}

// mountAgain restarts a server with its volume. Those that run without their volumes first rejoin, as the manual demands.
func (t *faultTrial) mountAgain(s *server, mount func()) {
	if t.leader() != nil && t.ordered != nil {
		t.pass(5 * time.Second)
	}
	t.restart(s, "volume mounted", mount)
	if t.volumeMissing() {
		t.takeSteps(time.Second)
	}
}

func (t *faultTrial) keeps(write messages.Zxid) bool {
	_, found := t.history.index[write]
	return found || write == 0
}

func (t *faultTrial) volumeMissing() bool {
	return slices.ContainsFunc(t.doubters, func(d *doubter) bool { return d.end != nil })
}

// settleWithin reports whether all servers that are switched on serve within a time.
func (t *faultTrial) settleWithin(d time.Duration) bool {
	waits := func(s *server) bool { return !s.off && !s.serving() }
	for end := t.clock.us + d.Microseconds(); slices.ContainsFunc(t.servers, waits); t.pass(20 * time.Millisecond) {
		if t.clock.us >= end || t.failed() {
			return false
		}
	}
	return true
}

// takeSteps follows the advice until all servers serve, or there is none.
func (t *faultTrial) takeSteps(timeout time.Duration) {
	const limit = 12 // more steps mean that the advice leads in a circle
	for t.steps < limit && !t.settleWithin(timeout) && !t.failed() && t.nextStep() {
		t.steps++
	}
}

func (t *faultTrial) restart(s *server, action string, change func()) {
	s.kill("is killed")
	change()
	t.did(s, action)
	s.start()
}

// complaint returns the error with which a server exits, or the reason for its exclusion.
func (s *server) complaint() string {
	if !s.up() && s.exitErr != nil {
		return s.exitErr.Error()
	}
	if s.up() && s.life.board.Status().Excluded != nil {
		return s.life.board.Status().Excluded.Reason
	}
	return ""
}

// nextStep reports whether the operator has done something.
func (t *faultTrial) nextStep() bool {
	t.advice = ""
	t.pass(time.Millisecond) // a server that restarts once a second exits again
	defer func() {
		for _, s := range t.servers {
			t.advice += "\n" + s.name + ": " + s.complaint()
		}
	}()
	if slices.ContainsFunc(t.servers, t.followExitError) {
		return true
	}
	if t.leader() != nil {
		return slices.ContainsFunc(t.servers, t.reset)
	}
	ordered := t.ordered
	if !t.servers[0].standalone {
		t.advice = t.followAdvice()
	}
	if t.ordered != ordered {
		return true
	}
	// The manual's section "No intact copy" starts with a check of the mounts.
	if t.volumeMissing() || (!t.servers[0].standalone && !strings.Contains(t.advice, "No intact copy")) {
		return false
	}
	return slices.ContainsFunc(t.servers, t.startFromLog) || slices.ContainsFunc(t.servers, t.cutLog)
}

// reset empties a member that will not follow the leader by itself.
func (t *faultTrial) reset(s *server) bool {
	text := s.complaint()
	advised := strings.Contains(text, "move the troupe directory out of") && !s.excludedAs(cluster.ExcludedDamaged)
	if s.up() && s.life.store.EnsembleID() != 0 && s.life.store.EnsembleID() != t.leader().life.store.EnsembleID() {
		advised = true // by the refusal of its links
	}
	if s.serving() || (!advised && !t.forked(s)) {
		return false
	}
	t.restart(s, "member reset", func() { s.volume, s.disk = &volume{}, disk.NewMemFS() })
	return true
}

var givesUpFile = regexp.MustCompile(`on a standalone server, (?:re)?move (\S+) `)

// followExitError removes the file that the error of an exiting server names.
func (t *faultTrial) followExitError(s *server) bool {
	if s.up() {
		return false
	}
	if strings.Contains(s.complaint(), "move other servers' log files away") && len(s.files("log")) > 0 {
		t.restart(s, "log moved away", func() { s.empty(t.plan.layout().LogDir) })
		return true
	}
	file := ""
	if damage, ok := errors.AsType[*disk.DamageError](s.exitErr); ok && strings.Contains(damage.Remedy, "remove") {
		file = damage.File
	} else if named := givesUpFile.FindStringSubmatch(s.complaint()); named != nil && s.standalone && !t.volumeMissing() {
		file = named[1]
	}
	if path.Dir(file) != troupeDir || s.contents(file) == nil {
		return false
	}
	t.restart(s, "file removed", func() { s.takeAway(file) })
	return true
}

func (t *faultTrial) startFromLog(s *server) bool {
	if s.trustEmpty || !strings.Contains(s.complaint(), "snapshot.trust.empty=true") {
		return false
	}
	t.restart(s, "started from the log alone", func() { s.trustEmpty = true })
	return true
}

func (t *faultTrial) cutLog(s *server) bool {
	_, err := t.lastSharedOn(s.disk, t.plan.layout())
	damage, found := errors.AsType[*disk.DamageError](err)
	if !found || !strings.Contains(s.complaint(), "--cut") {
		return false
	}
	t.restart(s, "log cut", func() {
		id, err := persistence.ReadDatabaseID(s.disk, dataDir)
		t.must(errors.Join(err, persistence.GiveUpLogEnd(s.disk, dataDir)))
		_, err = txnlog.Cut(s.disk, damage.File, damage.Offset, id)
		t.must(err)
	})
	return true
}
