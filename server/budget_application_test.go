package server_test

import (
	"bytes"
	"slices"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/security/sasl/digestmd5"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/messages/jute/jutetest"
	"github.com/troupekeeper/troupe/server"
)

// applicationPaths are the loads of an application that has a login, a subtree and a quota, as on an ensemble from troupe init.
func applicationPaths() []hotPath {
	both := []loadShape{{64, 1}, {8, 32}}
	each := func(request func(n int) hotRequest) func(*hotLoad) { return func(l *hotLoad) { l.exchange(request) } }
	get := func(n int) hotRequest { return hotRead(messages.OpGetData, hotKey(n%smallTree), false) }
	resize := func(n int) hotRequest { return hotSingle(hotSet(hotKey(n%smallTree), make([]byte, 50+n%101))) }
	mix := func(n int) hotRequest {
		if n%10 == 0 {
			return resize(n)
		}
		return get(n)
	}
	return []hotPath{
		{name: "app-get", shapes: both, round: each(get)},
		{name: "app-set", shapes: both, round: each(resize)},
		{name: "app-create", shapes: both, round: createRound},
		{name: "app-mix", shapes: both, round: each(mix)},
	}
}

// countedMember gives a member the loops of a loaded server with several CPUs, so that each has its own count of instructions.
type countedMember struct {
	rig                *rig
	name               string
	conns, stages, log countedLoop
	privileged         bool // prep takes all requests for the server's own
}

func (m *countedMember) Shared() actor.Dispatcher                 { return &m.stages }
func (m *countedMember) Conn(uint64) actor.Dispatcher             { return &m.conns }
func (m *countedMember) Pinned(string) (actor.Dispatcher, func()) { return &m.log, func() {} }

// wrap gives prep and final counts of their own.
func (m *countedMember) wrap(kind string, inner actor.Actor) actor.Actor {
	if kind != stage.NamePrep && kind != stage.NameFinal {
		return withoutPeriodicTasks(kind, inner)
	}
	part := m.name + "/" + kind
	return actor.ReceiveFunc(func(ctx actor.Context) {
		if requests, ok := ctx.Message().(*messages.Requests); ok && m.privileged {
			for i := range requests.Items {
				requests.Items[i].Identities = []messages.Identity{messages.UserStore()}
			}
		}
		previous := m.rig.count(part)
		inner.Receive(ctx)
		m.rig.count(previous)
	})
}

// startApplication returns warmed-up clients of a new ensemble, which have logged in as the owner of /hot.
func (p hotPath) startApplication(t testing.TB, shape loadShape) *hotLoad {
	members := []*countedMember{{name: "follower"}, {name: "follower2"}, {name: "leader"}}
	l := &hotLoad{loadShape: shape, first: smallTree}
	l.rig = newRig(t, len(members), func(r *rig) {
		r.keys = map[string]string{
			"sasl.users": "app", "sasl.passwords": "secret", "sessionRequireClientSASLAuth": "true", "enforceQuota": "true",
		}
		r.adjust = func(id int, o *server.Options) {
			o.SetDispatchers(members[id-1])
			o.Wrap = members[id-1].wrap
		}
		for _, m := range members {
			m.rig = r
			m.conns.init(m.name + "/connections")
			m.stages.init(m.name + "/other-stages")
			m.log.init(m.name + "/log")
			r.loops = slices.Concat([]*countedLoop{&m.conns, &m.stages}, r.loops, []*countedLoop{&m.log})
		}
	})
	l.connect()
	for _, c := range l.conns {
		l.login(c)
	}
	members[2].privileged = true
	l.createFor(messages.UserStore(), messages.UsersPath, "")
	l.createFor(messages.UserStore(), messages.UsersPath+"/subtrees", `{"/hot":{"user":"app"}}`)
	l.createFor(messages.Identity{Scheme: "sasl", ID: "app"}, "/hot", "")
	setHotQuota(l)
	members[2].privileged = false
	l.call(hotMulti(hotDirs, func(i int) jute.MultiOp { return hotCreate(hotDir(i)) }))
	l.call(hotMulti(smallTree, func(i int) jute.MultiOp { return hotCreate(hotKey(i)) }))

	acl := l.reply(l.conns[0], hotRequest{op: messages.OpGetACL, body: jute.AppendString(nil, hotKey(0))})
	if bytes.Contains(acl, []byte(actortest.OpenACL()[0].ID.ID)) {
		t.Fatalf("the nodes are not private: %q", acl)
	}
	for range 4 {
		l.round(p)
	}
	return l
}

func (l *hotLoad) createFor(owner messages.Identity, path, value string) {
	r := jute.CreateRequest{Path: path, Data: []byte(value), ACL: []messages.ACL{{Perms: messages.PermAll, ID: owner}}}
	l.call(hotSingle(jute.MultiOp{Op: messages.OpCreate, Record: r}))
}

// reply sends a request that must succeed, and returns the body of its reply.
func (l *hotLoad) reply(c *meteredSocket, r hotRequest) []byte {
	l.send(c, r)
	l.run()
	reply, err := jutetest.DecodeReply(l.nextFrame(c))
	if err != nil || reply.Err != messages.ErrOK {
		l.t.Fatalf("%v returned %v, %v", r.op, reply.Err, err)
	}
	return reply.Body
}

func (l *hotLoad) login(c *meteredSocket) {
	exchange, err := digestmd5.NewClient(digestmd5.Clients, "app", "secret").Start("localhost")
	if err != nil {
		l.t.Fatal(err)
	}
	var challenge []byte
	for {
		token, done, err := exchange.Step(challenge)
		if err != nil {
			l.t.Fatal(err)
		}
		if done {
			return
		}
		d := jute.NewDecoder(l.reply(c, hotRequest{op: messages.OpSASL, body: jute.AppendString(nil, string(token))}))
		challenge = d.Buffer()
	}
}
