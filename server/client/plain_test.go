package client_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/client"
)

// oldServer serves reads of the given nodes until its connection closes. Each node's value is its path, and a node named "hidden" is
// not readable. The server does not support the operations for large trees.
func oldServer(c *fakeConn, paths []string) {
	for {
		frame, err := c.tryFrame()
		if err != nil {
			return
		}
		d := jute.NewDecoder(frame)
		h := jute.DecodeRequestHeader(&d)
		body := d.Rest()
		path := d.String()
		children := []string{}
		for _, p := range paths {
			if p != "/" && messages.ParentPath(p) == path {
				children = append(children, messages.BaseName(p))
			}
		}
		stat := messages.Stat{DataLength: int32(len(path)), NumChildren: int32(len(children))}
		code, reply := messages.ErrOK, []byte(nil)
		switch {
		case h.Op == messages.OpWalk || h.Op == messages.OpChildrenPage:
			code = messages.ErrUnimplemented
		case !slices.Contains(paths, path):
			code = messages.ErrNoNode
		case messages.BaseName(path) == "hidden":
			code = messages.ErrNoAuth
		case h.Op == messages.OpGetData:
			reply = jute.AppendStat(jute.AppendString(nil, path), &stat)
		case h.Op == messages.OpExists:
			reply = jute.AppendStat(nil, &stat)
		case h.Op == messages.OpGetChildren2:
			reply = jute.AppendStat(jute.AppendStrings(nil, children), &stat)
		default:
			c.t.Errorf("request %v %q", h.Op, body)
		}
		c.reply(h.Xid, 1, code, reply)
		if code == messages.ErrUnimplemented {
			c.Close()
			return
		}
	}
}

var oldPaths = []string{"/", "/a", "/a/1", "/a/1/x", "/a/2", "/a/hidden", "/ab"}

// openOld connects to an oldServer. The server is expected to close exactly one connection, because the client remembers that it is
// plain.
func openOld(t *testing.T) *client.Client {
	t.Helper()
	s := newFakeServer(t)
	c, conn := open(t, s, client.Options{})
	go func() {
		oldServer(conn, oldPaths)
		again := s.accept()
		again.welcome(7, patience)
		oldServer(again, oldPaths)
	}()
	return c
}

func TestWalkWithoutTheOperation(t *testing.T) {
	c, ctx := openOld(t), testContext(t)
	for range 2 {
		var got []string
		o := client.WalkOptions{Data: true, Denied: func(path string) { got = append(got, "!"+path) }}
		err := c.Walk(ctx, "/a", o, func(n *client.Walked) error {
			if string(n.Data) != n.Path {
				t.Errorf("%s has %q", n.Path, n.Data)
			}
			got = append(got, n.Path)
			return nil
		})
		if want := "/a /a/1 /a/1/x /a/2 !/a/hidden"; err != nil || strings.Join(got, " ") != want {
			t.Fatalf("%v, %v, want %s", got, err, want)
		}
	}
	r, err := c.Usage(ctx, "/a", client.UsageOptions{})
	if err != nil || r.Total != (client.Usage{Path: "/a", Nodes: 4, Bytes: 2 + 4 + 6 + 4, Children: 3}) || len(r.Largest) != 3 {
		t.Fatalf("%+v, %v", r, err)
	}
	if err = c.Walk(ctx, "/none", client.WalkOptions{}, nil); !errors.Is(err, messages.ErrNoNode) {
		t.Fatalf("a missing node: %v", err)
	}
}

func TestPageWithoutTheOperation(t *testing.T) {
	c, ctx := openOld(t), testContext(t)
	p, err := c.ChildrenPage(ctx, "/a", client.PageOptions{After: "1", Limit: 5})
	if err != nil || len(p.Children) != 2 || p.Children[0].Name != "2" || !p.Children[1].Denied || p.First != 1 || p.Matching != 3 || p.More {
		t.Fatalf("%+v, %v", p, err)
	}
	if p, err = c.ChildrenPage(ctx, "/a", client.PageOptions{Before: "hidden", Limit: 1}); err != nil || p.Children[0].Name != "2" || !p.More {
		t.Fatalf("%+v, %v", p, err)
	}
}

// walkReply builds the reply of a server that supports walks.
func walkReply(end jute.WalkReply, paths ...string) []byte {
	reply := jute.AppendInt(nil, int32(len(paths)))
	for _, p := range paths {
		reply = jute.AppendStat(jute.AppendBool(jute.AppendString(reply, p), false), &messages.Stat{})
		reply = jute.AppendBuffer(jute.AppendACL(jute.AppendInt(jute.AppendLong(reply, 0), 0), nil), nil)
	}
	return jute.AppendWalkEnd(reply, &end)
}

// TestWalkResumesOnAnotherServer moves a session during a walk, first to a server that supports walks and then to one that does not.
func TestWalkResumesOnAnotherServer(t *testing.T) {
	s := newFakeServer(t)
	c, conn := open(t, s, client.Options{})
	var got []string
	done := inBackground(func() error {
		return c.Walk(testContext(t), "/a", client.WalkOptions{}, func(n *client.Walked) error {
			got = append(got, n.Path)
			return nil
		})
	})
	h, _ := conn.expect(messages.OpWalk)
	conn.reply(h.Xid, 1, messages.ErrOK, walkReply(jute.WalkReply{Cursor: 5}, "/a", "/a/2"))
	conn.expect(messages.OpWalk)
	conn.Close()
	conn = s.accept()
	conn.welcome(7, patience)
	h, body := conn.expect(messages.OpWalk)
	if d := jute.NewDecoder(body); jute.DecodeWalkRequest(&d).Cursor != 0 {
		t.Fatal("the walk doesn't begin anew")
	}
	conn.reply(h.Xid, 1, messages.ErrOK, walkReply(jute.WalkReply{Cursor: 9}, "/a", "/a/1", "/a/2"))
	conn.expect(messages.OpWalk)
	conn.Close()
	conn = s.accept()
	conn.welcome(7, patience)
	go func() {
		oldServer(conn, oldPaths)
		again := s.accept()
		again.welcome(7, patience)
		oldServer(again, oldPaths)
	}()
	waitFor(t, done, nil)
	if want := "/a /a/2 /a/1 /a/1/x"; strings.Join(got, " ") != want {
		t.Fatalf("%v, want %s", got, want)
	}
}

// TestWalkWaitsForAServer makes all servers unavailable for several rounds during a walk, as in a leader election. The walk must resume
// and report no node twice.
func TestWalkWaitsForAServer(t *testing.T) {
	s := newFakeServer(t)
	c, conn := open(t, s, client.Options{})
	var got []string
	done := inBackground(func() error {
		return c.Walk(testContext(t), "/a", client.WalkOptions{}, func(n *client.Walked) error {
			got = append(got, n.Path)
			return nil
		})
	})
	h, _ := conn.expect(messages.OpWalk)
	conn.reply(h.Xid, 1, messages.ErrOK, walkReply(jute.WalkReply{Cursor: 5, Seen: 2}, "/a", "/a/1"))
	conn.expect(messages.OpWalk)
	conn.Close()
	for range 4 { // the server accepts no session
		s.accept().Close()
	}
	conn = s.accept()
	conn.welcome(7, patience)
	h, _ = conn.expect(messages.OpWalk)
	conn.reply(h.Xid, 1, messages.ErrOK, walkReply(jute.WalkReply{Seen: 3}, "/a", "/a/1", "/a/2"))
	waitFor(t, done, nil)
	if strings.Join(got, " ") != "/a /a/1 /a/2" {
		t.Fatalf("told of %v", got)
	}
}
