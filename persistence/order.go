package persistence

import (
	"encoding/json"
	"errors"
	"fmt"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/internal/smallfile"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

// RecoveryFile is the name of the file that holds a recovery order, which tells the server to continue without the lost majority. The
// file exists until the order is executed or withdrawn.
const RecoveryFile = smallfile.Order

// RecoveryOrder instructs this server to recover an ensemble from quorum loss, using its own data. Executing the order leaves the same
// state on disk as a reconfiguration would: two transactions in a new epoch, the membership and the epoch files.
type RecoveryOrder struct {
	Mark    messages.RecoveryMark
	Members messages.Membership // the new membership; its Version is the zxid (Mark.Epoch, 1)
	// Clients lists the client addresses (host:port) that the operator specified. They are checked again before a stored order runs.
	Clients []string `json:",omitempty"`
	// AcceptedLoss is the value of troupe recover --accept-loss. The order does not run if more is known to be missing.
	AcceptedLoss string `json:",omitempty"`
}

// recoveryText is the JSON form of a RecoveryOrder on disk.
type recoveryText struct {
	Mark    messages.RecoveryMark `json:"mark"`
	Members string                `json:"members"`
	Clients []string              `json:"clients,omitempty"`
	Loss    string                `json:"accepted_loss,omitempty"`
}

// OrderRecovery durably stores the order for FinishRecovery to execute. If it returns an error, nothing has changed.
func (s *Store) OrderRecovery(o *RecoveryOrder) error {
	if accepted, err := s.Epoch(AcceptedEpochFile); (err != nil && !errors.Is(err, disk.ErrDamaged)) || accepted >= o.Mark.Epoch {
		return errors.Join(err, fmt.Errorf("cannot recover the ensemble in epoch %d: "+
			"this server has already accepted epoch %d", o.Mark.Epoch, accepted))
	}
	text, err := json.Marshal(recoveryText{o.Mark, o.Members.String(), o.Clients, o.AcceptedLoss})
	if err != nil {
		return err
	}
	if err := s.dir.small.Write(RecoveryFile, string(text)); err != nil {
		return errors.Join(err, s.dir.small.Remove(RecoveryFile))
	}
	return nil
}

// StoredRecovery returns the stored order, or nil if there is none. Any goroutine may call it.
func (s *Store) StoredRecovery() (*RecoveryOrder, error) { return s.dir.readOrder() }

func (d *DataDir) readOrder() (*RecoveryOrder, error) {
	var text recoveryText
	var members messages.Membership
	found, err := d.small.Read(RecoveryFile, func(line string) error {
		err := json.Unmarshal([]byte(line), &text)
		if err == nil {
			members, err = messages.ParseMembership(text.Members)
		}
		return err
	})
	if !found {
		return nil, err
	}
	return &RecoveryOrder{Mark: text.Mark, Members: members, Clients: text.Clients, AcceptedLoss: text.Loss}, nil
}

// FinishRecovery applies the pending `troupe recover` order, if any, to the state loaded from disk. It can resume after a crash at any
// step. The order is discarded if this server has since logged other transactions, because that means the server regained a quorum. The
// membership in this server's configuration is passed in `configured`.
func (s *Store) FinishRecovery(r *Recovered, configured messages.Membership) (*RecoveryOrder, error) {
	o, err := s.StoredRecovery()
	if o == nil || err != nil {
		return nil, err
	}
	items, fits, err := o.remaining(r.Tree)
	if err == nil && !fits {
		s.o.Notice(fmt.Sprintf("%s applies to a history that ends at %v, but this server's history ends at %v; discarding the recovery order",
			s.dir.small.Path(RecoveryFile), o.Mark.LastZxid, r.Tree.LastZxid()))
		return nil, s.dir.small.Remove(RecoveryFile)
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
		err = s.Synced() // this history is now the ensemble's, whatever it lacks
	}
	if err == nil {
		err = s.dir.small.Remove(RecoveryFile)
	}
	if err != nil {
		return nil, fmt.Errorf("recover the ensemble: %w", err)
	}
	return o, nil
}

// WithdrawRecovery removes an order, unless another order has replaced it. The caller must ensure that the order has not started to
// run.
func (s *Store) WithdrawRecovery(o *RecoveryOrder) error {
	stored, err := s.StoredRecovery()
	if err != nil || stored == nil || stored.Mark.Epoch != o.Mark.Epoch {
		return err
	}
	return s.dir.small.Remove(RecoveryFile)
}

// remaining returns the order's transactions that the tree does not have yet. The result fits is false if the tree has a different
// history.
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

// markTxn returns the transaction that writes the recovery mark.
func (o *RecoveryOrder) markTxn(t *tree.Tree) (messages.TxnBody, messages.OpCode) {
	if n, ok := t.LookupString(messages.RecoveryPath); ok {
		return &messages.SetDataTxn{Path: messages.RecoveryPath, Data: o.Mark.Encode(), Version: n.Version() + 1}, messages.OpSetData
	}
	parent, _ := t.LookupString(messages.ConfigPath)
	return &messages.CreateTxn{
		Path: messages.RecoveryPath, Data: o.Mark.Encode(), ACL: messages.WorldACL(messages.PermRead), ParentCreates: parent.Creates() + 1,
	}, messages.OpCreate
}

// RecoveryMarkOf returns the mark of the last recovery from quorum loss in a tree, or nil if there was no such recovery.
func RecoveryMarkOf(t *tree.Tree) (*messages.RecoveryMark, error) {
	n, ok := t.LookupString(messages.RecoveryPath)
	if !ok {
		return nil, nil
	}
	return messages.ParseRecoveryMark(n.Data())
}

// keepsRecovered refuses to replace this server's tree with the leader's if this server has writes from after a recovery, and the
// leader's history does not include that recovery. Those writes were acknowledged and may exist nowhere else.
func keepsRecovered(own, leaders *tree.Tree) error {
	mark, _ := RecoveryMarkOf(own) // the quorum peer logs an unreadable mark
	other, _ := RecoveryMarkOf(leaders)
	if other.Continues(mark) || own.LastZxid().Epoch() <= mark.Epoch {
		return nil
	}
	return fmt.Errorf("it lacks the writes that this server acknowledged after troupe recover (epoch %d), so this server keeps its data; to "+
		"discard those writes, stop the server and move the troupe directory out of its dataDir and dataLogDir", mark.Epoch)
}

// TxnTime returns the time of a transaction in milliseconds since 1970, or 0 if it is no longer in the log.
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
