package sim

import (
	"slices"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// backup requests a backup from a server that considers itself the leader. A successful backup must contain everything that any client
// had seen when the backup was requested.
func (o *operator) backup(s *server) bool {
	if s == nil || !s.serving() || !s.leads() {
		return false
	}
	floor := o.told
	o.trace.say("operator", "requests a backup from %s; clients have seen %v", s.name, floor)
	o.commands.backup(s, func(last messages.Zxid, err error) {
		switch {
		case err != nil:
			o.did(s, "backup refused")
		case last < floor:
			o.fail(successIsVerified, "the backup from %s ends at %v, but clients had seen %v before it was requested", s.name, last, floor)
		default:
			o.did(s, "backup taken")
		}
	})
	return true
}

// backupDeposed suspends the leader until its successor has acknowledged a write, and requests a backup from the old leader as it
// resumes.
func (o *operator) backupDeposed() {
	old := o.awaitLeader()
	if old == nil {
		return
	}
	l := old.life
	l.process.paused = true
	for end := o.clock.us + 10*time.Second.Microseconds(); o.told.Epoch() <= l.epoch && o.clock.us < end && !o.failed(); {
		o.act()
		o.pass(100 * time.Millisecond)
	}
	o.cutOff(time.Second, old)
	if o.told.Epoch() > l.epoch && o.backup(old) {
		o.did(old, "backup requested from a deposed leader")
	}
	l.process.resume()
}

// restoreWithoutFollower restores a backup just after a follower, which still serves its sessions, has lost contact with the others.
func (o *operator) restoreWithoutFollower() {
	o.backup(o.awaitLeader())
	o.proceed()
	leader := o.awaitLeader()
	if leader == nil {
		return
	}
	follower := o.otherThan(leader)
	busy := func(c *client) bool { return c.visit != nil && c.visit.ready && c.visit.s != leader }
	if i := slices.IndexFunc(o.clients, busy); i >= 0 {
		follower = o.clients[i].visit.s
	}
	// The partition lasts longer than the maximum delay for new sessions.
	d := time.Duration(o.plan.sessionTimeout())*time.Millisecond + time.Second
	o.cutOff(d, follower)
	if !o.restoreBackup() {
		return
	}
	o.did(leader, "restore requested while a follower is partitioned")
	read := jute.PathWatch{Path: []byte("/p0")}
	for end := o.clock.us + d.Microseconds(); o.clock.us < end && !o.failed(); o.pass(200 * time.Millisecond) {
		for _, c := range o.clients {
			// Only reads: a write would wait for the leader and block the requests after it.
			if v := c.visit; v != nil && v.ready && !v.closing && v.s == follower {
				v.ask(question{op: messages.OpExists, path: string(read.Path)}, read.Append(nil))
			}
		}
	}
}
