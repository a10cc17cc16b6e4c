package tests_test

import (
	"errors"
	"testing"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/stagetest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

func TestClientsCannotChangeStateNodes(t *testing.T) {
	paths := []string{"/zookeeper/stages", "/zookeeper/stages/keeper", "/zookeeper/stages/keeper/a", "/zookeeper/stages/keeper/a/b"}
	for name, before := range map[string]struct {
		persistent int // the number of paths that a client creates first
		ephemeral  bool
		want       error
	}{
		"no nodes":              {},
		"a client's ancestors":  {persistent: 3},
		"a client's node":       {persistent: 4, want: messages.ErrNodeExists},
		"an ephemeral root":     {ephemeral: true},
		"an ephemeral ancestor": {persistent: 1, ephemeral: true},
	} {
		t.Run(name, func(t *testing.T) {
			var list instances
			s := stagetest.New(t, stagetest.Options{}, list.spec("keeper", custom.Service))
			c, env := s.Connect(), list.last()
			for _, path := range paths[:before.persistent] {
				expectCode(t, "create "+path, c.Create(path, ""), messages.ErrOK)
			}
			if before.ephemeral {
				expectCode(t, "create an ephemeral node", c.CreateEphemeral(paths[before.persistent], ""), messages.ErrOK)
			}
			if err := stageCreates(s, env, env.StatePath("a/b"), 0); !errors.Is(err, before.want) {
				t.Fatalf("got %v, want %v", err, before.want)
			}
			for _, path := range paths {
				expectCode(t, "set "+path, c.Set(path, "x"), messages.ErrNoAuth)
				expectCode(t, "create below "+path, c.Create(path+"/x", ""), messages.ErrNoAuth)
				open := jute.SetACLRequest{Path: path, ACL: messages.WorldACL(messages.PermAll), Version: -1}
				reply, _ := c.Do(messages.OpSetACL, open.Append(nil))
				expectCode(t, "set the ACL of "+path, reply.Err, messages.ErrNoAuth)
			}
			expectCode(t, "delete", c.Delete(paths[3]), messages.ErrNoAuth)
			env.Set(paths[3], []byte("saved"), -1, nil)
			s.Settle()
			expectValue(t, c, paths[3], "saved")
		})
	}
}

func TestOtherNodesOfAStageStayOpen(t *testing.T) {
	var list instances
	s := stagetest.New(t, stagetest.Options{}, list.spec("keeper", custom.Service))
	if err := stageCreates(s, list.last(), "/plain", 0); err != nil {
		t.Fatal(err)
	}
	expectCode(t, "set /plain", s.Connect().Set("/plain", "x"), messages.ErrOK)
}
