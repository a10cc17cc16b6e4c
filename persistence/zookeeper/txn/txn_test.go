package txn_test

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"reflect"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/zookeeper/fixturetest"
	"github.com/troupekeeper/troupe/persistence/zookeeper/txn"
)

// all returns a transaction of each kind.
func all() map[string]txn.Txn {
	acl := []messages.ACL{{Perms: messages.PermRead, ID: messages.Identity{Scheme: "digest", ID: "u:h"}}, {Perms: messages.PermAll}}
	made := func(op messages.OpCode, body messages.TxnBody) txn.Txn {
		h := messages.TxnHeader{Session: 0x100000000000007, Xid: 9, Zxid: 0x300000004, Time: 1700000000123, Op: op}
		return txn.Txn{Header: h, Body: body}
	}
	create := func(owner messages.Owner) *messages.CreateTxn {
		return &messages.CreateTxn{Path: "/a/é", Data: []byte("data"), ACL: acl, Owner: owner, ParentCreates: 7}
	}
	multi := &messages.MultiTxn{Ops: []messages.MultiOp{
		{Op: messages.OpCreate, Body: create(0)}, {Op: messages.OpCheck},
		{Op: messages.OpDelete, Body: &messages.DeleteTxn{Path: "/b"}},
		{Op: messages.OpSetData, Body: &messages.SetDataTxn{Path: "/a", Version: 2}},
		{Op: messages.OpCreateTTL, Body: create(messages.TTLOwner(5))},
	}}
	rejected := made(messages.OpMulti, &messages.MultiTxn{})
	rejected.Results = []messages.ErrCode{messages.ErrOK, messages.ErrNodeExists, messages.ErrRuntimeInconsistency}
	rejected.Err = messages.ErrNodeExists
	failed := made(messages.OpError, &messages.MultiTxn{})
	failed.Err = messages.ErrNoNode
	return map[string]txn.Txn{
		"create":            made(messages.OpCreate, create(0)),
		"create2":           made(messages.OpCreate2, create(0)),
		"ephemeral":         made(messages.OpCreate, create(0x100000000000007)),
		"container":         made(messages.OpCreateContainer, create(messages.ContainerOwner)),
		"TTL":               made(messages.OpCreateTTL, create(messages.TTLOwner(messages.MaxTTL))),
		"delete":            made(messages.OpDelete, &messages.DeleteTxn{Path: "/a"}),
		"deleteContainer":   made(messages.OpDeleteContainer, &messages.DeleteTxn{Path: "/a"}),
		"setData":           made(messages.OpSetData, &messages.SetDataTxn{Path: "/", Data: []byte{}, Version: 3}),
		"no data":           made(messages.OpSetData, &messages.SetDataTxn{Path: "/a", Version: 3}),
		"reconfig":          made(messages.OpReconfig, &messages.SetDataTxn{Path: messages.ConfigPath, Data: []byte("v"), Version: -1}),
		"setACL":            made(messages.OpSetACL, &messages.SetACLTxn{Path: "/a", ACL: acl, Version: 1}),
		"check":             made(messages.OpCheck, &messages.MultiTxn{}),
		"multi":             made(messages.OpMulti, multi),
		"empty multi":       made(messages.OpMulti, &messages.MultiTxn{Ops: []messages.MultiOp{}}),
		"rejected multi":    rejected,
		"rejected":          failed,
		"createSession":     made(messages.OpCreateSession, &messages.CreateSessionTxn{Timeout: 3, Password: txn.Password(0x100000000000007)}),
		"closeSession":      made(messages.OpCloseSession, &messages.CloseSessionTxn{}),
		"closeSession, one": made(messages.OpCloseSession, &messages.CloseSessionTxn{Paths: []string{"/e"}}),
		"closeSession, two": made(messages.OpCloseSession, &messages.CloseSessionTxn{Paths: []string{"/e", "/f"}}),
	}
}

func TestEveryKind(t *testing.T) {
	for name, want := range all() {
		for _, digest := range []uint64{0, 0xfedcba9876543210} {
			want.Digest, want.Checked = digest, digest != 0
			got, err := txn.Decode(fixturetest.Encode(&want))
			if err != nil || !reflect.DeepEqual(got, want) {
				t.Errorf("%s: %v\n%+v, expected\n%+v", name, err, got, want)
			}
		}
	}
}

// TestDamaged truncates each kind of transaction at every offset and inverts every byte. Decoding must return an error or a
// transaction, and never panic.
func TestDamaged(t *testing.T) {
	for name, whole := range all() {
		b := fixturetest.Encode(&whole)
		for i := range b {
			if _, err := txn.Decode(b[:i]); err != nil && !errors.Is(err, txn.ErrFormat) {
				t.Errorf("%s, %d of %d bytes: %v", name, i, len(b), err)
			}
			flipped := bytes.Clone(b)
			flipped[i] ^= 0xff
			if _, err := txn.Decode(flipped); err != nil && !errors.Is(err, txn.ErrFormat) {
				t.Errorf("%s, byte %d turned: %v", name, i, err)
			}
		}
	}
}

// TestRecorded decodes and re-encodes transactions recorded from real leaders. No information may be lost.
func TestRecorded(t *testing.T) {
	for _, name := range []string{"peer-3.4.14.1", "peer-3.8.4.1", "peer-3.9.5.1"} {
		stream := fixturetest.Unpacked(t, name)
		if at := bytes.Index(stream, []byte("BenWasHere")); at > 0 {
			stream = stream[at+len("BenWasHere"):]
		}
		kinds := map[messages.OpCode]int{}
		for r := bufio.NewReader(bytes.NewReader(stream)); ; {
			p, err := fixturetest.ReadPacket(r)
			if err == io.EOF {
				break
			}
			if err != nil {
				t.Fatal(err)
			}
			if p.Kind != fixturetest.Proposal && p.Kind != fixturetest.Inform {
				continue
			}
			got, err := txn.Decode(p.Data)
			if err != nil {
				t.Fatalf("%x: %v", p.Data, err)
			}
			kinds[got.Header.Op]++
			if got.Header.Zxid != p.Zxid {
				t.Errorf("transaction %v comes as %v", got.Header.Zxid, p.Zxid)
			}
			if again := fixturetest.Encode(&got); !bytes.Equal(again, p.Data) && got.Results == nil && !hasCheck(got.Body) {
				t.Errorf("%v %v is written as\n%x, it was\n%x", got.Header.Zxid, got.Header.Op, again, p.Data)
			}
		}
		if len(kinds) < 7 {
			t.Errorf("%s has these kinds only: %v", name, kinds)
		}
	}
}

// hasCheck reports whether a multi contains a check, whose contents are not preserved.
func hasCheck(body messages.TxnBody) bool {
	m, ok := body.(*messages.MultiTxn)
	for i := 0; ok && i < len(m.Ops); i++ {
		if m.Ops[i].Body == nil {
			return true
		}
	}
	return false
}

func FuzzDecode(f *testing.F) {
	for _, t := range all() {
		f.Add(fixturetest.Encode(&t))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		got, err := txn.Decode(b)
		if err != nil {
			return
		}
		if id := got.Header.Session; id != 0 && !messages.SessionOwner(id).IsEphemeral() {
			t.Skip("an owner cannot represent this session, which is of server 255")
		}
		again, err := txn.Decode(fixturetest.Encode(&got))
		if err != nil || !reflect.DeepEqual(again, got) {
			t.Errorf("%v\n%+v, at first\n%+v", err, again, got)
		}
	})
}
