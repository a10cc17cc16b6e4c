package chaos

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// TestDowngradeAfterKeeperWrites checks that the last release reads the logs and snapshots that Keeper's writes have produced: from its
// own directory, from a leader of this release, and without any member of this release.
func TestDowngradeAfterKeeperWrites(t *testing.T) {
	t.Parallel()
	if *releasedFlag == "" {
		t.Skip("needs the binary of the last release: pass -released")
	}
	keys := servertest.Keys("keeper.compatible=true", "snapCount=100", "4lw.commands.whitelist=srvr,hash")
	e := newEnsemble(t, servertest.Options{Voters: 3, Keys: keys, Profile: profileFlag})
	ctx := testContext(t, 3*time.Minute)
	e.StartAll()
	c, err := e.connect(ctx, client.Options{})
	e.must(err)
	servertest.Await(t, "the ensemble accepts Keeper's writes", func() error {
		return c.Send(messages.OpCheckNotExists, &jute.PathVersion{Path: "/none", Version: -1}).Wait(ctx)
	})
	for round := range 30 {
		e.must(keeperWrites(ctx, c, fmt.Sprintf("/round%d", round)))
	}
	servertest.Await(t, "a member has a snapshot after the start", func() error { return hasSnapshot(e.Members[0]) })
	e.must(keeperWrites(ctx, c, "/last"))
	e.must(c.Close())
	want, err := e.agree(ctx)
	e.must(err)
	if left := want.below("/last"); !slices.Equal(left, []string{"/last", "/last/kept"}) {
		t.Fatalf("the writes left %v", left)
	}

	downgrade := func(members []*servertest.Member, wipe bool) {
		t.Helper()
		for _, m := range members {
			m.Kill() // an orderly stop might write a snapshot, and the log would not be replayed
			m.Program = servertest.TroupeAt(*releasedFlag)
			if wipe {
				e.wipe(m)
			}
		}
		e.StartAll()
		got, err := e.agree(ctx)
		e.must(err)
		// A member that joins again causes a reconfiguration, and a leader of release 0.7 writes its own list without a version.
		if (wipe && e.Profile() == servertest.Production) || len(members) == len(e.Members) {
			want.nodes[messages.ConfigPath] = got.nodes[messages.ConfigPath]
		}
		if text := want.differs(got); text != "" {
			t.Fatalf("the tree has changed after the downgrade of %v:\n    %s", members, text)
		}
		servertest.Await(t, "all members have the same digest", func() error { return e.sameDigest(ctx) })
	}
	leader := e.settledLeader()
	downgrade(e.Running(leader)[:1], false)
	downgrade(e.Running(leader)[1:], true)
	downgrade(e.Members, false)
}

// keeperWrites sends each of Keeper's writes with and without an effect, first alone and then in a multi.
func keeperWrites(ctx context.Context, c *client.Client, root string) error {
	create := func(name string, flags int32) jute.MultiOp {
		r := jute.CreateRequest{Path: root + name, Data: []byte(name), ACL: messages.WorldACL(messages.PermAll), Flags: flags}
		return jute.MultiOp{Op: messages.OpCreateIfNotExists, Record: r}
	}
	named := func(op messages.OpCode, name string) jute.MultiOp {
		return jute.MultiOp{Op: op, Record: jute.PathVersion{Path: root + name, Version: -1}}
	}
	remove := jute.MultiOp{Op: messages.OpRemoveRecursive, Record: jute.RemoveRecursiveRequest{Path: root + "/a", Limit: 10}}
	anyStat := messages.Stat{
		Czxid: ^messages.Zxid(0), Mzxid: ^messages.Zxid(0), Pzxid: ^messages.Zxid(0), Ctime: -1, Mtime: -1, Version: -1, Cversion: -1,
		Aversion: -1, EphemeralOwner: -1, DataLength: -1, NumChildren: -1,
	}
	ops := []jute.MultiOp{
		create("", 0), create("/kept", 0), create("/a", 0), create("/a/b", 0), create("/a/b/ephemeral", 1), create("/leaf", 0),
		named(messages.OpTryRemove, "/a"), named(messages.OpTryRemove, "/leaf"), named(messages.OpCheckNotExists, "/leaf"), remove, remove,
		{Op: messages.OpCheckStat, Record: jute.CheckStatRequest{Path: root, Version: -1, Stat: anyStat}},
	}
	for _, op := range ops {
		const headerSize = 9 // a record is the same inside and outside a multi
		multi := jute.AppendMulti(nil, []jute.MultiOp{op})
		if err := c.Send(op.Op, rawRecord(multi[headerSize:len(multi)-headerSize])).Wait(ctx); err != nil {
			return fmt.Errorf("%v %+v: %w", op.Op, op.Record, err)
		}
	}
	call := c.Send(messages.OpMulti, rawRecord(jute.AppendMulti(nil, ops)))
	if err := call.Wait(ctx); err != nil {
		return fmt.Errorf("multi: %w", err)
	}
	d := call.Decoder()
	if results := jute.DecodeMultiResults(&d); len(results) != len(ops) || results[0].Op == messages.OpError {
		return fmt.Errorf("the multi returned %+v", results)
	}
	return nil
}

type rawRecord []byte

func (r rawRecord) Append(dst []byte) []byte { return append(dst, r...) }

func hasSnapshot(m *servertest.Member) error {
	names, err := filepath.Glob(filepath.Join(m.DataDir(), "troupe", "snapshots", "snapshot.*"))
	if err == nil && len(names) < 2 {
		return fmt.Errorf("%v has the snapshots %v", m, names)
	}
	return err
}

// sameDigest returns an error unless all members report the same zxid and digest.
func (e *ensemble) sameDigest(ctx context.Context) error {
	var digests []string
	for _, m := range e.Members {
		text, err := m.TryWord(ctx, "hash")
		if err != nil {
			return err
		}
		digests = append(digests, text)
	}
	if !strings.HasPrefix(digests[0], "0x") || slices.Min(digests) != slices.Max(digests) {
		return fmt.Errorf("the members report %q", digests)
	}
	return nil
}
