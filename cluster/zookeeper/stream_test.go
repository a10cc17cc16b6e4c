package zookeeper

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// A transaction arrives in one of four forms, and is delivered once it is committed.
func TestCommitted(t *testing.T) {
	proposal := func(counter uint32) Packet {
		p := rejection(zx(1, counter))
		p.Type = PacketProposal
		return p
	}
	members := jute.AppendLong(nil, 2) // the designated leader
	members = jute.AppendInt(jute.AppendLong(members, int64(someSession)), 1)
	members = jute.AppendInt(jute.AppendLong(jute.AppendLong(members, int64(zx(1, 4))), 0), int32(messages.OpReconfig))
	members = jute.AppendString(jute.AppendString(members, messages.ConfigPath), "server.1=new:2888:3888")
	var all []byte
	for _, p := range []Packet{
		proposal(1), proposal(2),
		{Type: PacketCommit, Zxid: zx(1, 1)},
		rejection(zx(1, 2)), // this leader had already sent the observer the proposal
		{Type: PacketCommit, Zxid: zx(1, 2)},
		proposal(3),
		{Type: PacketCommitAndActivate, Zxid: zx(1, 3)},
		{Type: PacketInformAndActivate, Zxid: zx(1, 4), Data: jute.AppendInt(members, -1)},
	} {
		all = p.Append(all)
	}
	s := newScript(t, Options{})
	s.lead(1)
	var got []uint32
	for stream := NewStream(bufio.NewReader(bytes.NewReader(all))); ; {
		e, err := stream.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil || e.Txn == nil {
			t.Fatalf("%+v, %v", e, err)
		}
		got = append(got, e.Txn.Header.Zxid.Counter())
		s.commit(e.Txn)
	}
	if !slices.Equal(got, []uint32{1, 2, 3, 4}) {
		t.Errorf("the committed transactions are %v", got)
	}
	config, _ := s.learner.tree.LookupString(messages.ConfigPath)
	if got := s.last.Status.Members; got != "server.1=new:2888:3888" || len(config.Data()) != 0 {
		t.Errorf("ZooKeeper's members are %q, and this server's tree names %q", got, config.Data())
	}
}
