package tests_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/stagetest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// keyLog checks that paths and keys correspond one to one. Each request of a test has its own path.
type keyLog struct {
	t           *testing.T
	keys, paths map[string]string
	shown       map[string]int
}

func newKeyLog(t *testing.T) *keyLog {
	return &keyLog{t, map[string]string{}, map[string]string{}, map[string]int{}}
}

func (l *keyLog) see(item *custom.Item) {
	path, key := item.Path(), item.RequestKey()
	if path == "" {
		return
	}
	if earlier, ok := l.keys[path]; ok && earlier != key {
		l.t.Errorf("%s has the keys %s and %s", path, earlier, key)
	}
	if other, ok := l.paths[key]; ok && other != path {
		l.t.Errorf("%s and %s have the key %s", other, path, key)
	}
	l.keys[path], l.paths[key] = key, path
	l.shown[path]++
}

func askMulti(c *stagetest.Client, path string) {
	c.Ask(messages.OpMulti, jute.AppendMulti(nil, []jute.MultiOp{stagetest.CreateOp(path, ""), stagetest.CreateOp(path+"/child", "")}))
}

func TestRequestKeySurvivesLeaderChanges(t *testing.T) {
	log := newKeyLog(t)
	e := stagetest.NewEnsemble(t, stagetest.Options{}, eachItem("first", custom.BeforePrep, log.see),
		eachItem("second", custom.BeforePrep, func(*custom.Item) {}),
		eachItem("third", custom.BeforeProposal, log.see), eachItem("fourth", custom.BeforeReply, log.see))
	for round := range 4 {
		old, clients := e.Leader(), map[string]*stagetest.Client{}
		for k, s := range e.Followers() { // one of them forwards the write again, and the other becomes the leader
			clients[fmt.Sprintf("/n%d-%d", round, k)] = s.Connect()
		}
		resume := old.PauseStage("second")
		for path, c := range clients {
			askMulti(c, path)
		}
		e.Settle()
		e.TransferLeadership(e.Followers()[round%2])
		resume()
		for path, c := range clients {
			e.Await("the reply for "+path, func() bool { return len(c.Take()) > 0 })
			if log.shown[path] < 4 {
				t.Errorf("%s was shown %d times, so it was not repeated", path, log.shown[path])
			}
		}
		e.Restart(old) // its request ids must not start again at the same number
		e.Await("two followers", func() bool { return len(e.Followers()) == 2 })
	}
}

func TestRequestKeySurvivesPanicsAndRevalidation(t *testing.T) {
	for _, place := range []custom.Place{custom.BeforeRequest, custom.BeforePrep, custom.BeforeProposal, custom.AfterCommit} {
		log := newKeyLog(t)
		s := stagetest.New(t, stagetest.Options{}, eachItem("keys", place, func(item *custom.Item) {
			log.see(item)
			if item.Path() == "/poison" {
				panic("poison")
			}
		}))
		c := s.Connect()
		for _, path := range []string{"/a", "/poison", "/b"} {
			askMulti(c, path)
		}
		s.Pass(time.Second)
		if len(log.keys) != 3 || log.shown["/a"]+log.shown["/poison"] < 3 {
			t.Errorf("%v: the stage received %v", place, log.shown)
		}
	}
}

// A client chooses its xids, and a session outlives its connection and the pipeline.
func TestRequestKeyIgnoresXids(t *testing.T) {
	for _, place := range []custom.Place{custom.BeforeRequest, custom.BeforePrep} {
		keys := map[string]bool{}
		s := stagetest.New(t, stagetest.Options{}, eachItem("keys", place, func(item *custom.Item) {
			if item.Path() != "/n" {
				return
			}
			// The same item, as if one session had sent each request with the same xid.
			r := item.Request()
			session, xid := r.Session, r.Xid
			r.Session, r.Xid = 1, 1
			keys[item.RequestKey()] = true
			r.Session, r.Xid = session, xid
		}))
		for range 2 {
			c := s.Connect()
			c.Set("/n", "")
			c.Set("/n", "")
			if err := s.Rebuild(); err != nil {
				t.Fatal(err)
			}
		}
		if len(keys) != 4 {
			t.Errorf("%v: four requests have the keys %v", place, keys)
		}
	}
}

func TestPartsOfALinearizableReadHaveTheirOwnKeys(t *testing.T) {
	keys := map[string]bool{}
	s := stagetest.New(t, stagetest.Options{}, ruleAt(custom.BeforeReply, "/", func(_ *custom.Env, item *custom.Item) {
		if item.Part() || item.Op() == messages.OpMultiRead {
			item.Request().Ticket = 1 // as in a linearizable read; each reply has its own copy of the request
			keys[item.RequestKey()] = true
		}
	}))
	mustDo(t, s.Connect(), messages.OpMultiRead, jute.AppendMulti(nil, []jute.MultiOp{getOf("/a"), getOf("/b")}))
	if len(keys) != 3 {
		t.Errorf("a request and its two parts have the keys %v", keys)
	}
}
