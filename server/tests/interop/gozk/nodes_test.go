package gozk

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/go-zookeeper/zk"
)

func TestLifeOfANode(t *testing.T) {
	t.Parallel()
	c := connect(t, sessionTimeout)
	path := c.withRoot() + "/n"
	c.create(path, "one")
	data, stat := c.get(path)
	equal(t, "data", data, "one")
	equal(t, "length", stat.DataLength, 3)
	equal(t, "mzxid", stat.Mzxid, stat.Czxid)
	equal(t, "version", c.set(path, "two").Version, 1)
	_, err := c.Set(path, nil, 0)
	fails(t, "set with an old version", err, zk.ErrBadVersion)
	fails(t, "delete with an old version", c.Delete(path, 0), zk.ErrBadVersion)
	fails(t, "delete", c.Delete(path, 1), nil)
	exists, _, err := c.Exists(path)
	fails(t, "exists", err, nil)
	equal(t, "exists", exists, false)
}

func TestErrors(t *testing.T) {
	t.Parallel()
	c := connect(t, sessionTimeout)
	root := c.withRoot()
	_, err := c.Create(root, nil, 0, open)
	fails(t, "create of what is there", err, zk.ErrNodeExists)
	_, err = c.Create(root+"/no/parent", nil, 0, open)
	fails(t, "create without parent", err, zk.ErrNoNode)
	_, err = c.Create(root+"/e", nil, zk.FlagEphemeral, open)
	fails(t, "ephemeral", err, nil)
	_, err = c.Create(root+"/e/kid", nil, 0, open)
	fails(t, "below an ephemeral", err, zk.ErrNoChildrenForEphemerals)
	fails(t, "delete with children", c.Delete(root, -1), zk.ErrNotEmpty)
	_, err = c.Create(root+"/a", nil, 0, []zk.ACL{{Perms: zk.PermAll, Scheme: "world", ID: "nobody"}})
	fails(t, "nonsense in an ACL", err, zk.ErrInvalidACL)
	_, _, err = c.Children(root + "/none")
	fails(t, "children of a missing node", err, zk.ErrNoNode)
	_, err = c.IncrementalReconfig([]string{"server.9=127.0.0.1:2888:3888;2181"}, nil, -1)
	// A server where reconfiguration is off (the default) says so; one that is on, but alone, can't do it. The library
	// has no name for the second code.
	if err != zk.ErrReconfigDisabled && (err == nil || !strings.HasSuffix(err.Error(), "-6")) {
		t.Fatalf("reconfig: %v", err)
	}
}

func TestModesAndSequences(t *testing.T) {
	t.Parallel()
	c := connect(t, sessionTimeout)
	root := c.withRoot()
	for i, flags := range []int32{zk.FlagSequence, zk.FlagSequence | zk.FlagEphemeral, zk.FlagSequence} {
		path, err := c.Create(root+"/s-", nil, flags, open)
		fails(t, "create", err, nil)
		equal(t, "path", path, fmt.Sprintf("%s/s-%010d", root, i))
	}
	_, stat := c.get(root + "/s-0000000001")
	equal(t, "owner", stat.EphemeralOwner, c.SessionID())
	path, err := c.CreateContainer(root+"/c", nil, zk.FlagContainer, open)
	fails(t, "container", err, nil)
	equal(t, "path", path, root+"/c")
}

func TestTTL(t *testing.T) {
	t.Parallel()
	need(t, "ttl")
	need(t, "sweep")
	c := connect(t, sessionTimeout)
	root := c.withRoot()
	_, err := c.CreateTTL(root+"/t", nil, zk.FlagTTL, open, sessionTimeout)
	fails(t, "create", err, nil)
	_, _, gone, err := c.ExistsW(root + "/t")
	fails(t, "exists", err, nil)
	expect(t, gone, zk.EventNodeDeleted, root+"/t")
}

func TestLargeData(t *testing.T) {
	t.Parallel()
	c := connect(t, sessionTimeout)
	root := c.withRoot()
	large := bytes.Repeat([]byte("0123456789"), 100_000)
	c.create(root+"/large", string(large))
	data, stat := c.get(root + "/large")
	equal(t, "length", stat.DataLength, int32(len(large)))
	equal(t, "data", data == string(large), true)
}

func TestManyGoroutinesOnOneConnection(t *testing.T) {
	t.Parallel()
	c := connect(t, sessionTimeout)
	root := c.withRoot()
	done := make(chan error)
	for worker := range 20 {
		go func() {
			for i := range 25 {
				path := fmt.Sprintf("%s/w%d-%d", root, worker, i)
				if _, err := c.Create(path, []byte(path), 0, open); err != nil {
					done <- err
					return
				}
				data, _, err := c.Get(path)
				if err == nil && string(data) != path {
					err = fmt.Errorf("%s holds %q", path, data)
				}
				if err != nil {
					done <- err
					return
				}
			}
			done <- nil
		}()
	}
	for range 20 {
		if err := <-done; err != nil {
			t.Fatal(err)
		}
	}
	children, stat, err := c.Children(root)
	fails(t, "children", err, nil)
	equal(t, "children", len(children), 500)
	equal(t, "cversion", stat.Cversion, 500)
}

func TestMulti(t *testing.T) {
	t.Parallel()
	c := connect(t, sessionTimeout)
	root := c.withRoot()
	responses, err := c.Multi(
		&zk.CreateRequest{Path: root + "/a", Data: []byte("v"), Acl: open},
		&zk.CreateRequest{Path: root + "/s-", Acl: open, Flags: zk.FlagSequence},
		&zk.SetDataRequest{Path: root + "/a", Data: []byte("w"), Version: 0},
		&zk.CheckVersionRequest{Path: root + "/a", Version: 1},
		&zk.DeleteRequest{Path: root + "/a", Version: 1},
	)
	fails(t, "multi", err, nil)
	equal(t, "created path", responses[1].String, root+"/s-0000000001")
	equal(t, "version", responses[2].Stat.Version, 1)

	_, err = c.Multi(
		&zk.CreateRequest{Path: root + "/b", Acl: open},
		&zk.CheckVersionRequest{Path: root, Version: 9},
		&zk.CreateRequest{Path: root + "/c", Acl: open},
	)
	fails(t, "a failing multi", err, zk.ErrBadVersion)
	children, _, _ := c.Children(root)
	equal(t, "children", slices.Equal(children, []string{"s-0000000001"}), true)
}

func TestACL(t *testing.T) {
	t.Parallel()
	owner, stranger := connect(t, sessionTimeout), connect(t, sessionTimeout)
	root := owner.withRoot()
	fails(t, "auth", owner.AddAuth("digest", []byte("amy:pw")), nil)
	_, err := owner.Create(root+"/a", []byte("v"), 0, zk.AuthACL(zk.PermAll))
	fails(t, "create", err, nil)
	acl, _, err := owner.GetACL(root + "/a")
	fails(t, "getACL", err, nil)
	equal(t, "stored ACL", acl[0], zk.DigestACL(zk.PermAll, "amy", "pw")[0])
	_, _, err = stranger.fresh().Get(root + "/a")
	fails(t, "get of a stranger", err, zk.ErrNoAuth)
	fails(t, "auth", stranger.AddAuth("digest", []byte("amy:pw")), nil)
	equal(t, "version", stranger.set(root+"/a", "w").Version, 1)
	stat, err := owner.SetACL(root+"/a", zk.WorldACL(zk.PermRead), 0)
	fails(t, "setACL", err, nil)
	equal(t, "aversion", stat.Aversion, 1)
	_, err = owner.Set(root+"/a", nil, -1)
	fails(t, "set without permission", err, zk.ErrNoAuth)
}

func TestSync(t *testing.T) {
	t.Parallel()
	writer, reader := connect(t, sessionTimeout), connect(t, sessionTimeout)
	root := writer.withRoot()
	for i := range 50 {
		want := fmt.Sprint(i)
		writer.set(root, want)
		_, err := reader.Sync(root)
		fails(t, "sync", err, nil)
		data, _ := reader.get(root)
		equal(t, "data after sync", data, want)
	}
}
