package prep

import (
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// The sweeper selects nodes from the tree, so the writes in flight must be able to save a node. Prep deletes exactly the nodes that the
// sweeper would select after those writes.
func TestSweeperDeletesOnlyWhatIsStillDue(t *testing.T) {
	const path, ttl, neverUsed = "/n", 1000, 5000
	create := func(op messages.OpCode, flags int32, ttl int64) func(*kit) messages.ErrCode {
		q := jute.CreateRequest{Path: path, ACL: actortest.OpenACL(), Flags: flags, TTL: ttl}
		return func(d *kit) messages.ErrCode { return d.code(op, q.Append(nil, op)) }
	}
	type steps []func(*kit) messages.ErrCode
	var (
		container   = create(messages.OpCreateContainer, stage.FlagContainer, 0)
		ttlNode     = create(messages.OpCreateTTL, stage.FlagTTL, ttl)
		remove      = func(d *kit) messages.ErrCode { return d.delete(path, -1) }
		renew       = func(d *kit) messages.ErrCode { return d.set(path, "alive", -1) }
		addChild    = func(d *kit) messages.ErrCode { return d.create(path+"/child", 0) }
		removeChild = func(d *kit) messages.ErrCode { return d.delete(path+"/child", -1) }
		used        = steps{container, addChild, removeChild}
	)
	for name, c := range map[string]struct {
		applied, inFlight steps
		wait              int64 // from the last write in flight to the delete, in milliseconds
		keepsUnused       bool
		deleted           bool
	}{
		"emptied container":        {applied: used, deleted: true},
		"container with a child":   {applied: used, inFlight: steps{addChild}},
		"container emptied again":  {applied: used, inFlight: steps{addChild, removeChild}, deleted: true},
		"deleted container":        {applied: used, inFlight: steps{remove}},
		"container created again":  {applied: used, inFlight: steps{remove, container}, wait: neverUsed},
		"container never used":     {applied: used, inFlight: steps{remove, container}, wait: neverUsed + 1, deleted: true},
		"unused containers kept":   {applied: used, inFlight: steps{remove, container}, wait: neverUsed + 1, keepsUnused: true},
		"replaced by a TTL node":   {applied: used, inFlight: steps{remove, ttlNode}},
		"replaced by a persistent": {applied: used, inFlight: steps{remove, create(messages.OpCreate, 0, 0)}, wait: 2 * neverUsed},
		"replaced by an ephemeral": {applied: used, inFlight: steps{remove, create(messages.OpCreate, stage.FlagEphemeral, 0)}},
		"expired TTL node":         {applied: steps{ttlNode}, deleted: true},
		"TTL node with a child":    {applied: steps{ttlNode}, inFlight: steps{addChild}},
		"renewed TTL node":         {applied: steps{ttlNode}, inFlight: steps{renew}, wait: ttl},
		"TTL node expired again":   {applied: steps{ttlNode}, inFlight: steps{renew}, wait: ttl + 1, deleted: true},
		"TTL node created again":   {applied: steps{ttlNode}, inFlight: steps{remove, ttlNode}},
		"replaced by a container":  {applied: steps{ttlNode}, inFlight: steps{remove, container}, wait: ttl + 1},
	} {
		t.Run(name, func(t *testing.T) {
			d := newKit(t, stage.PrepOptions{ExtendedTypes: true})
			if !c.keepsUnused {
				d.prep.neverUsedMs = neverUsed
			}
			write := func(list steps) {
				for i, step := range list {
					if code := step(d); code != messages.ErrOK {
						t.Fatalf("write %d: %v", i, code)
					}
				}
			}
			selected := func() bool { return slices.Contains(d.tree.SweepCandidates(d.now, d.prep.neverUsedMs, 0), path) }
			write(c.applied)
			d.apply()
			d.now += ttl + 1
			if !selected() {
				t.Fatal("the sweeper does not select the node")
			}
			write(c.inFlight)
			inFlight := len(d.waiting)
			d.now += c.wait - 1 // validate adds a millisecond
			proposal, _ := d.validate(messages.Request{Op: messages.OpDeleteContainer, Body: jute.AppendString(nil, path)})
			d.waiting = d.waiting[:inFlight]
			d.apply()
			if deleted := proposal != nil; deleted != c.deleted || selected() != c.deleted {
				t.Errorf("prep deletes the node: %v; the sweeper would select it: %v; want %v", deleted, selected(), c.deleted)
			}
		})
	}
}
