//go:build full

package client_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
)

// watchModel predicts what iterators and callback watches on /a receive, as if each of them were the only watch on that path.
type watchModel struct {
	*watchFixture
	events    *client.EventQueue
	readers   []*changeReader
	options   []client.WatchOptions
	callbacks map[string]bool // "data", "children", "persistent", "recursive"
	hasChild  bool
}

// The first iterator starts before the callback watches, because ZooKeeper before 3.9 lets those replace each other.
func TestIteratorsAndCallbackWatchesDoNotDisturbEachOther(t *testing.T) {
	var events client.EventQueue
	m := &watchModel{watchFixture: newWatchFixture(t, client.Options{OnEvent: events.Push}), events: &events, callbacks: map[string]bool{}}
	m.create("/a")
	random := rand.New(rand.NewPCG(1, 2))
	for range 60 {
		m.addIterator(random)
		for range 12 {
			switch n := random.IntN(10); {
			case n == 0:
				m.addIterator(random)
			case n == 1 && len(m.readers) > 0:
				m.stopIterator(random.IntN(len(m.readers)))
			case n < 5 && len(m.readers) > 0:
				m.addCallback([]string{"data", "children", "persistent", "recursive"}[random.IntN(4)])
			case n == 5:
				m.removeCallbacks()
			default:
				m.write(random.IntN(2) == 0)
			}
		}
		for len(m.readers) > 0 {
			m.stopIterator(0)
		}
		m.write(true)
		m.write(false)
		m.removeCallbacks()
		m.awaitServerWatch("/a", false)
	}
}

func TestEarlierCallbackWatchSurvivesAnIterator(t *testing.T) {
	var events client.EventQueue
	m := &watchModel{watchFixture: newWatchFixture(t, client.Options{OnEvent: events.Push}), events: &events, callbacks: map[string]bool{}}
	m.create("/a")
	random := rand.New(rand.NewPCG(3, 4))
	for i := range 48 {
		m.addCallback([]string{"data", "children", "persistent", "recursive"}[i%4])
		m.addIterator(random)
		if i < 4 { // further reconnects would back off
			m.session.DropConnection()
			m.readers[0].expect("Disconnected /a", "Resync /a")
		}
		if random.IntN(2) == 0 {
			m.write(random.IntN(2) == 0)
		}
		m.stopIterator(0)
		m.write(true)
		m.write(false)
		m.removeCallbacks()
		m.awaitServerWatch("/a", false)
	}
}

func (m *watchModel) addIterator(random *rand.Rand) {
	o := client.WatchOptions{Children: random.IntN(2) == 0, Recursive: random.IntN(2) == 0}
	m.readers, m.options = append(m.readers, m.start(m.session.Watch(m.ctx, "/a", o))), append(m.options, o)
}

func (m *watchModel) stopIterator(i int) {
	m.readers[i].stop()
	m.readers, m.options = slices.Delete(m.readers, i, i+1), slices.Delete(m.options, i, i+1)
}

func (m *watchModel) addCallback(kind string) {
	var err error
	switch kind {
	case "data":
		_, _, err = m.session.GetW(m.ctx, "/a")
		err = errors.Join(err, m.session.CheckWatches(m.ctx, "/a", messages.WatcherData))
	case "children":
		_, _, err = m.session.ChildrenW(m.ctx, "/a")
	case "persistent":
		err = m.session.AddWatch(m.ctx, "/a", messages.WatchPersistent)
	case "recursive":
		err = m.session.AddWatch(m.ctx, "/a", messages.WatchPersistentRecursive)
	}
	m.check(err)
	m.callbacks[kind] = true
}

func (m *watchModel) removeCallbacks() {
	err := m.session.RemoveWatches(m.ctx, "/a", messages.WatcherAny, false)
	if got := m.takeEvents(); len(got) != len(m.callbacks) || errors.Is(err, client.ErrNoWatcher) != (len(got) == 0) {
		m.t.Fatalf("removing %v gave the events %v and the error %v", m.callbacks, got, err)
	}
	clear(m.callbacks)
}

// write sets the data of /a, or creates or deletes its child, and checks what all watches receive.
func (m *watchModel) write(data bool) {
	var want []string
	if data {
		m.set("/a")
		for _, r := range m.readers {
			r.expect("DataChanged /a")
		}
		if m.callbacks["data"] || m.callbacks["persistent"] || m.callbacks["recursive"] {
			want = append(want, "NodeDataChanged /a")
		}
		delete(m.callbacks, "data")
	} else {
		want = m.toggleChild()
	}
	m.check(m.session.Sync(m.ctx, "/"))
	if got := m.takeEvents(); !slices.Equal(got, want) {
		m.t.Fatalf("OnEvent received %v, want %v; the iterators are %+v", got, want, m.options)
	}
}

func (m *watchModel) toggleChild() (wantEvents []string) {
	change, write := "Created /a/b", m.create
	if m.hasChild {
		change, write = "Deleted /a/b", m.delete
	}
	m.hasChild = !m.hasChild
	write("/a/b")
	for i, r := range m.readers {
		if m.options[i].Recursive {
			r.expect(change)
		}
		if m.options[i].Children {
			r.expect("ChildrenChanged /a")
		}
	}
	if m.callbacks["recursive"] {
		wantEvents = append(wantEvents, "Node"+change)
	}
	if m.callbacks["children"] || m.callbacks["persistent"] {
		wantEvents = append(wantEvents, "NodeChildrenChanged /a")
	}
	delete(m.callbacks, "children")
	return wantEvents
}

func (m *watchModel) takeEvents() (events []string) {
	for _, e := range m.events.Take() {
		if e.Type != client.EventSession {
			events = append(events, fmt.Sprint(client.EventName(e.Type), " ", e.Path))
		}
	}
	return events
}
