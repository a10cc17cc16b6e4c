package peer

import (
	"fmt"
	"math/rand/v2"
	"runtime/debug"
	"strings"
	"testing"
)

// TestRandomEventsKeepTheInvariants feeds plausible events to the machine, while tasks are delayed and fail at random. The world checks the
// invariants. A failure prints the commands as a scenario.
func TestRandomEventsKeepTheInvariants(t *testing.T) {
	const runs, length = 80, 100
	visited := map[string]bool{}
	for seed := range uint64(runs) {
		s, random := &scene{}, rand.New(rand.NewPCG(seed, 0))
		var script []string
		do := func(command string) {
			defer func() {
				if reason := recover(); reason != nil {
					t.Fatalf("seed %d: %v\n%s\n%s", seed, reason, strings.Join(script, "\n"), debug.Stack())
				}
			}()
			script = append(script, command)
			s.do(command)
			visited[nameOf(s.m.state)] = true
		}
		do(randomServer(random))
		do("Start")
		for range length {
			do(s.randomCommand(random))
		}
		do("Stopping")
		do("Stopped")
	}
	for _, state := range []state{
		&starting{}, &looking{}, &readOnly{}, &endingReads{}, &joining{}, &serving{}, &changeDraining{}, &changeLooking{}, &changeJoining{},
		&replacing{}, &leaving{}, &pausing{}, &differing{}, &halted{},
	} {
		if !visited[nameOf(state)] {
			t.Errorf("no run reaches the state %s", nameOf(state))
		}
	}
}

func pick(random *rand.Rand, choices ...string) string { return choices[random.IntN(len(choices))] }

func randomServer(random *rand.Rand) string {
	command := "given starting"
	for _, fact := range []string{
		"Reconfig HasFiles", "ReadOnlyMode", "LeaderRefuses", "HoldClients=0s", "NoNodes", "NoSpace", "ObserverDelays=1s", "Standalone.After=1.2",
	} {
		command += marker(random.IntN(3) == 0, " "+fact)
	}
	return command + pick(random, "", "", "", " Membership=1o,2,3", " Roster=9(1:11,2:22)@1.1", " Follow Mark.State=copy",
		" Roster=none AdmittedAs=0 Member=no")
}

var (
	// fallible lists the effects that can fail. A failure of one of the first few halts the machine, so those are chosen less often.
	fallible = strings.Fields(`Load Clear Install ExecuteOrder WriteEpoch WriteMembership WriteIdentity MarkReplicated WriteFollowing
		WriteAwaited WriteOrder ProposeInFiles ActivateInFiles WithdrawFromFiles ReadEpochs FindRestore QueryTail StartPipeline
		SwitchPipeline`)
	slow = strings.Fields(`StopChildren StopChildren StopChildren Quiesce QueryTail CatchUp nextEvent Load WriteEpoch WriteMembership
		WriteIdentity MarkReplicated WriteFollowing WriteAwaited ReadEpochs PreparePipeline Install CloseLog CheckShortage`)
)

// randomCommand returns something that the machine's surroundings could do now.
func (w *world) randomCommand(random *rand.Rand) string {
	version := fmt.Sprintf("%d.%d", w.Epochs.Accepted, 1+random.IntN(9))
	members := pick(random, "1,2,3", "1,2,3", "1,2", "1o,2,3", "2,3", "1,2/y,4") + "@" + version
	switch n := random.IntN(100); {
	case n < 15 && len(w.held) > 0:
		return "release " + w.held[random.IntN(len(w.held))].name
	case n < 20:
		return "pass " + pick(random, "10ms", "1s", "2s", "10s")
	case n < 26:
		return "hold " + pick(random, slow...)
	case n < 29:
		return "fail " + pick(random, fallible[4*min(1, random.IntN(4)):]...) + pick(random, "", " full")
	case n < 33 && w.lapsed:
		return "LeaseRenewed"
	case n < 31:
		return "LeaseLapsed"
	case n < 45:
		return pick(random, "Restarted", "Withdrawn", "DiskStall Stalled", "DiskStall", "LeaderGone", "LeaderElsewhere Leader=3", "RefreshPorts",
			"TransferLeadership", "ReplaceState", "ReplaceState", "Recover", "TakeOver To=2", "TakeOver", "MemberMoved Line=2/z", "set NoSpace=no",
			"FollowingMixed Follows=2 Looks=1", "FollowingMixed Looks=1", "ServerPresent ID=2 Members="+members, "meet 2",
			"NewerMembers Version="+version+" Members="+members, "ProposedElsewhere Members="+members,
			fmt.Sprint("ChildFailed Pipeline=", w.pipeline),
			pick(random, "meet 3", "meet 3", "meet 2 Roster=9(1:15)@2.1", "meet 3 Roster=5(1:91,2:92,3:93)@1.1", "meet 2 Roster=12(1:0,2:22)@3.1"))
	case n < 65 && !w.role.runs:
		return pick(random, "pass 2s", "pass 2s", "hold StopChildren")
	case !w.role.runs:
		return "Elected Leader=" + pick(random, "1", "2", "3")
	}
	return w.randomRoleEvent(random, members)
}

func (w *world) randomRoleEvent(random *rand.Rand, members string) string {
	r := w.role
	switch progress := random.IntN(2) == 0; {
	case progress && !r.active && r.leads:
		return "LeaderActive Members=" + pick(random, "none", members)
	case progress && !r.active:
		return "LearnerActive" + pick(random, "", "", " Lagging", " Committed="+members)
	case progress && r.finishing:
		r.finishing = false
		return pick(random, "Finished", "Finished", "FinishFailed Err=timeout")
	case progress && r.serves && r.leads && random.IntN(3) == 0:
		return "ReplaceState"
	case progress && random.IntN(2) == 0:
		return pick(random, "LeadershipTransferred To=3", "RoleEnded Resumable")
	}
	events := []string{
		"SaveEpoch File=acceptedEpoch Epoch=" + fmt.Sprint(w.Epochs.Accepted+1), "SaveMembers Members=" + members, "LeaderLost",
		"AdoptMembers Current=" + members, "MembersCommitted Members=" + members, "SaveRoster Update.Roster=9(1:11,4:44)@2.1",
		"SaveFeatures Entries=2:3", "TransferConfirmed", "LeadershipTransferred To=3 Limit=5s",
		"DataOutdated Outdated", "DataOutdated", "RoleEnded" + pick(random, "", " Rejoin", " Cause=DiskFull", " Cause=CutOff", " Stalled"),
		pick(random, "TreeDiffers", "TreeDiffers Outvoted", fmt.Sprint("ChildFailed Role=", r.generation)),
	}
	if r.active && !r.leads {
		events = append(events, "LearnerLags Lagging", "LearnerLags")
	}
	if w.Follow != nil && w.Mark.State == "copy" {
		events = append(events, "ZooKeeperDiffers Err=digest", "ZooKeeperDiffers Err=other")
	}
	return pick(random, events...)
}
