package detector

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/messages"
)

// TestScenarios plays testdata. The timeout is 1,000 ms and syncLimit is 10,000 ms. Each line of a block is one command:
//
//	ensemble N [ID…]      N voters follow server 1; the listed ones have no detector
//	delay MS              the time that a message takes; initially 1 ms
//	cut A B…, heal A B…   messages between A and the others are lost, or arrive again
//	pause ID…, resume ID… processes are suspended; their messages wait
//	pings MS              Zab's heartbeats work at this interval, even between servers that are cut; 0 ends that
//	role ID LEADER        an election has ended; LEADER is 0 at its start
//	restart ID            a new process is looking for a leader
//	downgrade ID          a new process without a detector follows the leader
//	close A B             A closes its election link to B
//	run MS                time passes
//	show                  prints each server's timeout and number of false alarms
//
// The output has the events and the changes of leases, with the time since the start of the block.
func TestScenarios(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		w := &world{}
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			w.out.Reset()
			w.blockStart = w.now
			for line := range strings.Lines(d.Input) {
				w.play(t, strings.Fields(line))
			}
			if w.out.Len() == 0 {
				return "(nothing)"
			}
			return w.out.String()
		})
	})
}

type world struct {
	out                     strings.Builder
	now, blockStart         int64
	delayMs, pingMs         int64
	servers                 map[messages.ServerID]*server
	rules                   []quorum.Rule
	cut                     map[[2]messages.ServerID]bool
	incarnations, elections uint64
}

type server struct {
	*Detector   // nil if the server has none
	id          messages.ServerID
	incarnation uint64
	contacts    Contacts
	contact     *Contact
	inbox       []letter
	wakeAt      int64
	paused      bool
	lapsed      bool
}

type letter struct {
	from messages.ServerID
	msg  any
	at   int64
}

func (w *world) play(t *testing.T, words []string) {
	var numbers []int64
	var ids []messages.ServerID
	for _, word := range words[1:] {
		n, err := strconv.ParseInt(word, 10, 64)
		if err != nil {
			t.Fatal(err)
		}
		numbers, ids = append(numbers, n), append(ids, messages.ServerID(n))
	}
	switch command := words[0]; command {
	case "ensemble":
		w.begin(ids[0], ids[1:])
	case "delay":
		w.delayMs = numbers[0]
	case "pings":
		w.pingMs = numbers[0]
	case "cut", "heal":
		for _, id := range ids[1:] {
			w.cut[[2]messages.ServerID{ids[0], id}], w.cut[[2]messages.ServerID{id, ids[0]}] = command == "cut", command == "cut"
		}
	case "pause", "resume":
		for _, id := range ids {
			w.servers[id].paused = command == "pause"
		}
	case "role":
		w.setRole(w.servers[ids[0]], ids[1])
	case "restart":
		w.link(w.start(ids[0]))
	case "downgrade":
		w.start(ids[0]).Detector = nil
		for _, s := range w.running() {
			s.LinkDown(ids[0], true)
			s.LinkUp(ids[0], w.incarnations, false, w.now)
		}
	case "close":
		w.servers[ids[0]].LinkDown(ids[1], true)
		w.servers[ids[1]].LinkDown(ids[0], true)
	case "run":
		w.run(numbers[0])
	case "show":
		for _, s := range w.running() {
			status := w.update(s).Status
			fmt.Fprintf(&w.out, "server %d waits %d ms; false alarms: %d\n", s.id, status.TimeoutMs, status.FalseAlarms)
		}
	default:
		t.Fatalf("unknown command %q", command)
	}
}

func (w *world) begin(n messages.ServerID, without []messages.ServerID) {
	*w = world{now: 100_000, delayMs: 1, servers: map[messages.ServerID]*server{}, cut: map[[2]messages.ServerID]bool{}}
	for id := messages.ServerID(1); id <= n; id++ {
		s := w.start(id)
		if slices.Contains(without, id) {
			s.Detector = nil
		}
	}
	w.rules = []quorum.Rule{quorum.NewMajority(slices.Sorted(maps.Keys(w.servers)))}
	for _, s := range w.running() {
		w.link(s)
	}
	for _, s := range w.running() {
		w.setRole(s, 1)
	}
	w.run(1010)
	w.blockStart = w.now
}

func (w *world) start(id messages.ServerID) *server {
	w.incarnations++
	s := &server{id: id, incarnation: w.incarnations}
	s.Detector = New(Options{Self: id, TimeoutMs: 1000, SyncLimitMs: 10_000, Contacts: &s.contacts})
	w.servers[id] = s
	return s
}

func (w *world) link(s *server) {
	for id, other := range w.servers {
		if other == s {
			continue
		}
		s.LinkUp(id, other.incarnation, other.Detector != nil, w.now)
		if other.Detector != nil {
			other.LinkUp(s.id, s.incarnation, true, w.now)
		}
	}
}

func (w *world) setRole(s *server, leader messages.ServerID) {
	w.elections++
	s.SetRole(leader, w.elections)
	state := messages.Following
	switch leader {
	case 0:
		state = messages.Looking
	case s.id:
		state = messages.Leading
	default:
		s.contact = s.contacts.Follow(leader, w.now)
	}
	for _, other := range w.running() {
		w.send(s, Send{To: other.id, Message: &messages.Notification{From: s.id, State: state}})
	}
	w.update(s)
}

// running returns the servers with a detector that are not suspended, in the order of their ids.
func (w *world) running() (list []*server) {
	for _, id := range slices.Sorted(maps.Keys(w.servers)) {
		if s := w.servers[id]; s.Detector != nil && !s.paused {
			list = append(list, s)
		}
	}
	return list
}

// run lets a server's timer overtake its messages, which is the worse order after a pause.
func (w *world) run(ms int64) {
	for end := w.now + ms; w.now < end; {
		w.now++
		if w.pingMs > 0 && w.now%w.pingMs == 0 {
			w.ping()
		}
		for _, s := range w.running() {
			if s.wakeAt != 0 && w.now >= s.wakeAt {
				w.update(s)
			}
			for len(s.inbox) > 0 && s.inbox[0].at <= w.now {
				s.Receive(s.inbox[0].from, s.inbox[0].msg, w.now)
				s.inbox = s.inbox[1:]
				w.update(s)
			}
		}
	}
}

func (w *world) ping() {
	replied := map[messages.ServerID]bool{}
	for id, s := range w.servers {
		replied[id] = !s.paused && (s.contact == nil || s.contact.Heard(w.now))
	}
	if isQuorum(w.rules, func(id messages.ServerID) bool { return replied[id] }) {
		w.servers[1].contacts.QuorumReplied(w.now)
	}
}

func (w *world) update(s *server) Output {
	hasNextLeader := func(id messages.ServerID) bool {
		other := w.servers[id]
		return other.Detector != nil && other.leader > s.leader && !w.cut[[2]messages.ServerID{id, s.id}]
	}
	out := s.Update(Ensemble{Rules: w.rules, HasNextLeader: hasNextLeader}, w.now)
	s.wakeAt = out.WakeAt
	for _, send := range out.Sends {
		w.send(s, send)
	}
	for _, event := range out.Events {
		w.print(s, strings.TrimPrefix(fmt.Sprintf("%T%+v", event, event), "detector."))
	}
	if out.Lease.Lapsed != s.lapsed {
		s.lapsed = out.Lease.Lapsed
		w.print(s, map[bool]string{true: "clients wait", false: "clients are served"}[s.lapsed])
	}
	return out
}

func (w *world) print(s *server, text string) {
	fmt.Fprintf(&w.out, "%6d ms  server %d: %s\n", w.now-w.blockStart, s.id, text)
}

func (w *world) send(from *server, s Send) {
	if to := w.servers[s.To]; to != from && !w.cut[[2]messages.ServerID{from.id, s.To}] {
		to.inbox = append(to.inbox, letter{from: from.id, msg: s.Message, at: w.now + w.delayMs})
	}
}
