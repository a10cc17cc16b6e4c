package sim

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"strconv"
	"strings"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

const (
	encodedPrefix = "encoded:"
	maxChildren   = 3
	ownerPath     = messages.SystemPath + "/stages/service/owner"
)

// abilities runs stages that reject, delay, count, replace values and write, and checks what each of them promises:
//
//   - pool, whose workers are slow, panic and lose items: no forbidden value is committed.
//   - codec: each value is encoded exactly once, and clients see only plain values.
//   - quota, which reads uncommitted writes: no node below the root has more than maxChildren children.
//   - service, on the leader: an instance finds no ephemeral node of an earlier one, and never writes after a later one.
type abilities struct {
	w         *World
	rand      *rand.Rand
	instances int             // of the service
	owner     string          // the instance that wrote last
	retired   map[string]bool // the instances that wrote before it
}

// addAbilities gives all servers the stages.
func (w *World) addAbilities(seed uint64) {
	a := &abilities{w: w, rand: rand.New(rand.NewPCG(seed, 50)), retired: map[string]bool{}}
	var stages []custom.Active
	var errs []error
	for _, spec := range []custom.Spec{
		{
			ID: "pool", Place: pick(a.rand, custom.BeforeRequest, custom.BeforePrep), Concurrency: pick(a.rand, 0, 1, 4), Subtrees: true,
			Limit: 500 * time.Millisecond, Actor: a.newPool,
			Filter: func(custom.Settings) custom.Filter {
				return custom.Filter{Ops: custom.WriteOps(), Paths: []string{"/p0", "/p1"}}
			},
		},
		custom.Codec{ID: "codec", New: newPrefixCodec}.Spec(),
		{ID: "quota", Place: custom.BeforeProposal, New: newQuota},
		{ID: "service", Place: custom.Service, Roles: []custom.Role{custom.RoleLeader}, New: a.newService},
	} {
		active, err := spec.Configure(nil)
		stages, errs = append(stages, active), append(errs, err)
	}
	stages, err := custom.WithDecoders(stages)
	if err = errors.Join(append(errs, err)...); err != nil {
		panic(err) // the specifications are constant
	}
	w.abilities, w.stages = a, nil
	w.refusals = []messages.ErrCode{messages.ErrSystemError, messages.ErrNoAuth, messages.ErrQuotaExceeded}
	for _, s := range stages {
		w.stages = append(w.stages, s)
	}
}

// forbidden reports whether the pool must reject a write. The workload's values have serial numbers.
func forbidden(path string, data []byte) bool {
	return (messages.HasPathPrefix(path, "/p0") || messages.HasPathPrefix(path, "/p1")) && bytes.HasSuffix(data, []byte("7"))
}

type workerPool struct {
	actor.SupervisorStrategy
	*abilities
	env *custom.Env
}

// checked is the message with which a worker ends its delay.
type checked struct{ item custom.Item }

func (a *abilities) newPool(env *custom.Env) (actor.Actor, error) {
	return &workerPool{SupervisorStrategy: actor.RestartingSupervisorStrategy(), abilities: a, env: env}, nil
}

// Receive implements actor.Actor.
func (p *workerPool) Receive(ctx actor.Context) {
	batch, ok := ctx.Message().(*custom.Batch)
	if !ok {
		return
	}
	if p.w.chaos && p.rand.IntN(300) == 0 {
		p.w.stats.add("panic in a pool")
		panic("injected panic in a custom stage")
	}
	for _, item := range batch.Items {
		ctx.Send(ctx.Spawn(actor.PropsFromFunc(p.work)), item)
	}
}

func (p *workerPool) work(ctx actor.Context) {
	switch msg := ctx.Message().(type) {
	case custom.Item:
		switch n := p.rand.IntN(150); {
		case p.w.chaos && n == 0:
			p.w.stats.add("panic in a pool's worker")
			panic("injected panic in a custom stage")
		case p.w.chaos && n == 1:
			p.w.stats.add("item lost by a pool's worker")
			ctx.Stop(ctx.Self())
		default:
			p.env.SendAfter(time.Duration(p.rand.IntN(10_000))*time.Microsecond, ctx.Self(), checked{msg})
		}
	case checked:
		for _, c := range msg.item.Changes() {
			if forbidden(c.Path, c.Data) {
				msg.item.Reject(messages.ErrNoAuth, "the value is forbidden")
			}
		}
		p.env.Release(msg.item)
		ctx.Stop(ctx.Self())
	}
}

func newPrefixCodec(*custom.Env) (encode, decode custom.Transform, err error) {
	encode = func(path string, data []byte) ([]byte, error) { return addPrefix(path, data), nil }
	decode = func(path string, data []byte) ([]byte, error) { return removePrefix(path, data), nil }
	return encode, decode, nil
}

func addPrefix(_ string, data []byte) []byte    { return append([]byte(encodedPrefix), data...) }
func removePrefix(_ string, data []byte) []byte { return bytes.TrimPrefix(data, []byte(encodedPrefix)) }

func newQuota(env *custom.Env) (custom.Stage, error) {
	return custom.StageFunc(func(batch []custom.Item) []custom.Item {
		for i := range batch {
			for _, c := range batch[i].Changes() {
				parent := messages.ParentPath(c.Path)
				if c.Op == messages.OpCreate && strings.HasPrefix(parent, "/p") && env.TreeAfter(&batch[i]).NumChildren(parent) > maxChildren {
					batch[i].Reject(messages.ErrQuotaExceeded, "too many children")
				}
			}
		}
		return batch
	}), nil
}

// newService starts an instance that owns an ephemeral node and keeps writing its number to it. It fails occasionally, and when the faults
// have ended, so that its session is closed.
func (a *abilities) newService(env *custom.Env) (custom.Stage, error) {
	a.instances++
	number := []byte(strconv.Itoa(a.instances))
	var next func(custom.Answer) []custom.Item
	next = func(answer custom.Answer) []custom.Item {
		switch {
		case errors.Is(answer.Err, messages.ErrNodeExists):
			a.w.fail("stage session", "instance %s of the service found the ephemeral node of an earlier instance", number)
		case answer.Err != nil || !a.w.chaos:
			env.Fail(errors.New("the service has ended"))
		default:
			env.After(time.Duration(a.rand.IntN(500))*time.Millisecond, func() []custom.Item {
				if env.Set(ownerPath, number, -1, next); a.rand.IntN(20) == 0 {
					env.Fail(errors.New("injected failure with a write in flight"))
				}
				return nil
			})
		}
		return nil
	}
	if a.w.chaos {
		const ephemeral = 1
		env.Create(ownerPath, number, ephemeral, next)
	}
	return custom.StageFunc(func(batch []custom.Item) []custom.Item { return batch }), nil
}

// clientValue returns the form in which clients see a stored value.
func (w *World) clientValue(path string, stored []byte) string {
	if w.abilities == nil || messages.HasPathPrefix(path, messages.SystemPath) {
		return string(stored)
	}
	plain, ok := strings.CutPrefix(string(stored), encodedPrefix)
	if !ok || strings.HasPrefix(plain, encodedPrefix) {
		w.fail("codec", "%s is stored as %.40q, which is not encoded exactly once", path, stored)
	}
	return plain
}

// checkWrite checks the state of a node that has just been created or changed.
func (a *abilities) checkWrite(path string, s nodeState) {
	switch {
	case !s.exists:
	case forbidden(path, []byte(s.data)):
		a.w.fail("stage rule", "%v commits the forbidden value %s at %s", s.zxid, s.data, path)
	case path == ownerPath && a.retired[s.data]:
		a.w.fail("stage session", "instance %s of the service writes at %v, after instance %s", s.data, s.zxid, a.owner)
	case path == ownerPath && s.data != a.owner:
		a.w.stats.add("write by a new instance of a service")
		a.retired[a.owner], a.owner = true, s.data
	}
}

// checkQuotas checks the state after a whole transaction, because a multi may delete a node that it has created.
func (a *abilities) checkQuotas(z messages.Zxid) {
	for _, path := range []string{"/p0", "/p1", "/p2"} {
		if len(a.w.history.children(path, z)) > maxChildren {
			a.w.fail("stage rule", "%v exceeds the quota of %s", z, path)
		}
	}
}

// checkRejection verifies that a stage has a reason to fail a single write.
func (a *abilities) checkRejection(v *visit, q question, h jute.ReplyHeader) {
	full := len(a.w.history.children(messages.ParentPath(q.path), h.Zxid)) >= maxChildren
	if h.Err == messages.ErrQuotaExceeded && q.op.Base() == messages.OpCreate && !full {
		v.errorf("stage rule", "%v#%d of %s was rejected at %v, when its parent was not full", q.op, q.xid, q.path, h.Zxid)
	}
	if h.Err == messages.ErrNoAuth && !a.w.checksACLs() && q.op != messages.OpMulti && !forbidden(q.path, []byte("7")) {
		v.errorf("stage rule", "%v#%d of %s was forbidden, although the pool has no rule for that path", q.op, q.xid, q.path)
	}
}
