package recoverystep

import (
	"errors"
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// Step is what the caller of a Machine must do next.
type Step string

// The steps. The caller passes the result of Survey to Checked, and that of the next four to Completed.
const (
	Survey  Step = "survey"  // query all members, and check their states
	Fence   Step = "fence"   // have Target give up its vote
	Forward Step = "forward" // send the order to Target
	Execute Step = "execute" // pass the order to this server's quorum peer
	Pause   Step = "pause"   // wait for RetryInterval
	Delayed Step = "delayed" // repeat the survey for a stored order in the next round; Err may give a reason
	Done    Step = "done"
	Failed  Step = "failed" // report Err, and withdraw a stored order so that it cannot run during a later outage
)

// RetryInterval is the time between attempts to deliver an order to a server that is between two elections.
const RetryInterval = 50 * time.Millisecond

const (
	// orderChecks is the number of consecutive checks that a stored order must pass. Members that start together need a moment to open
	// their ports.
	orderChecks = 2
	// startupChecks is the number of checks of a stored order during which a member may have opened only some of its ports.
	startupChecks = 5
)

// Request is either an operator's confirmation, or an order for this server.
type Request struct {
	Agreed, AcceptedLoss string // the fingerprint and the loss of the confirmed report

	Order  *persistence.RecoveryOrder
	Stored bool // the order was on disk when the server started
}

// Member is the receiver of a call.
type Member struct {
	ID      messages.ServerID
	Address string // of its election port
	Self    bool
}

// Verdict is the result of checking a survey.
type Verdict struct {
	Obstacle  error // nil if the order may run
	Temporary bool  // a later check may pass
	Starting  bool  // some member responds, but not at its election port

	Order    *persistence.RecoveryOrder
	Chosen   Member
	Doubters []Member // the members to fence
}

// Machine is one server's part of a recovery. The caller sets only Request, and starts with a survey.
type Machine struct {
	Request
	Step   Step
	Target Member
	Err    error

	chosen   Member
	unfenced []Member
	checks   int
	passed   int // consecutive checks without an obstacle
}

// Checked completes a survey.
func (m *Machine) Checked(v Verdict) {
	m.checks++
	m.Err = v.Obstacle
	if v.Obstacle != nil {
		m.stop(v.Temporary || (v.Starting && m.checks <= startupChecks))
		return
	}
	m.passed++
	if m.Stored && m.passed < orderChecks {
		m.Step = Delayed
		return
	}
	m.Order, m.chosen = v.Order, v.Chosen
	m.unfenced = v.Doubters
	m.fenceOrOrder()
}

// Completed takes the result of the current step. The end of the caller's timeout is an error.
func (m *Machine) Completed(err error) {
	switch {
	case err == nil && (m.Step == Fence || m.Step == Pause):
		m.fenceOrOrder()
	case err == nil:
		m.Step = Done
	case m.Step == Execute && errors.Is(err, cluster.ErrNotLooking):
		m.Step = Pause
	default:
		m.Err = m.explain(err)
		m.stop(!errors.Is(err, cluster.ErrOrderOutdated))
	}
}

func (m *Machine) fenceOrOrder() {
	switch {
	case len(m.unfenced) > 0:
		m.Step, m.Target = Fence, m.unfenced[0]
		m.unfenced = m.unfenced[1:]
	case m.chosen.Self:
		m.Step, m.Target = Execute, m.chosen
	default:
		m.Step, m.Target = Forward, m.chosen
	}
}

func (m *Machine) explain(err error) error {
	switch m.Step {
	case Fence:
		return fmt.Errorf("the ensemble was not recovered, because server %d has not given up its vote: %w; run troupe "+
			"recover again, even if the files are back. If the error remains, correct its cause, or stop that server and reset it after the "+
			"recovery", m.Target.ID, err)
	case Pause:
		return cluster.ErrNotLooking
	}
	return err
}

// stop ends an attempt. Only a stored order is tried again, because no operator is waiting for its result.
func (m *Machine) stop(temporary bool) {
	m.Step, m.passed = Failed, 0
	if m.Stored && temporary {
		m.Step = Delayed
	}
}
