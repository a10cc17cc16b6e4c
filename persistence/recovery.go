package persistence

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

// RecoveryFile is the name of the order to go on without the lost majority. It exists until the order is carried out or withdrawn.
const RecoveryFile = "recovery"

const recoveryLimit = 4 << 20

// RecoveryOrder lets this server's data become those of an ensemble that has lost its majority. What is on disk then is what a change of
// members would have left: two transactions in a new epoch, the membership and the epochs.
type RecoveryOrder struct {
	Mark    messages.RecoveryMark
	Members messages.Membership // of the ensemble from now on; Version is (Mark.Epoch, 1)
	// Clients are client addresses, host:port, that the operator named. They are checked again before a stored order runs.
	Clients []string `json:",omitempty"`
}

// recoveryText is the order as a file.
type recoveryText struct {
	Mark    messages.RecoveryMark `json:"mark"`
	Members string                `json:"members"`
	Clients []string              `json:"clients,omitempty"`
}

// OrderRecovery stores the order durably, for FinishRecovery to carry out. After an error nothing has changed.
func (s *Store) OrderRecovery(o *RecoveryOrder) error {
	if accepted, err := s.Epoch(AcceptedEpochFile); err != nil || accepted >= o.Mark.Epoch {
		return errors.Join(err, fmt.Errorf("recover the ensemble in epoch %d: this server has promised epoch %d", o.Mark.Epoch, accepted))
	}
	text, err := json.Marshal(recoveryText{o.Mark, o.Members.String(), o.Clients})
	if err != nil {
		return err
	}
	file := path.Join(s.dir.EpochDir, RecoveryFile)
	if err := disk.WriteFileAtomic(s.o.FS, file, []byte(checkedLine(string(text)))); err != nil {
		return errors.Join(fmt.Errorf("order the recovery: %w", err), s.dropRecoveryOrder(file))
	}
	return nil
}

// StoredRecovery returns the stored order, or nil if there is none. Any goroutine may call it.
func (s *Store) StoredRecovery() (*RecoveryOrder, error) {
	file := path.Join(s.dir.EpochDir, RecoveryFile)
	b, err := disk.ReadSmallFile(s.o.FS, file, recoveryLimit)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read the order to recover: %w", err)
	}
	var text recoveryText
	body, _, _ := strings.Cut(string(b), " crc32c=")
	if string(b) != checkedLine(body) {
		err = errors.New("it does not end with its checksum")
	}
	if err == nil {
		err = json.Unmarshal([]byte(body), &text)
	}
	o := &RecoveryOrder{Mark: text.Mark, Clients: text.Clients}
	if err == nil {
		o.Members, err = messages.ParseMembership(text.Members)
	}
	if err != nil {
		return nil, &disk.DamageError{File: file, What: err.Error(), Lost: "how the ensemble was to be recovered",
			Remedy: "remove the file and run troupe recover again"}
	}
	return o, nil
}

// FinishRecovery carries out the order that there is, if any, on what was recovered from disk. Each step leaves a state from which it
// goes on. An order is dropped if this server has logged something else since: then it has found a majority after all. configured is what
// this server's configuration says of the members: the recovered ones count until a person changes that.
func (s *Store) FinishRecovery(r *Recovered, configured messages.Membership) (*RecoveryOrder, error) {
	o, err := s.StoredRecovery()
	if o == nil || err != nil {
		return nil, err
	}
	file := path.Join(s.dir.EpochDir, RecoveryFile)
	items, fits, err := o.remaining(r.Tree)
	if err == nil && !fits {
		s.o.Notice(fmt.Sprintf("%s is of a history that ends at %v, and this one ends at %v: the order is dropped",
			file, o.Mark.LastZxid, r.Tree.LastZxid()))
		return nil, s.dropRecoveryOrder(file)
	}
	if err == nil {
		err = r.ApplyHistory(items)
	}
	if err == nil {
		err = r.Log.Sync()
	}
	for _, name := range []string{AcceptedEpochFile, CurrentEpochFile} {
		if err == nil {
			err = s.SetEpoch(name, o.Mark.Epoch)
		}
	}
	if err == nil {
		err = s.SetMembership(Memberships{Configured: configured, Current: o.Members})
	}
	if err == nil {
		err = s.dropRecoveryOrder(file)
	}
	if err != nil {
		return nil, fmt.Errorf("recover the ensemble: %w", err)
	}
	return o, nil
}

// WithdrawRecovery removes an order, unless another one has replaced it. The caller must know that it has not begun to run.
func (s *Store) WithdrawRecovery(o *RecoveryOrder) error {
	stored, err := s.StoredRecovery()
	if err != nil || stored == nil || stored.Mark.Epoch != o.Mark.Epoch {
		return err
	}
	return s.dropRecoveryOrder(path.Join(s.dir.EpochDir, RecoveryFile))
}

func (s *Store) dropRecoveryOrder(file string) error {
	if err := disk.RemoveIfExists(s.o.FS, file); err != nil {
		return err
	}
	return disk.SyncNames(s.o.FS, s.dir.EpochDir)
}

// remaining are the order's transactions that a tree doesn't have yet. fits is false if the tree is of another history.
func (o *RecoveryOrder) remaining(t *tree.Tree) (items []messages.Proposal, fits bool, err error) {
	first := messages.MakeZxid(o.Mark.Epoch, 1)
	if last := t.LastZxid(); last != o.Mark.LastZxid && last != first && last != first+1 {
		return nil, false, nil
	}
	mark, op := o.markTxn(t)
	for _, p := range []messages.Proposal{
		{Header: messages.TxnHeader{Zxid: first, Op: messages.OpReconfig}, Body: messages.ReconfigTxn(o.Members)},
		{Header: messages.TxnHeader{Zxid: first + 1, Op: op}, Body: mark},
	} {
		if p.Header.Zxid <= t.LastZxid() {
			continue
		}
		p.Header.Time = o.Mark.TimeMs
		if p.Encoded, err = messages.EncodeTxn(&p.Header, p.Body); err != nil {
			return nil, false, err
		}
		items = append(items, p)
	}
	return items, true, nil
}

// markTxn writes the mark.
func (o *RecoveryOrder) markTxn(t *tree.Tree) (messages.TxnBody, messages.OpCode) {
	if n, ok := t.LookupString(messages.RecoveryPath); ok {
		return &messages.SetDataTxn{Path: messages.RecoveryPath, Data: o.Mark.Encode(), Version: n.Version() + 1}, messages.OpSetData
	}
	parent, _ := t.LookupString(messages.ConfigPath)
	return &messages.CreateTxn{
		Path: messages.RecoveryPath, Data: o.Mark.Encode(), ACL: messages.WorldACL(messages.PermRead), ParentCreates: parent.Creates() + 1,
	}, messages.OpCreate
}

// RecoveryMarkOf reads the mark of the last recovery from a tree; nil: the ensemble never lost its majority.
func RecoveryMarkOf(t *tree.Tree) (*messages.RecoveryMark, error) {
	n, ok := t.LookupString(messages.RecoveryPath)
	if !ok {
		return nil, nil
	}
	return messages.ParseRecoveryMark(n.Data())
}

// keepsRecovered refuses to replace a tree by a leader's if it was written to after a recovery that is not in the leader's history.
// Those writes were acknowledged, and may exist nowhere else.
func keepsRecovered(own, leaders *tree.Tree) error {
	mark, _ := RecoveryMarkOf(own) // the peer logs a mark that is unreadable
	other, _ := RecoveryMarkOf(leaders)
	if other.Continues(mark) || own.LastZxid().Epoch() <= mark.Epoch {
		return nil
	}
	return fmt.Errorf("it lacks the writes that this server acknowledged after troupe recover (epoch %d), so this server keeps its data; "+
		"to discard them, stop it and move the directory troupe out of its dataDir and dataLogDir", mark.Epoch)
}

// TxnTime is when a transaction was made, in milliseconds since 1970; 0 if the log doesn't have it any more.
func (s *Store) TxnTime(zxid messages.Zxid) int64 {
	body, ok, err := txnlog.Find(s.o.FS, s.dir.LogDir, s.dir.DatabaseID, uint64(zxid))
	if err != nil || !ok {
		return 0
	}
	header, _, err := messages.DecodeTxn(body)
	if err != nil {
		return 0
	}
	return header.Time
}
