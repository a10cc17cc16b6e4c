package gssapi

import (
	"encoding/binary"
	"slices"
	"testing"

	"github.com/jcmturner/gofork/encoding/asn1"
	"github.com/jcmturner/gokrb5/v8/asn1tools"
	"github.com/jcmturner/gokrb5/v8/crypto"
	"github.com/jcmturner/gokrb5/v8/iana"
	"github.com/jcmturner/gokrb5/v8/iana/asnAppTag"
	"github.com/jcmturner/gokrb5/v8/iana/keyusage"
	"github.com/jcmturner/gokrb5/v8/iana/msgtype"
	"github.com/jcmturner/gokrb5/v8/messages"
)

// TestChecksumBeforeMessage unwraps a token that is rotated to the right, as Windows sends it.
func TestChecksumBeforeMessage(t *testing.T) {
	from, to := &securityContext{key: newKey(aes256), sequence: 7}, &securityContext{acceptor: true}
	to.key = from.key
	token, err := from.wrap([]byte("message"))
	if err != nil {
		t.Fatal(err)
	}
	for _, by := range []int{0, 1, 12, 28} {
		moved := slices.Clone(token)
		body := token[16:]
		at := len(body) - by%len(body)
		copy(moved[16:], append(slices.Clone(body[at:]), body[:at]...))
		binary.BigEndian.PutUint16(moved[6:], uint16(by))
		if got, err := to.unwrap(moved); string(got) != "message" || err != nil {
			t.Errorf("moved by %d: %q, %v", by, got, err)
		}
	}
}

// TestKeyOfServer uses a server that chooses its own subkey, as servers based on MIT's library do.
func TestKeyOfServer(t *testing.T) {
	held := issue(t, alice, zk, present, nil)
	started, _ := holding(t, held).Start("")
	e := started.(*clientExchange)
	if _, _, err := e.Step(nil); err != nil {
		t.Fatal(err)
	}
	own := newKey(aes128)
	part, err := asn1.Marshal(messages.EncAPRepPart{CTime: e.sent.CTime, Cusec: e.sent.Cusec, Subkey: own, SequenceNumber: 5})
	if err != nil {
		t.Fatal(err)
	}
	sealed, err := crypto.GetEncryptedData(asn1tools.AddASNAppTag(part, asnAppTag.EncAPRepPart), held.key, keyusage.AP_REP_ENCPART, 0)
	if err != nil {
		t.Fatal(err)
	}
	reply, err := asn1.Marshal(messages.APRep{PVNO: iana.PVNO, MsgType: msgtype.KRB_AP_REP, EncPart: sealed})
	if err != nil {
		t.Fatal(err)
	}
	proof, err := frame(tokenAPRep, asn1tools.AddASNAppTag(reply, asnAppTag.APREP))
	if err != nil {
		t.Fatal(err)
	}
	if answer, _, err := e.Step(proof); answer == nil || len(answer) > 0 || err != nil {
		t.Fatalf("%q, %v", answer, err)
	}
	server := &securityContext{acceptor: true, key: own, acceptorSubkey: true, sequence: 5}
	offer, err := server.wrap(noLayer)
	if err != nil {
		t.Fatal(err)
	}
	choice, _, err := e.Step(offer)
	if err != nil {
		t.Fatal(err)
	}
	if layers, err := server.unwrapLayers(choice); layers != 1 || err != nil || choice[2] != flagAcceptorSubkey {
		t.Errorf("layers %d, flags %d, %v", layers, choice[2], err)
	}
}
