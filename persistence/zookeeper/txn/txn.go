package txn

import (
	"errors"
	"fmt"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// Txn is a decoded ZooKeeper transaction.
type Txn struct {
	// Header is the transaction header. Its Op is ZooKeeper's transaction type, which is OpError if the request was rejected.
	Header messages.TxnHeader
	// Body describes the change. Rejected requests and checks also consume a zxid, and have an empty MultiTxn. A CloseSessionTxn may lack
	// paths, because releases before 3.6 list none, so the caller must also delete any other nodes that the session owns.
	Body messages.TxnBody
	// Err is the reason why the request was rejected, or ErrOK if it succeeded.
	Err messages.ErrCode
	// Results holds the code that the client received for each operation of a rejected multi. It is nil for all other transactions.
	Results []messages.ErrCode
	// Digest is ZooKeeper's digest of the tree after this transaction. It is valid only if Checked is true.
	Digest  uint64
	Checked bool
}

// ErrFormat indicates that the input is not a valid ZooKeeper transaction.
var ErrFormat = errors.New("invalid data for ZooKeeper 3.4 to 3.10")

// digestVersion is the only digest version that any release has written.
const digestVersion = 2

// Decode decodes a transaction: its header, its record and, since ZooKeeper 3.6, a digest. The result does not alias b. Errors wrap
// ErrFormat.
func Decode(b []byte) (Txn, error) {
	d := jute.NewDecoder(b)
	t := Txn{Header: messages.TxnHeader{
		Session: messages.SessionID(d.Long()), Xid: d.Int(), Zxid: messages.Zxid(d.Long()), Time: d.Long(), Op: messages.OpCode(d.Int()),
	}}
	err := t.record(&d)
	if err == nil {
		err = d.Err()
	}
	if err == nil {
		err = t.digest(&d)
	}
	if err != nil {
		return Txn{}, fmt.Errorf("transaction %v of type %d: %w: %w", t.Header.Zxid, int32(t.Header.Op), ErrFormat, err)
	}
	return t, nil
}

func (t *Txn) record(d *jute.Decoder) (err error) {
	switch t.Header.Op {
	case messages.OpError:
		t.Err, t.Body = messages.ErrCode(d.Int()), &messages.MultiTxn{}
	case messages.OpMulti:
		err = t.multi(d)
	case messages.OpCreateSession:
		timeout := d.Int()
		t.Body = &messages.CreateSessionTxn{Timeout: timeout, Password: Password(t.Header.Session)}
	case messages.OpCloseSession:
		t.Body = closeSession(d)
	default:
		if t.Body, err = t.change(d, t.Header.Op); t.Body == nil {
			t.Body = &messages.MultiTxn{}
		}
	}
	return err
}

// change reads the record of an operation that may also appear in a multi.
func (t *Txn) change(d *jute.Decoder, op messages.OpCode) (messages.TxnBody, error) {
	switch op.Base() {
	case messages.OpCreate:
		return t.create(d, op)
	case messages.OpDelete, messages.OpDeleteContainer:
		return &messages.DeleteTxn{Path: d.String()}, nil
	case messages.OpSetData, messages.OpReconfig:
		return &messages.SetDataTxn{Path: d.String(), Data: d.Buffer(), Version: d.Int()}, nil
	case messages.OpSetACL:
		return &messages.SetACLTxn{Path: d.String(), ACL: jute.DecodeACL(d), Version: d.Int()}, nil
	case messages.OpCheck:
		_, _ = d.String(), d.Int()
		return nil, nil
	}
	return nil, errors.New("unknown transaction type")
}

// NoCount is the value of ParentCreates when a server before 3.4 omitted it. It means that the parent's count is incremented by one.
const NoCount = -1

func (t *Txn) create(d *jute.Decoder, op messages.OpCode) (messages.TxnBody, error) {
	c := &messages.CreateTxn{Path: d.String(), Data: d.Buffer(), ACL: jute.DecodeACL(d), ParentCreates: NoCount}
	switch op {
	case messages.OpCreateContainer:
		c.Owner = messages.ContainerOwner
	case messages.OpCreateTTL:
	default:
		if d.Bool() {
			c.Owner = messages.SessionOwner(t.Header.Session)
		}
	}
	if len(d.Rest()) > 0 {
		c.ParentCreates = int64(d.Int())
	}
	if op == messages.OpCreateTTL {
		ttl := d.Long()
		if d.Err() == nil && ttl <= 0 {
			return nil, fmt.Errorf("invalid TTL of %d ms: must be positive", ttl)
		}
		c.Owner = messages.TTLOwner(min(ttl, messages.MaxTTL)) // 3.5.3 allowed TTLs of more than 35 years
	}
	return c, nil
}

// closeSession reads the paths that 3.6 and later list. If the paths are omitted, the record is empty, and a digest may follow
// directly. A digest can be distinguished from a list of paths: it has twelve bytes and starts with its version, 2, whereas a list of
// two paths never fits in twelve bytes.
func closeSession(d *jute.Decoder) messages.TxnBody {
	const digestSize = 12
	rest := d.Rest()
	if len(rest) == 0 || len(rest) == digestSize && rest[3] == digestVersion {
		return &messages.CloseSessionTxn{}
	}
	return &messages.CloseSessionTxn{Paths: d.Strings()}
}

// multi reads the operations of a multi. If any of them is an error, none is applied.
func (t *Txn) multi(d *jute.Decoder) error {
	const minPartSize = 8
	n, _ := d.Count(minPartSize)
	m := &messages.MultiTxn{Ops: make([]messages.MultiOp, 0, n)}
	results, rejected := make([]messages.ErrCode, 0, n), false
	for i := range n {
		op := messages.OpCode(d.Int())
		record, _ := d.View()
		if err := d.Err(); err != nil {
			return err
		}
		part := jute.NewDecoder(record)
		if op == messages.OpError {
			rejected = true
			results = append(results, messages.ErrCode(part.Int()))
		} else {
			body, err := t.change(&part, op)
			if err != nil {
				return fmt.Errorf("operation %d of %d (type %d): %w", i+1, n, int32(op), err)
			}
			m.Ops, results = append(m.Ops, messages.MultiOp{Op: op, Body: body}), append(results, messages.ErrOK)
		}
		if err := part.Err(); err != nil {
			return fmt.Errorf("operation %d of %d (type %d): %w", i+1, n, int32(op), err)
		}
	}
	if t.Body = m; rejected {
		t.Body, t.Results = &messages.MultiTxn{}, results
		t.Err = firstError(results)
	}
	return nil
}

// firstError returns the reason why a multi was rejected. Operations before the failed one have no error, and those after it are marked
// as not attempted.
func firstError(results []messages.ErrCode) messages.ErrCode {
	for _, code := range results {
		if code != messages.ErrOK {
			return code
		}
	}
	return messages.ErrRuntimeInconsistency
}

func (t *Txn) digest(d *jute.Decoder) error {
	if len(d.Rest()) == 0 {
		return nil
	}
	version, sum := d.Int(), uint64(d.Long())
	if d.Err() == nil && len(d.Rest()) > 0 {
		return fmt.Errorf("%d unexpected bytes after the transaction", len(d.Rest()))
	}
	if version == digestVersion {
		t.Digest, t.Checked = sum, true
	}
	return d.Err()
}
