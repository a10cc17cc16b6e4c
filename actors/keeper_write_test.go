package actors_test

import (
	"bytes"
	"maps"
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// Random writes get the same replies and produce the same tree as in the model. The requests are pipelined, so prep validates most of them
// against writes that are not applied yet.
func TestKeeperWritesMatchTheModel(t *testing.T) {
	for seed := range seeds(60) {
		r := rand.New(rand.NewPCG(seed, 5))
		p := newPipeline(t, pipelineOptions{seed: seed + 1, set: func(o *stage.Options) { o.SetKeeper(stage.NewKeeper(true)) }})
		clients := []*client{p.connect(nil), p.connect(nil)}
		m := &writeModel{nodes: p.modelNodes(), zxid: 2}
		for range 15 {
			c := clients[r.IntN(len(clients))]
			p.pass(time.Millisecond)
			m.now = p.clock.WallMs()
			m.session = c.ID
			var want []frameIn
			for range 1 + r.IntN(20) {
				want = append(want, askRandomWrite(r, c, m))
				for range r.IntN(4) {
					p.steps.Step()
				}
			}
			p.settle()
			got := c.take()
			if len(got) != len(want) {
				t.Fatalf("seed %d: got the replies %v, want %v", seed, got, want)
			}
			for i := range got {
				if got[i].err != want[i].err || !bytes.Equal(got[i].body, want[i].body) {
					t.Fatalf("seed %d, xid %d: got %v %x, want %v %x", seed, got[i].xid, got[i], got[i].body, want[i], want[i].body)
				}
			}
			if nodes := p.modelNodes(); !maps.Equal(nodes, m.nodes) {
				t.Fatalf("seed %d: got the tree\n%+v\nwant\n%+v", seed, nodes, m.nodes)
			}
		}
		wantRestart(t, p)
	}
}

func (p *pipeline) modelNodes() map[string]modelNode {
	nodes := map[string]modelNode{}
	p.view.Load().Tree.Read(func(t *tree.Tree) {
		t.Walk(func(_ []byte, n tree.Node) bool {
			nodes[n.Path()] = modelNode{n.Stat(), n.ACL()[0].Perms}
			return true
		})
	})
	return nodes
}

// askRandomWrite sends a single write or a multi, applies it to the model and returns the expected reply.
func askRandomWrite(r *rand.Rand, c *client, m *writeModel) frameIn {
	ops, single := []jute.MultiOp{randomWrite(r, m)}, r.IntN(2) == 0
	for !single && r.IntN(4) > 0 {
		ahead := *m // the state after the operations so far, so that a checkStat can match it
		ahead.nodes = maps.Clone(m.nodes)
		_, _ = ahead.request(ops)
		ops = append(ops, randomWrite(r, &ahead))
	}
	results, code := m.request(ops)
	if single {
		c.ask(ops[0].Op, actortest.RecordOf(ops[0]))
		if code != messages.ErrOK {
			return frameIn{op: ops[0].Op, err: code}
		}
		return frameIn{op: ops[0].Op, body: results[0].Append(nil)[len(jute.AppendMultiEnd(nil)):]} // the result without its header
	}
	c.ask(messages.OpMulti, jute.AppendMulti(nil, ops))
	var body []byte
	for i := range results {
		body = results[i].Append(body)
	}
	return frameIn{op: messages.OpMulti, body: jute.AppendMultiEnd(body)}
}

func randomWrite(r *rand.Rand, m *writeModel) jute.MultiOp {
	path := ""
	for range 1 + r.IntN(3) {
		if _, ok := m.nodes[path]; ok || path == "" || r.IntN(10) == 0 {
			path += "/" + string(rune('a'+r.IntN(3)))
		}
	}
	data, version := make([]byte, r.IntN(5)), int32(r.IntN(3))-1
	switch kind := r.IntN(14); kind {
	case 0:
		return jute.MultiOp{Op: messages.OpSetData, Record: jute.SetDataRequest{Path: path, Data: data, Version: -1}}
	case 1, 2, 3:
		op := []messages.OpCode{messages.OpDelete, messages.OpTryRemove, messages.OpCheckNotExists}[kind-1]
		return jute.MultiOp{Op: op, Record: jute.PathVersion{Path: path, Version: version}}
	case 4:
		q := jute.RemoveRecursiveRequest{Path: path, Limit: math.MaxUint32}
		if paths, protected := m.subtree(path); !protected { // it is unspecified which of two errors takes precedence
			q.Limit = uint32(max(len(paths)+r.IntN(4)-1, 0))
		}
		return jute.MultiOp{Op: messages.OpRemoveRecursive, Record: q}
	case 5, 6, 7:
		q := jute.CheckStatRequest{Path: path, Version: -1, Stat: m.nodes[path].stat}
		switch r.IntN(4) {
		case 0:
			q.Version, q.Stat = version, anyStat
		case 1: // one field differs
			encoded := jute.AppendStat(nil, &q.Stat)
			encoded[r.IntN(len(encoded))] ^= 1
			d := jute.NewDecoder(encoded)
			q.Stat = jute.DecodeStat(&d)
		}
		return jute.MultiOp{Op: messages.OpCheckStat, Record: q}
	}
	q := jute.CreateRequest{Path: path, Data: data, ACL: messages.WorldACL(messages.PermAll)}
	switch r.IntN(50) {
	case 0:
		q.ACL = messages.WorldACL(messages.PermAll &^ messages.PermDelete)
	case 1, 2:
		q.ACL = messages.WorldACL(messages.PermAll &^ messages.PermRead)
	case 3, 4, 5, 6:
		q.Flags = stage.FlagEphemeral
	}
	return jute.MultiOp{Op: []messages.OpCode{messages.OpCreate, messages.OpCreateIfNotExists}[min(r.IntN(4), 1)], Record: q}
}
