package custom

import (
	"bytes"
	"reflect"
	"slices"
	"sync/atomic"

	"github.com/troupekeeper/troupe/messages"
)

// Requests and transactions share memory with the tree, the log and other requests, so a stage receives copies. They are made on demand,
// because most stages need few of them.

// needsCopies reports whether the item belongs to a user's stage, and not to the server or a built-in stage.
func (i *Item) needsCopies() bool { return i.calls != nil && !i.calls.builtIn }

// copyOnce returns the same copy for each call, so that a stage can use it in a loop or as a map key.
func copyOnce[T any](cache *atomic.Pointer[T], original *T, clone func(T) *T) *T {
	if original != nil && cache.Load() == nil {
		cache.CompareAndSwap(nil, clone(*original))
	}
	return cache.Load()
}

// edited reports whether the stage has modified its copy of the request, the transaction or the changes.
func (i *Item) edited() bool {
	if !i.needsCopies() {
		return false
	}
	r, txn, changes := i.calls.request.Load(), i.calls.txn.Load(), i.calls.changes.Load()
	same := func(a, b Change) bool { return bytes.Equal(a.Data, b.Data) && slices.Equal(a.ACL, b.ACL) }
	return (r != nil && !reflect.DeepEqual(r, i.request)) || (txn != nil && !reflect.DeepEqual(txn, i.txn)) ||
		(changes != nil && !slices.EqualFunc(*changes, i.changes(), same))
}

func copyRequest(r messages.Request) *messages.Request {
	r.Body, r.Identities = bytes.Clone(r.Body), slices.Clone(r.Identities)
	return &r
}

func copyTxn(p messages.Proposal) *messages.Proposal {
	p.Encoded, p.Body = bytes.Clone(p.Encoded), copyTxnBody(p.Body)
	return &p
}

func copyTxnBody(body messages.TxnBody) messages.TxnBody {
	if body == nil { // a check in a multi
		return nil
	}
	clone := reflect.New(reflect.TypeOf(body).Elem())
	clone.Elem().Set(reflect.ValueOf(body).Elem())
	body = clone.Interface().(messages.TxnBody)
	switch t := body.(type) {
	case *messages.CreateTxn:
		t.Data, t.ACL = bytes.Clone(t.Data), slices.Clone(t.ACL)
	case *messages.SetDataTxn:
		t.Data = bytes.Clone(t.Data)
	case *messages.SetACLTxn:
		t.ACL = slices.Clone(t.ACL)
	case *messages.CreateSessionTxn:
		t.Password = bytes.Clone(t.Password)
	case *messages.CloseSessionTxn:
		t.Paths = slices.Clone(t.Paths)
	case *messages.MultiTxn:
		t.Ops = slices.Clone(t.Ops)
		for k := range t.Ops {
			t.Ops[k].Body = copyTxnBody(t.Ops[k].Body)
		}
	}
	return body
}

// copyData replaces the values and ACLs of the changes by copies.
func copyData(changes []Change) []Change {
	for k := range changes {
		changes[k].Data, changes[k].ACL = bytes.Clone(changes[k].Data), slices.Clone(changes[k].ACL)
	}
	return changes
}
