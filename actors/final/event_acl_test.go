package final

import (
	"fmt"
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
)

var (
	amy    = messages.Identity{Scheme: messages.SchemeDigest, ID: "amy:hash"}
	bob    = messages.Identity{Scheme: messages.SchemeDigest, ID: "bob:hash"}
	amyACL = []messages.ACL{{Perms: messages.PermAll, ID: amy}}
)

// newWatchKit returns a processor with the node /a, which only amy may read.
func newWatchKit(t *testing.T) *kit {
	t.Helper()
	k := &kit{T: t, f: New(tree.New(), actortest.Auth(t), &engine.Metrics{}, func(messages.ConnID) bool { return true })}
	k.apply(&messages.CreateTxn{Path: "/a", ACL: amyACL})
	return k
}

func (k *kit) logIn(ids ...messages.Identity) {
	k.f.ConnIdentities(&messages.ConnIdentities{Conn: 1, Identities: ids})
}

// restore sends a setWatches with the paths in one list, for a client that has seen the first transaction.
func (k *kit) restore(list int, paths ...string) {
	k.Helper()
	lists := slices.Repeat([][]string{{}}, watchLists)
	lists[list] = paths
	q := jute.SetWatches{
		RelativeZxid: 1, Data: lists[0], Exist: lists[1], Child: lists[2], Persistent: lists[3], PersistentRecursive: lists[4],
	}
	r := messages.Request{Conn: 1, Xid: messages.XidSetWatches, Op: messages.OpSetWatches2, Body: q.Append(nil, messages.OpSetWatches2)}
	if _, err := k.f.Deliver([]messages.Delivery{{Request: r}}, 0); err != nil {
		k.Fatal(err)
	}
	clear(r.Body) // the processor must not retain it
}

// events returns the types and paths of the events that have been queued since the last call.
func (k *kit) events() (events []string) {
	for _, m := range k.f.Flush() {
		o, ok := m.Msg.(*messages.Output)
		if !ok {
			continue
		}
		for frames := jute.NewDecoder(o.Frames); len(frames.Rest()) > 0; {
			frame, _ := frames.View()
			if d := jute.NewDecoder(frame); jute.DecodeReplyHeader(&d).Xid == messages.XidWatchEvent {
				e := jute.DecodeWatcherEvent(&d)
				events = append(events, fmt.Sprint(e.Type, " ", e.Path))
			}
		}
	}
	return events
}

// TestEventsNeedReadPermission tries each kind of watch and change, in each order of the login, the restored watch and the change.
func TestEventsNeedReadPermission(t *testing.T) {
	set := &messages.SetDataTxn{Path: "/a", Version: 1}
	child := &messages.CreateTxn{Path: "/a/b", ACL: amyACL}
	for _, w := range []struct {
		list   int
		path   string
		change messages.TxnBody
		event  messages.EventType
	}{
		{dataWatches, "/a", set, messages.EventNodeDataChanged},
		{existWatches, "/a/b", child, messages.EventNodeCreated},
		{childWatches, "/a", child, messages.EventNodeChildrenChanged},
		{persistentWatches, "/a", set, messages.EventNodeDataChanged},
		{recursiveWatches, "/a/b", child, messages.EventNodeCreated},
	} {
		orders := []string{"lrc", "rlc", "lcr", "clr", "crl"}
		if w.list >= persistentWatches { // these report no missed change
			orders = orders[:2]
		}
		for _, order := range orders {
			for user, want := range map[messages.Identity][]string{amy: {fmt.Sprint(w.event, " ", w.path)}, bob: nil} {
				k := newWatchKit(t)
				steps := map[rune]func(){'l': func() { k.logIn(user) }, 'r': func() { k.restore(w.list, w.path) }, 'c': func() { k.apply(w.change) }}
				for _, step := range order {
					steps[step]()
				}
				k.logIn(user, messages.Identity{Scheme: messages.SchemeDigest, ID: "other:hash"})
				if got := k.events(); !slices.Equal(got, want) {
					t.Errorf("list %d, order %s, %s: events %q, want %q", w.list, order, user.ID, got, want)
				}
			}
		}
	}
}

func TestRestoredWatchOnMissingNodeFires(t *testing.T) {
	for _, list := range []int{dataWatches, childWatches} {
		k := newWatchKit(t)
		k.restore(list, "/a/gone")
		want := []string{fmt.Sprint(messages.EventNodeDeleted, " /a/gone")}
		if got := k.events(); !slices.Equal(got, want) {
			t.Errorf("list %d: events %q, want %q", list, got, want)
		}
	}
}

func TestWithheldEventsAreBounded(t *testing.T) {
	k := newWatchKit(t)
	k.restore(existWatches, slices.Repeat([]string{"/a"}, maxWithheldBytes/8)...)
	if h := k.f.conns.byID[1].withheld; len(h.events) == 0 || len(h.events) > maxWithheldBytes/16 {
		t.Errorf("%d events are withheld", len(h.events))
	}
}
