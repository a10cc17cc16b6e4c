package peer

import (
	"errors"
	"fmt"
	"path"
	"time"

	"github.com/troupekeeper/troupe/cluster/election"
	"github.com/troupekeeper/troupe/cluster/zookeeper"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// FollowConfig describes the ZooKeeper ensemble that a server follows; see cluster.FollowOptions.
type FollowConfig struct {
	Servers       []string
	Self          messages.ServerID // this server's id as an observer of that ensemble
	IgnoreDigests bool
}

// following lets a member follow a ZooKeeper ensemble, until its own ensemble takes over (takeover.go).
type following struct {
	m *Machine

	mark  persistence.Following
	sums  *zookeeper.Sums // ZooKeeper's digests for the current role
	fresh bool            // the current role started without data
	watch followWatch

	recopy   bool         // the data differs from ZooKeeper's and must be copied again
	recopies recentEvents // the recent decisions to copy again

	request *zookeeper.TakeOver // the takeover in progress, or nil

	// awaited is the id of another member that follows ZooKeeper while this server is not configured to follow it, or 0.
	awaited messages.ServerID
	seekers map[messages.ServerID]int64 // when each member started to look for its own leader, in monotonic milliseconds
}

// active reports whether this server follows ZooKeeper's leader.
func (f *following) active() bool {
	return f.m.config.Follow != nil && f.mark.State != persistence.FollowingOver
}

// involved reports whether this server follows ZooKeeper, or has ever done so.
func (f *following) involved() bool { return f.m.config.Follow != nil || f.mark.State != "" }

// load takes over whether this server's data is a copy of ZooKeeper's, and whether the takeover has happened. It may wait.
func (f *following) load(files Files) {
	f.mark = files.Following
	if f.mark.State == persistence.FollowingOver {
		f.publishTakeOver()
	}
	if f.active() && f.mark.State == persistence.FollowingDiffers && f.mark.Zxid != 0 {
		f.recopy = f.m.config.Follow.IgnoreDigests // the operator has overruled the mismatch
	}
	switch {
	case files.Awaited == 0:
	case f.involved():
		f.m.mustOnDisk(WriteAwaited{0}, ignore)
	default:
		f.setAwaited(files.Awaited)
	}
}

func (f *following) show(status *zookeeper.Status) {
	f.m.in.ZooKeeper = status
	f.m.emit(ShowFollowing{status})
}

// start starts or resumes following ZooKeeper from the state on disk. It may wait.
func (f *following) start() {
	m := f.m
	if f.giveUp() {
		return
	}
	if f.mark.State == "" { // loading the data may have imported an older copy of ZooKeeper's data, and written the mark
		m.mustOnDisk(ReadFollowing{}, func(outcome Done) { f.mark = outcome.Result.(persistence.Following) })
	}
	m.then(f.beginCopy, f.observe)
}

// beginCopy ensures that this server's data contains only ZooKeeper's history. ZooKeeper's leader would truncate or replace any other
// data. It may wait.
func (f *following) beginCopy() {
	m := f.m
	if f.mark.State == persistence.FollowingCopy {
		return
	}
	if last := m.data.Tree.LastZxid(); last != 0 {
		m.halt(fmt.Errorf("cannot follow ZooKeeper: this server has its own data, up to transaction %v; remove followZookeeper, or move %s "+
			"aside to start from ZooKeeper's data", last, m.config.DataDir))
		return
	}
	f.mark = persistence.Following{State: persistence.FollowingCopy}
	m.mustOnDisk(WriteFollowing{f.mark}, ignore)
}

// observe starts the role of an observer of ZooKeeper, which needs no election.
func (f *following) observe() {
	m := f.m
	m.status.become(messages.Observing, 0)
	m.search.begin()
	f.scheduleCheck()
	m.generation++
	m.status.show()
	m.reportRole()
	m.log(Info, "following ZooKeeper as an observer until the takeover",
		"servers", m.config.Follow.Servers, "id", m.config.Follow.Self, "zxid", m.data.Tree.LastZxid())
	m.joinAs(&role{Machine: m})
}

// newSums returns the store for ZooKeeper's digests in a role that starts with a history up to last.
func (f *following) newSums(last messages.Zxid) *zookeeper.Sums {
	f.sums, f.fresh = zookeeper.NewSums(), last == 0
	return f.sums
}

// DigestError identifies the transaction after which this server's tree was found to differ from ZooKeeper's.
type DigestError struct {
	Zxid messages.Zxid
	Path string // the path that the transaction changed; empty if it changed none, or if the trees differed from the start
}

func (e DigestError) Error() string {
	at := ""
	if e.Path != "" {
		at = ", which changed " + e.Path
	}
	return fmt.Sprintf("digest mismatch: this server's data differs from ZooKeeper's after transaction %v%s", e.Zxid, at)
}

// maxRecopiesPerHour limits how often mismatched data is copied again. ZooKeeper's own members may differ from each other, which causes
// a mismatch whenever its leader changes. More frequent mismatches mean that the copies themselves are bad.
const maxRecopiesPerHour = 3

// mismatch ends the role of a server whose data differs from ZooKeeper's. It may wait.
func (f *following) mismatch(err error) {
	f.recordMismatch(err)
	f.m.then(func() { f.m.leave(failure(err)) })
}

// recordMismatch records that this server's data differs from ZooKeeper's. The data is no longer used and is copied from ZooKeeper
// again. After too many mismatches the server stops copying and an operator must investigate; see giveUp. It may wait.
func (f *following) recordMismatch(err error) {
	var digest DigestError
	compared := errors.As(err, &digest)
	f.mark = persistence.Following{State: persistence.FollowingDiffers, Zxid: digest.Zxid, Reason: err.Error()}
	f.recopy = compared && f.recopies.add(f.m.nowMs(), time.Hour) <= maxRecopiesPerHour
	f.m.tryOnDisk(WriteFollowing{f.mark}, "failed to persist the digest mismatch; it will be forgotten on restart")
}

// discardIfDiffering discards this server's data if it differs from ZooKeeper's and must be copied again. It may wait.
func (f *following) discardIfDiffering() {
	m := f.m
	if !f.recopy {
		return
	}
	f.recopy = false
	m.log(Error, f.mark.Reason+"; copying the data again, clients must wait until that is done")
	m.load(nil, func() {
		m.mustOnDisk(Clear{}, func(Done) {
			f.mark = persistence.Following{State: persistence.FollowingCopy}
			m.mustOnDisk(WriteFollowing{f.mark}, ignore)
		})
	})
}

// giveUp enters the state differing if this server can no longer follow ZooKeeper, and reports whether it did. If so, it may wait.
func (f *following) giveUp() bool {
	m, reason := f.m, ""
	switch {
	case !f.active():
	case f.mark.State == persistence.FollowingDiffers:
		reason = fmt.Sprintf("%s: stop this server, move %s aside and restart it to copy ZooKeeper's data again. If only the digests differ, "+
			"set digest.enabled=false instead (see troupe help migration)", f.mark.Reason, path.Clean(m.config.DataDir))
	case m.in.ZooKeeper != nil && m.in.ZooKeeper.Phase == zookeeper.PhaseStopped:
		reason = m.in.ZooKeeper.Reason
	}
	if reason == "" {
		return false
	}
	m.log(Error, "stopped following ZooKeeper and serving clients: "+reason)
	f.show(&zookeeper.Status{Phase: zookeeper.PhaseStopped, Reason: reason, Zxid: f.mark.Zxid})
	m.status.become(messages.Observing, 0)
	m.members.updatePorts()
	m.status.show()
	m.reportRole()
	m.gate.close("", "this server's data differs from ZooKeeper's")
	m.state = &differing{m, reason}
	m.dropData()
	return true
}

// differing is the state of a server that can no longer follow ZooKeeper until an operator intervenes. It serves no clients and reports
// the reason.
type differing struct {
	*Machine
	reason string
}

func (s *differing) handle(event Event) {
	switch e := event.(type) {
	case election.Restarted:
		s.reportRole()
	case zookeeper.TakeOver:
		s.answer(e.Done, errors.New(s.reason))
	default:
		s.outdated(event)
	}
}

// logOtherLeader logs that other members have their own leader while this server follows ZooKeeper. They may have taken over, or they
// may have elected a leader because they are not configured to follow.
func (f *following) logOtherLeader(leader messages.ServerID) {
	f.m.log(Error, "this server follows ZooKeeper, but other members of its ensemble have their own leader; if they have taken over, this "+
		"server will join them, otherwise set followZookeeper on all members", "leader", leader)
}
