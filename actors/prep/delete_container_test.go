package prep

import (
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// A client may replace a container, or add a child to it, after the sweeper has selected it.
func TestSweeperDeletesOnlyEmptyContainers(t *testing.T) {
	const ephemeral, container = 1, 4
	d := newKit(t, stage.PrepOptions{})
	for path, flags := range map[string]int32{"/empty": container, "/used": container, "/ephemeral": ephemeral, "/persistent": 0} {
		op := messages.OpCreate
		if flags == container {
			op = messages.OpCreateContainer
		}
		if code := d.code(op, actortest.CreateRequest(path, actortest.OpenACL(), flags)); code != messages.ErrOK {
			t.Fatalf("create %s: %v", path, code)
		}
	}
	d.mustCreate("/used/child")
	for path, want := range map[string]messages.ErrCode{
		"/empty": messages.ErrOK, "/used": messages.ErrNotEmpty, "/ephemeral": messages.ErrBadVersion, "/persistent": messages.ErrBadVersion,
		"/missing": messages.ErrNoNode,
	} {
		got, request := messages.ErrOK, messages.Request{Op: messages.OpDeleteContainer, Body: jute.AppendBuffer(nil, []byte(path))}
		if _, rejection := d.validate(request); rejection != nil {
			got = rejection.Err
		}
		if got != want {
			t.Errorf("the sweeper's deletion of %s returns %v, want %v", path, got, want)
		}
	}
}
