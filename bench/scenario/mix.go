//go:build unix

package scenario

import (
	"fmt"

	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/wire"
)

// Loads of several kinds of request.

// MultiMax is the largest number of sets in one transaction.
const MultiMax = 1000

// Multi sets several random keys in each transaction; sets is 1 to MultiMax.
func Multi(sets int) (load.Scenario, error) {
	if sets < 1 || sets > MultiMax {
		return load.Scenario{}, fmt.Errorf("invalid number of sets per transaction %d: must be 1 to %d", sets, MultiMax)
	}
	title := fmt.Sprintf("transactions that set %d random keys", sets)
	return load.Scenario{Name: "multi", Title: title, Definition: title, Prepare: Prepare, Load: func(p load.Part) load.Load {
		keys := make([]uint32, sets)
		return load.NewWindow(p.Window, func(s *load.Session) {
			for i := range keys {
				keys[i] = p.Key()
			}
			s.Multi(keys...)
		})
	}}, nil
}

// List lists the children of random directories, of up to a thousand keys each.
func List() load.Scenario {
	return load.Scenario{Name: "list", Title: "children of random nodes", Prepare: Prepare, Load: func(p load.Part) load.Load {
		dirs := p.Keyspace.Dirs()
		return load.NewWindow(p.Window, func(s *load.Session) { s.Children(p.Random.Below(dirs)) })
	}}
}

// Shares of the requests of ProdMix, in thousandths; the rest are sets.
const (
	prodGets     = 650
	prodWatches  = 50
	prodExists   = 100
	prodLists    = 50
	prodCreates  = 30 // and as many deletes
	prodMultis   = 20
	prodSetsEach = 4 // in a transaction
)

// ProdMix is what many programs do with one coordination service: mostly reads,
// some of which leave a watch, lists, sets that fire the watches, sessions'
// ephemeral nodes, and a few transactions.
func ProdMix() load.Scenario {
	return load.Scenario{
		Name:    "prod-mix",
		Title:   "65 % get, 5 % with a watch, 10 % exists, 5 % list, 7 % set, 3 % create and 3 % delete of ephemerals, 2 % multi",
		Prepare: Prepare,
		Load: func(p load.Part) load.Load {
			m := &prodMix{part: p, dirs: p.Keyspace.Dirs(), keys: make([]uint32, prodSetsEach)}
			m.Window = load.NewWindow(p.Window, m.send)
			return m
		},
	}
}

type prodMix struct {
	*load.Window
	part load.Part
	dirs int
	keys []uint32
	made []made
}

// send draws the next request.
func (m *prodMix) send(s *load.Session) {
	draw := int(m.part.Random.Below(1000))
	below := func(share int) bool {
		draw -= share
		return draw < 0
	}
	switch {
	case below(prodGets):
		s.Get(m.part.Key())
	case below(prodWatches):
		s.Watch(m.part.Key())
	case below(prodExists):
		s.Exists(m.part.Key())
	case below(prodLists):
		s.Children(m.part.Random.Below(m.dirs))
	case below(2 * prodCreates):
		m.comeOrGo(s)
	case below(prodMultis):
		for i := range m.keys {
			m.keys[i] = m.part.Key()
		}
		s.Multi(m.keys...)
	default:
		s.Set(m.part.Key())
	}
}

// comeOrGo deletes an ephemeral node that exists, or creates one.
func (m *prodMix) comeOrGo(s *load.Session) {
	if n := len(m.made); n > 0 {
		last := m.made[n-1]
		m.made = m.made[:n-1]
		s.DeleteNumbered(last.key, last.number)
		return
	}
	s.CreateAs(m.part.Key(), wire.EphemeralSequential)
}

// Answered remembers what was created.
func (m *prodMix) Answered(s *load.Session, op wire.Op, key uint32, code int32) {
	if op == wire.OpCreateSequential && code == wire.CodeOK {
		m.made = append(m.made, made{key: key, number: s.Number()})
	}
	m.Window.Answered(s, op, key, code)
}
