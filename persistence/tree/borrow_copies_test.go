package tree

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
)

func TestABorrowerReceivesOnlyCopies(t *testing.T) {
	for name, edit := range map[string]func(*Tree, Node){
		"Node.Data":      func(_ *Tree, n Node) { clear(n.Data()) },
		"Node.LendData":  func(_ *Tree, n Node) { data, _ := n.LendData(); clear(data) },
		"Node.ACL":       func(_ *Tree, n Node) { clear(n.ACL()) },
		"Node.Name":      func(_ *Tree, n Node) { clear(n.Name()) },
		"Node.EachChild": func(_ *Tree, n Node) { n.EachChild(func(name []byte) { clear(name) }) },
		"ACLs":           func(v *Tree, _ Node) { v.ACLs(func(_ uint32, list []messages.ACL) bool { clear(list); return true }) },
		"Session":        func(v *Tree, _ Node) { s, _ := v.Session(1); clear(s.Password) },
		"Sessions":       func(v *Tree, _ Node) { clear(v.Sessions()) },
		"Digests":        func(v *Tree, _ Node) { clear(v.Digests()) },
		"Walk":           func(v *Tree, _ Node) { v.Walk(func(path []byte, _ Node) bool { clear(path); return true }) },
		"Walker": func(v *Tree, _ Node) {
			w, _ := v.NewWalker("/a")
			defer w.Close()
			w.Visit(func(path []byte, _ Node) bool { clear(path); return true })
		},
		"ChildOrder": func(v *Tree, n Node) {
			o := v.OrderChildren(n)
			defer o.Close()
			o.Build(100)
			o.From(0, func(name []byte, _ Node) bool { clear(name); return true })
		},
	} {
		for _, stalled := range []bool{false, true} {
			original := New()
			for i, body := range []messages.TxnBody{
				&messages.CreateSessionTxn{Timeout: 1000, Password: []byte("0123456789abcdef")},
				&messages.CreateTxn{Path: "/a", Data: []byte(strings.Repeat("a", 10_000)), ACL: messages.WorldACL(messages.PermWrite)},
				&messages.CreateTxn{Path: "/a/b", ACL: messages.WorldACL(messages.PermAll)},
			} {
				if err := original.Apply(&messages.TxnHeader{Zxid: messages.Zxid(i + 1), Session: 1}, body, &Result{}); err != nil {
					t.Fatal(err)
				}
			}
			n, _ := original.LookupString("/a")
			state := func() string {
				session, _ := original.Session(1)
				return fmt.Sprint(string(n.Data()), n.ACL(), n.Name(), n.AppendChildren(nil), session, original.Sessions(), original.Digests())
			}
			want, shared := state(), NewShared(original)
			if stalled { // all readers then share the outcome of the writer's transaction
				shared = NewShared(New())
				shared.partial.Store(&Partial{})
				shared.partial.Load().readers.outcome.Store(original)
			}
			shared.Borrower("stage", func(time.Duration) {}).Read(func(v *Tree) {
				borrowed, _ := v.LookupString("/a")
				edit(v, borrowed)
			})
			if state() != want {
				t.Errorf("%s exposes the tree's memory (stalled writer: %v)", name, stalled)
			}
		}
	}
}
