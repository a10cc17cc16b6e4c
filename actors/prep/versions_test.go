package prep

import (
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

func TestGuardComparesEveryCounter(t *testing.T) {
	for _, node := range []jute.Guard{{Version: 1}, {Aversion: 1}, {Version: 2, Aversion: 3, Creates: 4}} {
		d := newKit(t, stage.PrepOptions{})
		put := jute.PutRequest{Path: "/a", Version: node.Version, Aversion: node.Aversion, Creates: int64(node.Creates)}
		d.wantAll(messages.ErrOK, d.put(put))
		g := node
		g.Czxid = d.prep.last
		set := jute.SetDataRequest{Path: "/a", Version: jute.GuardedVersion}
		setACL := jute.SetACLRequest{Path: "/a", ACL: actortest.OpenACL(), Version: jute.GuardedVersion}
		withEachRaised(func() {
			d.wantAll(messages.ErrBadVersion,
				d.code(messages.OpSetData, g.Append(set.Append(nil))), d.code(messages.OpSetACL, g.Append(setACL.Append(nil))))
		}, &g.Version, &g.Aversion, &g.Creates)
		d.wantAll(messages.ErrOK, d.code(messages.OpSetData, g.Append(set.Append(nil))))
	}
}

func TestCheckStatComparesEveryField(t *testing.T) {
	d := keeperKit(t)
	d.mustCreate("/a")
	d.apply()
	node, _ := d.tree.LookupString("/a")
	q := jute.CheckStatRequest{Path: "/a", Stat: node.Stat()}
	d.want(messages.ErrOK, jute.MultiOp{Op: messages.OpCheckStat, Record: q})
	s, fails := &q.Stat, func() { d.want(messages.ErrBadVersion, jute.MultiOp{Op: messages.OpCheckStat, Record: q}) }
	withEachRaised(fails, &q.Version, &s.Version, &s.Cversion, &s.Aversion, &s.DataLength, &s.NumChildren)
	withEachRaised(fails, &s.Ctime, &s.Mtime, &s.EphemeralOwner)
	withEachRaised(fails, &s.Czxid, &s.Mzxid, &s.Pzxid)
}

func withEachRaised[T int32 | int64 | messages.Zxid](check func(), fields ...*T) {
	for _, field := range fields {
		*field++
		check()
		*field--
	}
}

func TestTryRemoveKeepsANodeOfAnotherVersion(t *testing.T) {
	d := keeperKit(t)
	d.mustCreate("/a")
	d.want(messages.ErrOK, jute.MultiOp{Op: messages.OpTryRemove, Record: jute.PathVersion{Path: "/a", Version: 1}})
	d.wantAll(messages.ErrNodeExists, d.create("/a", 0))
}

func TestReplacedNodeDoesNotMatchItsOldVersion(t *testing.T) {
	d := newKit(t, stage.PrepOptions{})
	d.mustCreate("/a")
	d.wantAll(messages.ErrOK, d.put(jute.PutRequest{Path: "/a", Mode: jute.PutReplace}))
	d.wantAll(messages.ErrBadVersion, d.set("/a", "", 0))
}

func TestPutLowersOnlyTheCversionOfItsOwnNewParent(t *testing.T) {
	d := newKit(t, stage.PrepOptions{})
	d.mustCreate("/old", "/old/a", "/again", "/again/a")
	d.wantAll(messages.ErrOK, d.put(jute.PutRequest{Path: "/new", Creates: 9}), d.delete("/old/a", -1),
		d.delete("/again/a", -1), d.delete("/again", -1), d.put(jute.PutRequest{Path: "/again", Creates: 9}))
	d.apply()
	for _, c := range []struct {
		path           string
		counted, rises bool
	}{{"/old/b", true, true}, {"/again/b", true, true}, {"/new/a", true, false}, {"/new/b", false, true}} {
		parent := messages.ParentPath(c.path)
		before := d.stat(parent).Cversion
		d.wantAll(messages.ErrOK, d.put(jute.PutRequest{Path: c.path, Counted: c.counted}))
		d.apply()
		if after := d.stat(parent).Cversion; (after > before) != c.rises {
			t.Errorf("%+v: the parent's cversion changes from %d to %d", c, before, after)
		}
	}
}

func TestLaterProposalsStayVisibleWhenEarlierOnesAreApplied(t *testing.T) {
	d := newKit(t, stage.PrepOptions{})
	const other = kitSession + 1
	open := messages.Request{Session: other, Conn: 2, Op: messages.OpCreateSession, Body: jute.AppendBuffer(jute.AppendInt(nil, 4000), nil)}
	closing := messages.Request{Session: other, Conn: 2, Op: messages.OpCloseSession}
	d.wantAll(messages.ErrOK, d.codeOf(open), d.create("/a", 0), d.codeOf(closing), d.set("/a", "x", 0))
	d.waiting = d.waiting[:2]
	d.applyWaiting()
	d.wantAll(messages.ErrBadVersion, d.set("/a", "y", 0))
	d.wantAll(messages.ErrSessionExpired, d.codeOf(messages.Request{
		Session: other, Conn: 2, Op: messages.OpCreate, Body: actortest.CreateRequest("/e", actortest.OpenACL(), stage.FlagEphemeral),
	}))
}

func TestMalformedMultiIsRejectedAsAWhole(t *testing.T) {
	d := newKit(t, stage.PrepOptions{})
	valid := creation(messages.OpCreate, "/a", 0)
	body := jute.AppendMulti(nil, []jute.MultiOp{valid, valid})
	d.wantAll(messages.ErrMarshalling, d.code(messages.OpMulti, body[:len(body)-1]))
	d.wantInMulti(messages.ErrMarshalling, creation(messages.OpCreate, "/b", stage.FlagTTL), valid)
	d.wantInMulti(messages.ErrMarshalling, removal("/b"), valid)
}

func TestRangeOfATTL(t *testing.T) {
	d := newKit(t, stage.PrepOptions{ExtendedTypes: true})
	create := func(ttl int64) messages.ErrCode {
		q := jute.CreateRequest{Path: "/a", ACL: actortest.OpenACL(), Flags: stage.FlagPersistentSequentTTL, TTL: ttl}
		return d.code(messages.OpCreateTTL, q.Append(nil, messages.OpCreateTTL))
	}
	d.wantAll(messages.ErrOK, create(1), create(messages.MaxTTL))
	d.wantAll(messages.ErrBadArguments, create(0), create(messages.MaxTTL+1))
}

func TestPendingPutCountsAsOneChild(t *testing.T) {
	d := newKit(t, stage.PrepOptions{})
	d.mustCreate("/a")
	for _, mode := range []jute.PutMode{jute.PutNew, jute.PutReplace} {
		d.wantAll(messages.ErrOK, d.put(jute.PutRequest{Path: "/a/b", Mode: mode}))
		d.wantAll(messages.ErrNotEmpty, d.delete("/a", -1))
	}
	d.wantAll(messages.ErrOK, d.delete("/a/b", -1), d.delete("/a", -1))
}

func TestRemovalSeesPendingChangesOfEachChild(t *testing.T) {
	for _, children := range [][]string{{"/a/b", "/a/c", "/a/d"}, {"/a/d", "/a/c", "/a/b"}, {"/a/b", "/a/d", "/a/c"}} {
		d := keeperKit(t)
		d.mustCreate("/a", "/a/b", "/a/c", "/a/d")
		d.apply()
		d.wantAll(messages.ErrOK, d.delete(children[0], -1), d.delete(children[1], -1), d.create(children[1], 0), d.set(children[2], "", -1))
		d.want(messages.ErrOK, jute.MultiOp{Op: messages.OpRemoveRecursive, Record: jute.RemoveRecursiveRequest{Path: "/a", Limit: 3}})
		d.apply()
		d.wantAll(messages.ErrNoNode, d.delete("/a", -1))
	}
}

func TestGuardComparesALongCountOfCreates(t *testing.T) {
	d := keeperKit(t).as(superuser)
	d.mustCreate("/a")
	g, set := jute.Guard{Czxid: d.prep.last, Creates: 5}, jute.SetDataRequest{Path: "/a", Version: jute.GuardedVersion}
	d.wantAll(messages.ErrOK, d.putCount("/a", 1<<31+5), d.code(messages.OpSetData, g.Append(set.Append(nil))))
}
