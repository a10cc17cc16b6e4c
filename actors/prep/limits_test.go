package prep

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/messages/pack"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

const (
	smallTxn  = 1500
	smallPath = 150 // request sizes are drawn around these values
)

// newSmallKit returns a leader's prep processor with limits that short requests can reach.
func newSmallKit(t testing.TB) *kit {
	d := newKit(t, stage.PrepOptions{
		ExtendedTypes: true, ReconfigEnabled: true, MaxTxn: smallTxn, MaxEphemerals: 25, MaxEphemeralBytes: 25 * smallPath,
	})
	reg := actortest.Auth(t)
	reg.SetLimits(auth.Limits{Identities: 5, IdentityBytes: 600, ACLEntries: 8, ACLBytes: 900}, nil)
	d.prep.auth = reg
	m, err := messages.ParseMembership(deskMembers)
	if err != nil {
		t.Fatal(err)
	}
	d.prep.InEnsemble(stage.Ensemble{Members: m, Quorum: majorityOf}, nil)
	d.follow(1, 2, 3)
	return d
}

// TestSizesProperty submits all kinds of writes, singly and in multis, with sizes around each limit. Every accepted write must fit into
// a message between servers, be read back from the log unchanged, and be applicable. The kit applies the decoded transactions.
func TestSizesProperty(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		d := newSmallKit(t)
		d.ids = append(d.ids[:1:1], messages.Identity{Scheme: messages.SchemeDigest, ID: "u" + fill(rt, 200) + ":x"})
		if rapid.Bool().Draw(rt, "super") {
			d.super()
		}
		first := d.prep.last
		d.all = nil
		for i := range rapid.IntRange(0, 30).Draw(rt, "ephemerals") {
			_ = d.create(fmt.Sprintf("/e%02d%s", i, fill(rt, smallPath)), stage.FlagEphemeral)
		}
		for i := range rapid.IntRange(1, 40).Draw(rt, "requests") {
			d.validate(drawSized(rt, i))
			if rapid.Bool().Draw(rt, "apply") {
				d.apply()
			}
		}
		d.apply()
		for i := range d.all {
			checkSent(rt, &d.all[i])
		}
		checkLogged(t, rt, first, d.all)
	})
}

// checkLogged writes proposals to a log and reads them back.
func checkLogged(t *testing.T, rt *rapid.T, after messages.Zxid, all []messages.Proposal) {
	o := txnlog.DefaultOptions()
	o.FS, o.Dir, o.DatabaseID = disktest.New(t, "/log"), "/log", disktest.DatabaseID
	o.SegmentBytes, o.MinFreeBytes, o.ZeroAheadBytes = txnlog.MinSegmentBytes, 0, 0
	log, _, err := txnlog.Open(o)
	disktest.Must(t, err)
	disktest.Must(t, log.StartAfter(uint64(after)))
	for i := range all {
		disktest.Must(t, log.Append(uint64(all[i].Header.Zxid), all[i].Encoded))
	}
	disktest.Must(t, log.Close())
	r, err := txnlog.OpenReader(txnlog.ReaderOptions{FS: o.FS, Dir: o.Dir, After: uint64(after)})
	disktest.Must(t, err)
	for i := range all {
		if rec, err := r.Next(); err != nil || !bytes.Equal(rec.Body, all[i].Encoded) {
			rt.Fatalf("transaction %v is another one in the log: %v", all[i].Header.Zxid, err)
		}
	}
	if _, err := r.Next(); !errors.Is(err, io.EOF) {
		rt.Fatal(err)
	}
}

// checkSent sends a proposal to a reader that has the tightest possible message size limit.
func checkSent(t *rapid.T, p *messages.Proposal) {
	limit := smallTxn
	if p.Header.Op == messages.OpReconfig {
		limit = messages.MaxMembershipBytes + 200
	}
	frame, err := pack.Encode(nil, &messages.Propose{Items: []messages.Proposal{*p}})
	if err != nil {
		t.Fatal(err)
	}
	if _, err = pack.FrameSize(frame, limit+32); err == nil {
		_, _, err = pack.Decode(frame)
	}
	if err != nil {
		t.Fatalf("%v of %d bytes: %v", p.Header.Op, len(p.Encoded), err)
	}
}

func fill(t *rapid.T, around int) string {
	return strings.Repeat("n", max(0, around+rapid.IntRange(-around, around/3).Draw(t, "fill")))
}

func drawACL(t *rapid.T) (list []messages.ACL) {
	for i := range rapid.SampledFrom([]int{1, 1, 1, 2, 7, 9, 40}).Draw(t, "entries") {
		id := messages.Identity{Scheme: messages.SchemeAuth}
		if rapid.Bool().Draw(t, "named") {
			id = messages.Identity{Scheme: messages.SchemeDigest, ID: fill(t, 100) + ":x"}
		}
		list = append(list, messages.ACL{Perms: messages.PermAll + messages.Perm(32*i), ID: id})
	}
	return list
}

// drawRecord draws an operation that is allowed in a multi.
func drawRecord(t *rapid.T) jute.MultiOp {
	path := "/" + rapid.SampledFrom([]string{"a", "b", "c"}).Draw(t, "name") + fill(t, smallPath)
	switch rapid.IntRange(0, 6).Draw(t, "op") {
	case 0:
		return jute.MultiOp{Op: messages.OpDelete, Record: jute.PathVersion{Path: path, Version: -1}}
	case 1:
		return jute.MultiOp{Op: messages.OpSetData, Record: jute.SetDataRequest{Path: "/a", Data: []byte(fill(t, smallTxn)), Version: -1}}
	case 2:
		return jute.MultiOp{Op: messages.OpCheck, Record: jute.PathVersion{Path: "/", Version: -1}}
	}
	flags := int32(rapid.IntRange(0, 4).Draw(t, "flags"))
	q := jute.CreateRequest{Path: path, Data: []byte(fill(t, 400)), ACL: actortest.OpenACL(), Flags: flags}
	if rapid.Bool().Draw(t, "own ACL") {
		q.ACL = drawACL(t)
	}
	return jute.MultiOp{Op: messages.OpCreate, Record: q}
}

func drawSized(t *rapid.T, n int) messages.Request {
	r := messages.Request{Conn: 1, Session: kitSession + messages.SessionID(rapid.IntRange(0, 2).Draw(t, "session"))}
	switch rapid.IntRange(0, 12).Draw(t, "request") {
	case 0:
		r.Op = messages.OpCloseSession
	case 1:
		r.Conn, r.Op = 0, messages.OpCreateSession
		r.Session = kitSession + messages.SessionID(1+n)
		r.Body = jute.AppendBuffer(jute.AppendInt(nil, 4000), make([]byte, messages.PasswordLength))
	case 2:
		q := jute.SetACLRequest{Path: "/", ACL: append(drawACL(t), actortest.OpenACL()...), Version: -1}
		r.Op, r.Body = messages.OpSetACL, q.Append(nil)
	case 3:
		joining := fmt.Sprintf("server.4=h%s:1:2;3", strings.Repeat("h", rapid.SampledFrom([]int{1, 1000, 65_000, 66_000}).Draw(t, "host")))
		r.Op, r.Body = messages.OpReconfig, reconfigBody(jute.ReconfigRequest{Joining: joining, ConfigID: -1})
	case 4, 5, 6:
		r.Op = messages.OpMulti
		ops := make([]jute.MultiOp, rapid.IntRange(1, 12).Draw(t, "operations"))
		for i := range ops {
			ops[i] = drawRecord(t)
		}
		r.Body = jute.AppendMulti(nil, ops)
	default:
		op := drawRecord(t)
		r.Op = op.Op
		switch q := op.Record.(type) {
		case jute.CreateRequest:
			r.Body = q.Append(nil, op.Op)
		case jute.SetDataRequest:
			r.Body = q.Append(nil)
		case jute.PathVersion:
			r.Op, r.Body = messages.OpDelete, q.Append(nil)
		}
	}
	return r
}

// A short request must not expand into a transaction that takes other servers seconds to process, even if each ACL is within the
// limits.
func TestACLsOfAMultiAreLimitedTogether(t *testing.T) {
	d := newKit(t, stage.PrepOptions{})
	d.ids = append(d.ids[:1:1], messages.Identity{Scheme: messages.SchemeDigest, ID: strings.Repeat("u", 10_000) + ":x"})
	mine := []messages.ACL{{Perms: messages.PermAll, ID: messages.Identity{Scheme: messages.SchemeAuth}}}
	for n, want := range map[int]messages.ErrCode{90: messages.ErrOK, 200: messages.ErrInvalidACL} {
		ops := make([]jute.MultiOp, n)
		for i := range ops {
			ops[i] = jute.MultiOp{Op: messages.OpCreate, Record: jute.CreateRequest{Path: fmt.Sprintf("/%d-%d", n, i), ACL: mine}}
		}
		if got := d.code(messages.OpMulti, jute.AppendMulti(nil, ops)); got != want {
			t.Errorf("%d nodes with 10 KB of ACL each: %v, want %v", n, got, want)
		}
	}
}
