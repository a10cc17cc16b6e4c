package peer

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// facts holds what a scenario can set: the configuration, the inputs and the contents of the disk.
type facts struct {
	Config
	Inputs
	persistence.Identity
	History
	Snapshots

	Last       messages.Zxid           // the end of the history
	Tail       []messages.Proposal     // the part of the log that the pipeline's tree lacks
	Logged     string                  // the membership in the tree
	Recovery   *messages.RecoveryMark  // the mark in the tree; one without an epoch is unreadable
	NoNodes    bool                    // the tree has only the initial nodes
	NoSpace    bool                    // the disk is still full
	Stored     persistence.Memberships // by default, a member has stored its list
	NoFile     bool                    // the file membership is missing
	LoggedAt   messages.Zxid           // the transaction that has written Logged, or 0; it is a reconfiguration if it is the version
	StoredErr  error
	Mark       persistence.Following
	Awaited    messages.ServerID
	Order      *persistence.RecoveryOrder // Load executes it if OrderBegun is true
	OrderBegun bool
}

var threeAdmitted = rosterOf("9(1:11,2:22,3:33)@1.1")

// defaultFacts describes server 1, which is an admitted member of three.
func defaultFacts() facts {
	return facts{
		Config: Config{
			Self: 1, Membership: membershipOf("1,2,3"), Tick: time.Second, SyncLimit: 5 * time.Second, HoldClients: 10 * time.Second,
			DataDir: "/data", AwaitedFile: "/data/awaited", Random: func() uint64 { return 1_250_000_000 },
		},
		Inputs:   Inputs{NowUs: 100e6, MayVote: true},
		Identity: persistence.Identity{Directory: 11, Roster: threeAdmitted, AdmittedAs: 1, Member: true},
		History:  History{Epochs: Epochs{1, 1}}, Snapshots: Snapshots{Restored: true}, Last: zxidOf("1.5"),
	}
}

// trees holds a tree for each set of nodes. They are reused, because creating one takes longer than a scenario, and a machine uses only one
// at a time.
var trees = map[string]*tree.Tree{}

// currentTree returns the tree that the facts describe.
func (w *world) currentTree() *tree.Tree {
	key := fmt.Sprint(w.NoNodes, w.Recovery)
	if w.LoggedAt != 0 {
		key += fmt.Sprint(w.LoggedAt, w.Logged)
	}
	if trees[key] == nil {
		trees[key] = w.newTree()
	}
	t := trees[key]
	t.Continue(w.Last, t.ConfigNode())
	t.NameMembers(w.Logged)
	return t
}

func (w *world) newTree() *tree.Tree {
	t := tree.New()
	create := func(path string, data []byte) {
		header := &messages.TxnHeader{Zxid: t.LastZxid() + 1, Op: messages.OpCreate}
		txn := &messages.CreateTxn{Path: path, Data: data, ACL: messages.WorldACL(messages.PermAll), ParentCreates: 9}
		if err := t.Apply(header, txn, &tree.Result{}); err != nil {
			panic(err)
		}
	}
	if !w.NoNodes {
		create("/a", nil)
	}
	if w.Recovery != nil {
		create(messages.RecoveryPath, []byte(marker(w.Recovery.Epoch != 0, string(w.Recovery.Encode()))))
	}
	if w.LoggedAt != 0 {
		txn := &messages.SetDataTxn{Path: messages.ConfigPath, Data: []byte(w.Logged), Version: 1}
		if logged, _ := messages.ParseMembership(w.Logged); logged.Version == w.LoggedAt {
			txn.Version = messages.ReconfigVersion
		}
		t.Continue(w.LoggedAt-1, t.ConfigNode())
		if err := t.Apply(&messages.TxnHeader{Zxid: w.LoggedAt, Op: messages.OpSetData}, txn, &tree.Result{}); err != nil {
			panic(err)
		}
	}
	return t
}

func (w *world) newData() *persistence.Recovered {
	w.open = &persistence.Recovered{Tree: w.currentTree()}
	return w.open
}

// runTask performs a task as the disk actor does, or fails it with err.
func (w *world) runTask(job Disk, err error) Done {
	out := Done{Data: job.Data, Err: err}
	w.written = nil
	switch t := job.Task.(type) { // these have an effect or a result even if they fail
	case ReadFiles:
		if len(w.Stored.Current.Members) == 0 && w.Member && !w.NoFile && w.StoredErr == nil {
			w.Stored = persistence.Memberships{Configured: w.Membership, Current: w.Membership}
		}
		out.Result = Files{
			Members: w.Stored, MembersFound: len(w.Stored.Current.Members) > 0, MembersErr: w.StoredErr, Following: w.Mark, Awaited: w.Awaited,
			Identity: w.Identity,
		}
	case FindRestore:
		out.Result = Snapshots{Restored: w.Restored && err == nil, Newer: w.Newer}
	case CloseLog:
		if t.State == w.open {
			w.open, w.lent = nil, false
		}
	case StartShortage:
		out.Data.Full = &persistence.Shortage{}
	case CheckShortage:
		if !w.NoSpace {
			out.Data.Full = nil
		}
	case Clear, Install:
		require(out.Data != nil && w.pipeline == 0, "only data that is not in use is replaced")
		if err != nil && !errors.Is(err, persistence.ErrNotReplaced) {
			out.Data, w.open = nil, nil
		}
	}
	if err == nil {
		w.written = job.Task
		w.complete(job.Task, &out)
	}
	return out
}

func (w *world) complete(task Task, out *Done) {
	switch t := task.(type) {
	case ReadEpochs:
		out.Result = w.Epochs
	case WriteEpoch:
		if t.File == persistence.AcceptedEpochFile {
			w.Epochs.Accepted = t.Epoch
		} else {
			w.Epochs.Current = t.Epoch
		}
	case WriteMembership:
		w.Stored = t.Kept
	case WriteIdentity:
		w.Identity = t.Identity
	case MarkReplicated:
		w.Standalone = nil
	case ReadFollowing:
		out.Result = w.Mark
	case WriteFollowing:
		w.Mark = t.Mark
	case WriteAwaited:
		w.Awaited = t.ID
	case WriteOrder:
		w.Order = t.Order
	case Load:
		require(w.open == nil && w.pipeline == 0, "the log is opened only after its last owner has closed it")
		out.Data, out.Result = w.newData(), w.History
		if w.OrderBegun {
			w.executeOrder(out)
		}
	case ExecuteOrder:
		w.executeOrder(out)
	case Clear:
		w.Last, w.NoNodes = 0, true
		out.Data = w.newData()
	case Repair:
		require(w.open == nil && w.pipeline == 0, "only data that is not in use is repaired")
		w.Last, w.NoNodes, w.Epochs.Current, w.StoredErr, w.MayVote = 0, true, 0, nil, false
		w.Directory, w.AdmittedAs, w.Member = w.Directory+100, 0, false
	case WithdrawVote:
		w.MayVote = false
	case Salvage:
		w.Directory, w.AdmittedAs, w.StoredErr = w.Directory+100, 0, nil
	case PreparePipeline:
		out.Result = Preparation{DiskFull: w.NoSpace}
	case Install:
		epoch := w.Epochs.Accepted + 1
		w.Last, w.Epochs, out.Result = messages.MakeZxid(epoch, 1), Epochs{epoch, epoch}, out.Data.Tree
		out.Data = w.newData()
	}
}

func (w *world) executeOrder(out *Done) {
	mark := &w.Order.Mark
	w.Last, w.Epochs, w.Recovery, w.Standalone, w.OrderBegun = w.Order.Members.Version, Epochs{mark.Epoch, mark.Epoch}, mark, nil, false
	history := w.History
	history.Executed = w.Order
	out.Data.Tree, out.Result = w.currentTree(), history
}

// describeTask prints a task that has not run yet. Of a file that the task replaces, it prints only the changes.
func (w *world) describeTask(task Task) string {
	switch t := task.(type) {
	case WriteIdentity:
		return strings.TrimSpace("WriteIdentity " + changes(w.Identity, t.Identity))
	case WriteMembership:
		return strings.TrimSpace("WriteMembership " + changes(w.Stored, t.Kept))
	case Repair:
		return "Repair"
	case Salvage:
		return "Salvage"
	case Load:
		return describe(Load{Kept: t.Kept})
	case PreparePipeline:
		return describe(t) + marker(t.Sums != nil, " Sums")
	}
	return describe(task)
}
