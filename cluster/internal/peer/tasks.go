package peer

import (
	"time"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster/zookeeper"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// Disk is the Operation that the disk actor performs. Data is the state on disk, or nil if the machine does not own it. Done returns it.
type Disk struct {
	Task Task
	Data *persistence.Recovered
}

// Task is work that may block. The comment of a task names the type of Done.Result, if it has one.
type Task interface{ isTask() }

// Tasks on the small files of the data directory.
type (
	// ReadFiles reads what the peer needs before it opens its ports. The result is Files, even if the task fails.
	ReadFiles struct{}
	// ReadEpochs reads both epochs for a log that ends at Last. The result is Epochs.
	ReadEpochs struct{ Last messages.Zxid }
	// WriteEpoch writes one of the two epoch files.
	WriteEpoch struct {
		File  string
		Epoch uint32
	}
	// WriteMembership stores the memberships that this server knows.
	WriteMembership struct{ Kept persistence.Memberships }
	// WriteIdentity stores the identity of the data directory.
	WriteIdentity struct{ Identity persistence.Identity }
	// MarkReplicated records that a quorum has this server's history.
	MarkReplicated struct{}
	// ReadFollowing reads whether the data is a copy of ZooKeeper's. The result is persistence.Following.
	ReadFollowing struct{}
	// WriteFollowing stores that.
	WriteFollowing struct{ Mark persistence.Following }
	// WriteAwaited stores which other member follows ZooKeeper. An ID of 0 means that none does.
	WriteAwaited struct{ ID messages.ServerID }
	// WriteOrder stores a recovery order.
	WriteOrder struct{ Order *persistence.RecoveryOrder }
)

// Tasks on the configuration files. Each calls the method of cluster.MembershipFiles that its name starts with.
type (
	// ProposeInFiles notes a proposed membership.
	ProposeInFiles struct{ Members messages.Membership }
	// WithdrawFromFiles removes that note.
	WithdrawFromFiles struct{}
	// ActivateInFiles writes the membership that is in effect.
	ActivateInFiles struct{ Members messages.Membership }
)

// Tasks on the state on disk.
type (
	// Load recovers the state, and completes a recovery order that a crash has interrupted. Kept is the last role's tree if it can be
	// reused, which avoids reading the snapshot. Configured is the configured membership. The result is History.
	Load struct {
		Kept       *tree.Shared
		Configured messages.Membership
	}
	// ExecuteOrder executes the stored recovery order, or drops it if it is for another history. The result is History.
	ExecuteOrder struct{ Configured messages.Membership }
	// Clear discards the state, and leaves an empty one.
	Clear struct{}
	// Repair moves the files aside that Load has failed on; see persistence.Store.Repair.
	Repair struct {
		Cause   error
		Renewal uint64
	}
	// Salvage is a repair that keeps the history; see persistence.Store.Salvage.
	Salvage struct {
		Doubt   *persistence.Doubt
		Renewal uint64
	}
	// WithdrawVote keeps the directory from voting until it has synchronized.
	WithdrawVote struct{}
	// CloseLog closes the log of a state that no role will use.
	CloseLog struct{ State *persistence.Recovered }
	// StartShortage records in the state that the disk is full.
	StartShortage struct{}
	// CheckShortage removes that record if there is free space again.
	CheckShortage struct{}
	// PreparePipeline does the slow work before StartPipeline. Sums is nil unless this server follows ZooKeeper, and Fresh is true if it
	// has just copied all data. The result is Preparation. The task fails if the tree differs from ZooKeeper's.
	PreparePipeline struct {
		Generation int
		Sums       *zookeeper.Sums
		Fresh      bool
	}
	// Install replaces the state with a backup, after which new sessions wait for SessionDelay. The result is the replaced *tree.Tree.
	Install struct {
		With         *persistence.Replacement
		SessionDelay time.Duration
	}
	// FindRestore looks for the snapshot of an installed backup. The result is Snapshots.
	FindRestore struct{ With *persistence.Replacement }
)

// Files is the result of ReadFiles.
type Files struct {
	Members      persistence.Memberships
	MembersFound bool
	MembersErr   error // matters only if the stored membership is used
	Following    persistence.Following
	Awaited      messages.ServerID
	Identity     persistence.Identity
}

// History describes a state that has been loaded.
type History struct {
	Epochs        Epochs
	Executed      *persistence.RecoveryOrder // nil unless the task has executed one
	Standalone    *persistence.StandaloneRun // nil unless the history ends with standalone transactions that no quorum has
	JustImported  bool                       // this process has imported the history from ZooKeeper
	FromZooKeeper bool                       // the data was imported or copied from ZooKeeper at any time
}

// Preparation is the result of PreparePipeline. Its fields are those of stage.Env.
type Preparation struct {
	DiskFull  bool
	ZooKeeper *stage.ZooKeeper
}

// Snapshots is the result of FindRestore.
type Snapshots struct {
	Restored bool // the snapshot of the restore exists
	Newer    bool // a newer snapshot exists
}

func (ReadFiles) isTask()         {}
func (ReadEpochs) isTask()        {}
func (WriteEpoch) isTask()        {}
func (WriteMembership) isTask()   {}
func (WriteIdentity) isTask()     {}
func (MarkReplicated) isTask()    {}
func (ReadFollowing) isTask()     {}
func (WriteFollowing) isTask()    {}
func (WriteAwaited) isTask()      {}
func (WriteOrder) isTask()        {}
func (ProposeInFiles) isTask()    {}
func (WithdrawFromFiles) isTask() {}
func (ActivateInFiles) isTask()   {}
func (Load) isTask()              {}
func (ExecuteOrder) isTask()      {}
func (Clear) isTask()             {}
func (Repair) isTask()            {}
func (Salvage) isTask()           {}
func (WithdrawVote) isTask()      {}
func (CloseLog) isTask()          {}
func (StartShortage) isTask()     {}
func (CheckShortage) isTask()     {}
func (PreparePipeline) isTask()   {}
func (Install) isTask()           {}
func (FindRestore) isTask()       {}
