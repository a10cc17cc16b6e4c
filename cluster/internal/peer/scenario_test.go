package peer

import (
	"cmp"
	"fmt"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster/election"
	"github.com/troupekeeper/troupe/cluster/internal/roster"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/cluster/zookeeper"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// TestScenarios plays the files in testdata. testdata/README.md describes the commands and the output.
func TestScenarios(t *testing.T) {
	for _, path := range must(filepath.Glob("testdata/[a-z]*")) {
		t.Run(filepath.Base(path), func(t *testing.T) {
			s := &scene{}
			datadriven.RunTest(t, path, s.play)
		})
	}
}

// presets holds the servers that a scenario can start from. Each consists of another preset, facts and commands.
var presets = map[string]string{
	"looking":      "starting; Start",
	"joining":      "looking; Elected Leader=2; SaveFeatures",
	"follower":     "joining; LearnerActive",
	"observer":     "follower Membership=1o,2,3",
	"elected":      "looking; Elected Leader=1",
	"leader":       "elected; SaveEpoch File=acceptedEpoch Epoch=2; SaveEpoch File=currentEpoch Epoch=2; LeaderActive",
	"leaving":      "follower; hold StopChildren; RoleEnded",
	"pausing":      "joining; RoleEnded",
	"readOnly":     "looking ReadOnlyMode; pass 2s",
	"endingReads":  "readOnly; hold StopChildren; Elected Leader=2",
	"replacing":    "leader; ReplaceState; hold StopChildren; Finished",
	"halted":       "starting; fail Load; Start",
	"damaged":      "starting; fail Load damaged; Start",
	"newcomer":     "looking Directory=15 Roster=none AdmittedAs=0 Member=no Last=0 Epochs=none NoNodes",
	"zkJoining":    "looking Follow Roster=none AdmittedAs=0 Member=no Mark.State=copy ZooKeeper.Phase=following ZooKeeper.Zxid=1.5",
	"zkObserver":   "zkJoining; LearnerActive Epoch=1",
	"differing":    "zkJoining Mark.State=differs Mark.Reason=mismatch",
	"transferring": "follower; hold StopChildren; LeadershipTransferred To=3",
	"transferVote": "follower; LeadershipTransferred To=3",
	"transferJoin": "transferVote; Elected Leader=3; SaveFeatures",
	"failingOver":  "follower; hold StopChildren; LeaderLost; RoleEnded Resumable",
	"failoverVote": "follower; LeaderLost; RoleEnded Resumable",
	"failoverJoin": "failoverVote; Elected Leader=3; SaveFeatures",
}

// scene plays one file.
type scene struct {
	*world
	topics []string // printed unless a block selects others
}

func (s *scene) play(_ *testing.T, d *datadriven.TestData) string {
	line := d.Cmd
	for _, arg := range d.CmdArgs {
		line += " " + arg.String()
	}
	script, selection, selects := strings.Cut(line+"\n"+d.Input, "|")
	topics := s.topics
	if selects {
		topics = strings.Fields(selection)
		if topics[0] == "+" {
			topics = append(topics, s.topics...)
		}
	}
	commands := strings.FieldsFunc(strings.TrimSpace(script), func(r rune) bool { return r == ';' || r == '\n' })
	switch first := strings.Fields(commands[0]); first[0] {
	case "show":
		s.topics = first[1:]
		return ""
	case "each":
		var out strings.Builder
		for preset := range strings.SplitSeq(first[1], ",") {
			commands[0] = "given " + preset + " " + strings.Join(first[2:], " ")
			out.WriteString(wrap(preset + ": " + strings.Join(s.block(commands, topics), "; ")))
		}
		return out.String()
	}
	var out strings.Builder
	for _, line := range s.block(commands, topics) {
		out.WriteString(wrap(line))
	}
	return out.String()
}

// block runs commands, and returns the effects of the last one that belong to the given topics.
func (s *scene) block(commands, topics []string) (lines []string) {
	last := len(commands) - 1
	for _, command := range commands[:last] {
		s.do(command)
	}
	s.print = func(topic, text string) {
		name, _, _ := strings.Cut(text, " ")
		always := slices.Contains([]string{"fault", "unexpected", "server"}, topic)
		if text != "" && (always || topics[0] == "all" || slices.Contains(topics, topic) || slices.Contains(topics, name)) {
			lines = append(lines, topic+": "+text)
		}
	}
	s.do(commands[last])
	s.print = nil
	if len(lines) == 0 {
		return []string{"(nothing in " + nameOf(s.m.state) + ")"}
	}
	return lines
}

func wrap(line string) string {
	const width = 140
	if len(line) <= width {
		return line + "\n"
	}
	i := strings.LastIndex(line[:width], " ")
	return line[:i] + "\n" + wrap("   "+line[i:])
}

func (s *scene) given(preset string, args []string) {
	if preset == "starting" {
		f := defaultFacts()
		assign(&f, args)
		s.world = newWorld(f)
		return
	}
	require(presets[preset] != "", "the preset "+preset+" exists")
	commands := strings.Split(presets[preset], ";")
	base := strings.Fields(commands[0])
	s.given(base[0], append(base[1:], args...))
	for _, command := range commands[1:] {
		s.do(command)
	}
}

func (s *scene) do(command string) {
	words := strings.Fields(command)
	switch name, args := words[0], words[1:]; name {
	case "given":
		s.given(args[0], args[1:])
	case "set":
		assign(&s.facts, args)
	case "pass":
		s.pass(must(time.ParseDuration(args[0])))
	case "hold":
		s.holds[args[0]] = true
	case "release":
		s.release(args[0])
		s.run()
	case "fail":
		for text := range strings.SplitSeq(cmp.Or(strings.Join(args[1:], ""), "broken"), ",") {
			s.failures[args[0]] = append(s.failures[args[0]], errorOf(text))
		}
	case "repeat":
		for range number(args[0]) {
			for part := range strings.SplitSeq(strings.Join(args[1:], " "), "&") {
				s.do(part)
			}
		}
	case "meet":
		id := number(args[0])
		other := &messages.Credentials{
			Server: messages.ServerID(id), Directory: messages.DirectoryID(11 * id), Roster: threeAdmitted, Admitted: true, Member: true,
		}
		assign(other, args[1:])
		s.deliver(ServerMet{other, roster.Check(&s.credentials, other)})
	case "Stopping":
		s.stopped = true
		s.deliver(Stopping{})
	case "Stopped":
		s.finishStopping()
	default:
		s.deliver(s.event(name, args))
	}
}

// finishStopping completes the task in progress, whose outcome only the event Stopped reports.
func (w *world) finishStopping() {
	var e Stopped
	if job, ok := w.operation.(Disk); ok {
		e.Last = w.runTask(job, nil)
	}
	w.holds["CloseLog"] = true // no Done follows Stopped
	w.deliver(e)
}

// plainEvents lists the events whose fields are zero by default, except for the generation and the reason.
var plainEvents = []Event{
	LeaseRenewed{}, zab.SharedDiskFault{},
	Start{}, RefreshPorts{}, RoleActorEnded{}, DataOutdated{}, FinishFailed{}, ZooKeeperDiffers{}, TakeOverRejected{}, ServerPresent{},
	MemberMoved{}, ChildFailed{}, engine.DiskStall{}, stage.Quiet{}, stage.Tail{}, election.Restarted{}, election.Withdrawn{},
	election.NewerMembers{}, election.ProposedElsewhere{}, election.PassedOver{}, election.FollowingMixed{},
	election.LeaderGone{}, election.LeaderElsewhere{}, &zab.SaveEpoch{}, &zab.SaveMembers{}, &zab.AdoptMembers{}, &zab.SaveRoster{},
	&zab.MembersCommitted{}, &zab.SaveFeatures{}, &zab.TreeDiffers{}, &zab.LearnerLags{}, &zab.TransferConfirmed{},
	&zab.RoleEnded{}, &zab.Finished{},
}

// defaultEvent returns an event with the fields that it has unless a command sets them.
func (w *world) defaultEvent(name string) Event {
	answered := false
	answer := func(err error, note string) {
		require(!answered, "a request is answered at most once")
		answered = true
		if w.print != nil {
			w.print("answer", name+" "+format(cmp.Or[any](err, "ok"))+note)
		}
	}
	done := func(err error) { answer(err, "") }
	switch name {
	case "Elected":
		return &messages.Elected{Round: uint64(w.status.Looking)}
	case "LeaderActive":
		return &zab.LeaderActive{Epoch: w.Epochs.Current}
	case "LearnerActive":
		return &zab.LearnerActive{Epoch: w.Epochs.Accepted + 1, State: w.role.data}
	case "LeaseLapsed":
		return LeaseLapsed{ContactMs: w.NowUs/1000 - 900}
	case "LeaderLost":
		return LeaderLost{ContactMs: w.NowUs/1000 - 1000}
	case "LeadershipTransferred":
		return &zab.LeadershipTransferred{Zxid: w.Applied}
	case "TransferLeadership":
		return zab.TransferLeadership{Done: done}
	case "TakeOver":
		return zookeeper.TakeOver{Done: done}
	case "ReplaceState":
		return actors.ReplaceState{
			With: &persistence.Replacement{}, Done: func(was *tree.Tree, err error) { answer(err, marker(was != nil, ", with the replaced tree")) },
		}
	case "Fence":
		return Fence{Answer: done}
	case "Recover":
		epoch := messages.RecoveryEpoch(w.Epochs.Accepted)
		mark := messages.RecoveryMark{Epoch: epoch, Server: 1, LastEpoch: w.Epochs.Current, LastZxid: w.Last}
		return Recover{Answer: done, Order: &persistence.RecoveryOrder{Mark: mark, Members: membershipOf(fmt.Sprintf("1,2@%d.1", epoch))}}
	}
	i := slices.IndexFunc(plainEvents, func(e Event) bool { return nameOf(e) == name })
	require(i >= 0, "the command "+name+" exists")
	return plainEvents[i]
}

// event builds the event of a command, and does what its sender would have done before sending it.
func (w *world) event(name string, args []string) Event {
	template := reflect.ValueOf(w.defaultEvent(name))
	built := reflect.New(reflect.Indirect(template).Type())
	built.Elem().Set(reflect.Indirect(template))
	if f := built.Elem().FieldByName("Generation"); f.IsValid() {
		f.SetInt(int64(w.role.generation))
	}
	if f := built.Elem().FieldByName("Reason"); f.IsValid() {
		f.Set(reflect.ValueOf(name))
	}
	assign(built.Interface(), args)

	switch e := built.Interface().(type) {
	case *messages.Elected:
		e.State = messages.Following
		if e.Leader == w.Self {
			e.State = messages.Leading
		}
	case *zab.LeaderActive:
		w.role.active = true
	case *zab.LearnerActive:
		if e.Generation == w.role.generation {
			w.role.active, w.Epochs = true, Epochs{e.Epoch, e.Epoch}
		}
		if e.State != nil && e.State == w.open && e.Generation == w.role.generation {
			e.State.Tree, w.lent = w.currentTree(), false
		}
	}
	if template.Kind() == reflect.Pointer {
		return built.Interface()
	}
	return built.Elem().Interface()
}
