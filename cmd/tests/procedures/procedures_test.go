//go:build linux

package procedures

import (
	"path/filepath"
	"regexp"
	"slices"
)

// procedure is a row of the table. Its steps start from an ensemble that serves and has acknowledged writes.
type procedure struct {
	name              string
	voters, observers int
	keys              []string // lines of zoo.cfg
	stopped           bool     // the steps start from machines that have never run
	rollsBack         bool     // the steps install operator.earlier
	plainOnly         string   // is why the row does not apply to the production profile; empty if it does
	steps             func(o *operator)

	differs            *difference // is why Troupe waits after the steps; nil if it serves
	joinServes         bool        // with the production profile, Troupe serves despite differs
	zooKeeperLosesData bool        // the steps call awaitLossOr, after which ZooKeeper is not checked
}

var (
	newDirectory = regexp.MustCompile(`^down: .*new data director`)
	awaitsVoters = regexp.MustCompile(`^down: (.*new data director|waiting for bootstrap)`)

	wipedMajority = &difference{situation: "A majority of the voters has empty data directories", cause: newDirectory}
	voterIsDown   = &difference{situation: "A voter is down, and the quorum needs", cause: newDirectory}
	neverSeen     = &difference{situation: "Two of three members form a new ensemble", cause: newDirectory}
	movedCopies   = &difference{situation: "A majority of the voters gets both new addresses and copies", cause: newDirectory}
	onlySurvivors = &difference{situation: "The `server.N` lines name only the survivors", cause: regexp.MustCompile(`^(down|unknown): `)}
	replacedDisk  = &difference{situation: "A member starts from a data directory", cause: regexp.MustCompile(`was replaced by`), resets: 3}
)

var procedures = slices.Concat(losses, copies, addresses, sizes, roles, oldMachines, rollbacks)

var losses = []procedure{
	{name: "power loss", voters: 3, observers: 1, steps: func(o *operator) {
		o.whileWriting(func() { o.kill(1, 2, 3, 4) })
		o.start(1, 2, 3, 4)
	}},
	{name: "power loss, only a majority returns", voters: 3, steps: func(o *operator) {
		o.whileWriting(func() { o.kill(1, 2, 3) })
		o.start(1, 2)
	}},
	{name: "one wiped disk", voters: 3, steps: func(o *operator) { o.replaceDisks(3) }},
	{name: "two wiped disks, one after the other", voters: 3, steps: func(o *operator) { o.replaceDisks(3, 2) }},
	{name: "wiped majority", voters: 3, differs: wipedMajority, steps: func(o *operator) {
		o.kill(2, 3)
		o.wipe(2, 3)
		o.start(2)
		if !o.production() {
			o.awaitServingOr(newDirectory) // two empty ZooKeeper servers that start together could elect each other
		}
		o.start(3)
	}},
	{name: "wiped majority, one member stays down", voters: 3, differs: voterIsDown, steps: func(o *operator) {
		o.kill(2, 3)
		o.wipe(2, 3)
		o.start(2)
	}},
	{
		name: "wiped majority starts first", voters: 3, differs: wipedMajority, zooKeeperLosesData: true,
		steps: func(o *operator) {
			o.stop(1, 2, 3)
			o.wipe(2, 3)
			o.start(2, 3)
			o.awaitLossOr(regexp.MustCompile(`^down: waiting for bootstrap`))
			o.start(1)
		},
	},
	{
		name: "two of three start first, and one is lost", voters: 3, stopped: true, differs: neverSeen,
		keys:      []string{"bootstrapExpect=2"},
		plainOnly: "troupe init sets bootstrapExpect, so two of three members do not bootstrap an ensemble",
		steps: func(o *operator) {
			o.start(1, 2)
			o.check()
			o.kill(2)
			o.start(3)
		},
	},
	{
		name: "only the survivors are listed", voters: 5, differs: onlySurvivors, plainOnly: "troupe init writes no server.N lines",
		steps: func(o *operator) {
			o.kill(3, 4, 5)
			o.list(1, 2)
			o.restart(1, 2)
		},
	},
}

var copies = []procedure{
	{name: "one directory copied to all members", voters: 3, steps: func(o *operator) {
		o.stop(1, 2, 3)
		o.put(o.save(1), 1, 2, 3)
		o.start(1, 2, 3)
	}},
	{name: "one directory copied to five voters and an observer", voters: 5, observers: 1, steps: func(o *operator) {
		o.stop(o.listed...)
		o.put(o.save(2), o.listed...)
		o.start(o.listed...)
	}},
	{name: "directory copied to two new machines", voters: 3, differs: movedCopies, joinServes: true, steps: func(o *operator) {
		o.stop(1, 2, 3)
		o.setID(4, 2)
		o.setID(5, 3)
		o.put(o.save(1), 4, 5)
		o.list(1, 4, 5)
		o.start(1, 4, 5)
	}},
	{name: "directory copied to one other member", voters: 3, steps: func(o *operator) {
		o.stop(1)
		saved := o.save(1)
		o.start(1)
		o.check()
		o.stop(2)
		o.put(saved, 2)
		o.start(2)
	}},
	{name: "swapped directories", voters: 3, steps: func(o *operator) {
		o.stop(1, 2, 3)
		first, second := o.save(1), o.save(2)
		o.put(first, 2)
		o.put(second, 1)
		o.start(1, 2, 3)
	}},
	{name: "swapped directories, one member stays down", voters: 3, differs: voterIsDown, steps: func(o *operator) {
		o.stop(1, 2, 3)
		second, third := o.save(2), o.save(3)
		o.put(second, 3)
		o.put(third, 2)
		o.start(1, 2)
	}},
	{name: "all members rolled back to copies", voters: 3, steps: func(o *operator) {
		o.stop(1, 2, 3)
		saved, written := []string{o.save(1), o.save(2), o.save(3)}, slices.Clone(o.written)
		o.start(1, 2, 3)
		o.check()
		o.stop(1, 2, 3)
		for i, directory := range saved {
			o.put(directory, i+1)
		}
		o.written = written
		o.start(1, 2, 3)
	}},
	{name: "one member rolled back to a copy", voters: 3, steps: func(o *operator) {
		o.stop(3)
		saved := o.save(3)
		o.start(3)
		o.check()
		o.stop(3)
		o.put(saved, 3)
		o.start(3)
	}},
	{name: "one member rolled back to its replaced disk", voters: 3, differs: replacedDisk, steps: func(o *operator) {
		o.stop(3)
		saved := o.save(3)
		o.replaceDisks(3)
		o.stop(3)
		o.put(saved, 3)
		o.start(3)
	}},
}

const storedIDs = "an ensemble from troupe init assigns the ids and stores them in its membership, so no file can change one"

var addresses = []procedure{
	{name: "new addresses for all members", voters: 3, steps: func(o *operator) {
		o.stop(1, 2, 3)
		for n := 1; n <= 3; n++ {
			o.move(n, n+3)
		}
		o.list(4, 5, 6)
		o.start(4, 5, 6)
	}},
	{name: "new address for one member", voters: 3, steps: func(o *operator) {
		o.stop(1)
		o.move(1, 4)
		o.list(4, 2, 3)
		o.start(4)
		o.restart(2, 3)
	}},
	{name: "new id for one member, rolling", voters: 3, plainOnly: storedIDs, steps: func(o *operator) {
		o.stop(3)
		o.setID(3, 7)
		o.list(1, 2, 3)
		o.start(3)
		o.restart(1, 2)
	}},
	{name: "new id for one member, full stop", voters: 3, plainOnly: storedIDs, steps: func(o *operator) {
		o.stop(1, 2, 3)
		o.setID(3, 7)
		o.list(1, 2, 3)
		o.start(1, 2, 3)
	}},
}

// resizeRolling changes the number of members in the order that ZooKeeper needs.
func resizeRolling(o *operator, size int) {
	old := o.listed
	if size < len(old) {
		o.leave(old[size:]...)
		o.stop(old[size:]...)
	}
	o.list(upTo(size)...)
	o.restart(old[:min(size, len(old))]...)
	startAdded(o, len(old))
}

// resizeStopped changes the number of members while all of them are stopped.
func resizeStopped(o *operator, size int) {
	old := o.listed
	o.leave(old[min(size, len(old)):]...)
	o.stop(old...)
	o.list(upTo(size)...)
	o.start(old[:min(size, len(old))]...)
	startAdded(o, len(old))
}

// startAdded starts the listed machines after the first ones. It starts them one at a time, because added ZooKeeper servers that are a
// majority could elect each other.
func startAdded(o *operator, first int) {
	for _, n := range o.listed[min(first, len(o.listed)):] {
		o.start(n)
		o.awaitServingOr(awaitsVoters)
	}
}

// growWithCopies adds machines that are clones of machine 1.
func growWithCopies(o *operator, size int) {
	o.stop(o.listed...)
	o.put(o.save(1), upTo(size)[len(o.listed):]...)
	o.list(upTo(size)...)
	o.start(o.listed...)
}

// regrow shrinks the ensemble, and grows it again with the old or with empty data directories.
func regrow(resize func(*operator, int), size int, wipe bool) func(*operator) {
	return func(o *operator) {
		all := o.listed
		resize(o, size)
		o.check()
		if wipe {
			o.wipe(all[size:]...)
		}
		resize(o, len(all))
	}
}

const joinedCopy = "a copy of a joined member's directory follows the leader, but never joins under a new id: a new host must be empty"

var sizes = []procedure{
	{name: "grow from 1 to 3", voters: 1, steps: func(o *operator) { resizeStopped(o, 3) }},
	{name: "grow from 1 to 2 to 3, rolling", voters: 1, steps: func(o *operator) {
		resizeRolling(o, 2)
		o.check()
		resizeRolling(o, 3)
	}},
	{name: "grow from 3 to 5, rolling", voters: 3, steps: func(o *operator) { resizeRolling(o, 5) }},
	{name: "grow from 3 to 5, full stop", voters: 3, steps: func(o *operator) { resizeStopped(o, 5) }},
	{name: "grow from 1 to 3 with copies", voters: 1, plainOnly: joinedCopy, steps: func(o *operator) { growWithCopies(o, 3) }},
	{name: "grow from 3 to 5 with copies", voters: 3, plainOnly: joinedCopy, steps: func(o *operator) { growWithCopies(o, 5) }},
	{name: "shrink from 5 to 3, rolling", voters: 5, steps: func(o *operator) { resizeRolling(o, 3) }},
	{name: "shrink from 5 to 3, full stop", voters: 5, steps: func(o *operator) { resizeStopped(o, 3) }},
	{name: "shrink from 3 to 1, rolling", voters: 3, steps: func(o *operator) { resizeRolling(o, 1) }},
	{name: "shrink from 3 to 1, full stop", voters: 3, steps: func(o *operator) { resizeStopped(o, 1) }},
	{name: "5 to 3 to 5, old directories, rolling", voters: 5, steps: regrow(resizeRolling, 3, false)},
	{name: "5 to 3 to 5, old directories, full stop", voters: 5, steps: regrow(resizeStopped, 3, false)},
	{name: "5 to 3 to 5, empty directories, rolling", voters: 5, steps: regrow(resizeRolling, 3, true)},
	{name: "5 to 3 to 5, empty directories, full stop", voters: 5, steps: regrow(resizeStopped, 3, true)},
	{name: "3 to 1 to 3, old directories, rolling", voters: 3, steps: regrow(resizeRolling, 1, false)},
	{name: "3 to 1 to 3, old directories, full stop", voters: 3, steps: regrow(resizeStopped, 1, false)},
	{name: "3 to 1 to 3, empty directories, rolling", voters: 3, steps: regrow(resizeRolling, 1, true)},
	{name: "3 to 1 to 3, empty directories, full stop", voters: 3, steps: regrow(resizeStopped, 1, true)},
}

// promoteAndDemote makes the observer on machine 4 a voter, and then an observer again.
func promoteAndDemote(restart func(*operator)) func(*operator) {
	return func(o *operator) {
		for _, observer := range []bool{false, true} {
			o.setObserver(4, observer)
			o.list(1, 2, 3, 4)
			restart(o)
			o.check()
			o.checkRoles()
			if !observer { // the new voter is needed for a quorum
				o.kill(1)
				o.check()
				o.start(1)
				o.check()
			}
		}
	}
}

var roles = []procedure{
	{name: "observer to voter and back, rolling", voters: 3, observers: 1, steps: promoteAndDemote(func(o *operator) {
		o.restart(4, 1, 2, 3)
	})},
	{name: "observer to voter and back, full stop", voters: 3, observers: 1, steps: promoteAndDemote(func(o *operator) {
		o.stop(1, 2, 3, 4)
		o.start(1, 2, 3, 4)
	})},
}

// replaceMachine replaces machine 3 with the empty machine 4, which gets the given server id, and later switches machine 3 on.
func replaceMachine(id int) func(*operator) {
	return func(o *operator) {
		o.kill(3)
		o.setID(4, id)
		o.list(1, 2, 4)
		if id != 3 {
			o.leave(3)
		}
		o.restart(1, 2)
		o.check()
		o.start(4)
		o.check()
		besideOldMachine(o, 3)
	}
}

func besideOldMachine(o *operator, n int) {
	if o.production() { // troupe init has revoked its certificate, which would hide the guards that these rows test
		o.troupe("cert", "renew", o.machine(n).IP(), "--dir", filepath.Dir(o.e.AdminDir()))
	}
	o.switchOn(n)
	o.check()
	o.kill(n)
	o.leave(n) // a removed member that has the key join rejoins when it starts
}

var oldMachines = []procedure{
	{name: "replaced machine is switched on, same id", voters: 3, steps: replaceMachine(3)},
	{name: "replaced machine is switched on, new id", voters: 3, steps: replaceMachine(4)},
	{name: "old machine is switched on next to a rebuilt ensemble", voters: 3, steps: func(o *operator) {
		o.kill(1, 2, 3)
		o.wipe(1, 2)
		o.written = nil
		o.setID(4, 3)
		o.list(1, 2, 4)
		o.start(1, 2, 4)
		o.check()
		besideOldMachine(o, 3)
	}},
}

// rollBack installs the earlier version, replaces two of three disks, and upgrades again.
func rollBack(restart func(*operator)) func(*operator) {
	return func(o *operator) {
		o.install(o.earlier)
		restart(o)
		o.check()
		o.replaceDisks(2, 3)
		o.install(o.target.program)
		restart(o)
	}
}

var rollbacks = []procedure{
	{name: "disks replaced during a rollback, rolling", voters: 3, rollsBack: true, steps: rollBack(func(o *operator) { o.roll(1, 2, 3) })},
	{name: "disks replaced during a rollback, full stop", voters: 3, rollsBack: true, steps: rollBack(func(o *operator) {
		o.stop(1, 2, 3)
		o.start(1, 2, 3)
	})},
}
