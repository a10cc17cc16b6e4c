package policy_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/policy"
	"github.com/troupekeeper/troupe/actors/security/users"
	"github.com/troupekeeper/troupe/actors/stagetest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

func id(scheme, name string) messages.Identity { return messages.Identity{Scheme: scheme, ID: name} }

var (
	red, blue     = id("sasl", "red"), id("sasl", "blue")
	first, second = id("digest", "rm:first"), id("digest", "rm:second")
	address       = id("ip", "10.0.0.1")
	world         = id("world", "anyone")
)

func full(id messages.Identity) []messages.ACL {
	return []messages.ACL{{Perms: messages.PermAll, ID: id}}
}

type request struct {
	op   messages.OpCode
	path string
	acl  []messages.ACL
	data string
}

func (q request) send(t *testing.T, c *stagetest.Client) messages.ErrCode {
	t.Helper()
	body := (&jute.PathWatch{Path: []byte(q.path), Watch: true}).Append(nil)
	switch q.op {
	case messages.OpCreate:
		body = (&jute.CreateRequest{Path: q.path, Data: []byte(q.data), ACL: q.acl}).Append(nil, q.op)
	case messages.OpSetACL:
		body = (&jute.SetACLRequest{Path: q.path, ACL: q.acl, Version: -1}).Append(nil)
	case messages.OpGetACL:
		body = jute.AppendString(nil, q.path)
	case messages.OpSetData:
		return c.Set(q.path, q.data)
	case messages.OpDelete:
		return c.Delete(q.path)
	}
	reply, ok := c.Do(q.op, body)
	if !ok {
		t.Fatalf("%v: no reply", q)
	}
	return reply.Err
}

func (q request) want(t *testing.T, c *stagetest.Client, want messages.ErrCode) {
	t.Helper()
	if got := q.send(t, c); got != want {
		t.Fatalf("%v: %v, want %v", q, got, want)
	}
}

// start returns a server with a closed root, the given list of subtrees, and the node /red.
func start(t *testing.T, subtrees string) *stagetest.Server {
	t.Helper()
	s := stagetest.New(t, stagetest.Options{})
	c, own := s.ConnectAs(messages.UserStore()), full(messages.UserStore())
	for _, q := range []request{
		{messages.OpCreate, messages.UsersPath, own, ""}, {messages.OpCreate, messages.SubtreesPath, own, subtrees},
		{messages.OpCreate, "/red", full(world), ""}, {messages.OpSetACL, "/", full(id("sasl", "admin")), ""},
	} {
		q.want(t, c, messages.ErrOK)
	}
	return s
}

func pick[T any](r *rand.Rand, list ...T) T { return list[r.IntN(len(list))] }

func randomRequest(r *rand.Rand, top string) request {
	q := request{path: top + pick(r, "", "/a", "/b", "/a/a", "/a/a/a")}
	q.op = pick(r, messages.OpCreate, messages.OpCreate, messages.OpCreate, messages.OpSetACL, messages.OpDelete, messages.OpSetData,
		messages.OpGetData, messages.OpGetChildren, messages.OpGetACL, messages.OpExists)
	if r.IntN(3) == 0 {
		q.acl = full(world)
		return q
	}
	for range 1 + r.IntN(3) {
		q.acl = append(q.acl, messages.ACL{
			Perms: pick(r, messages.PermAll, messages.PermAll, messages.PermRead, randomPerms(r), randomPerms(r)),
			ID:    pick(r, world, world, world, id("auth", ""), red, blue, first, second, id("ip", "10.0.0.0/8"), id("x509", "CN=blue")),
		})
	}
	return q
}

func randomPerms(r *rand.Rand) messages.Perm { return messages.Perm(r.IntN(32)) }

func TestOwnerWorksAsOnAServerOfItsOwn(t *testing.T) {
	slowtest.Mark(t)
	for _, sealed := range []bool{false, true} {
		plain, owned := start(t, ""), start(t, fmt.Sprintf(`{"/red":{"user":"red","sealed":%v}}`, sealed))
		var sessions [][2]*stagetest.Client
		for _, ids := range [][]messages.Identity{{address, red}, {address, red, first}, {address, red, second}} {
			sessions = append(sessions, [2]*stagetest.Client{plain.ConnectAs(ids...), owned.ConnectAs(ids...)})
		}
		outsider := owned.ConnectAs(address, blue, id("x509", "CN=blue"))
		for seed := range uint64(40) {
			r := rand.New(rand.NewPCG(seed, 0))
			for range 80 {
				q, c := randomRequest(r, fmt.Sprint("/red/seed", seed)), pick(r, sessions...)
				if sealed && (q.send(t, outsider) == messages.ErrOK || len(outsider.Events()) > 0) {
					t.Fatalf("%v: an outsider has access", q)
				}
				q.want(t, c[1], q.send(t, c[0]))
				if want, got := c[0].Events(), c[1].Events(); !slices.Equal(got, want) {
					t.Fatalf("%v: events %v, want %v", q, got, want)
				}
			}
		}
	}
}

func TestSharesActAsTheOwner(t *testing.T) {
	s := start(t, `{"/red":{"user":"red","shares":{"blue":15,"green":1}},"/other":{"user":"red"}}`)
	owner, writer, reader := s.ConnectAs(red), s.ConnectAs(blue), s.ConnectAs(id("sasl", "green"))
	request{messages.OpCreate, "/other", actortest.OpenACL(), ""}.want(t, owner, messages.ErrOK)
	request{messages.OpCreate, "/red/fenced", full(first), ""}.want(t, owner, messages.ErrOK)
	request{messages.OpCreate, "/red/a", full(id("auth", "")), ""}.want(t, writer, messages.ErrOK)
	for _, op := range []messages.OpCode{messages.OpGetData, messages.OpGetChildren, messages.OpGetACL, messages.OpExists} {
		request{op: op, path: "/red/a"}.want(t, reader, messages.ErrOK)
		request{op: op, path: "/red/fenced"}.want(t, writer, messages.ErrNoAuth)
		request{op: op, path: "/other"}.want(t, writer, messages.ErrNoAuth)
	}
	request{messages.OpSetACL, "/red/a", full(blue), ""}.want(t, writer, messages.ErrNoAuth)
	request{op: messages.OpSetData, path: "/red/a"}.want(t, reader, messages.ErrNoAuth)
	request{op: messages.OpSetData, path: "/red/a"}.want(t, writer, messages.ErrOK)
	if events := reader.Events(); len(events) != 1 {
		t.Errorf("the reader's events: %v, want one", events)
	}
}

func TestRootExistsOnlyWithSubtrees(t *testing.T) {
	for subtrees, want := range map[string]messages.ErrCode{"": messages.ErrNoAuth, `{"/red":{"user":"red"}}`: messages.ErrOK} {
		c := start(t, subtrees).ConnectAs(blue)
		request{op: messages.OpExists, path: "/"}.want(t, c, want)
		request{op: messages.OpGetChildren, path: "/"}.want(t, c, messages.ErrNoAuth)
	}
}

func TestCertificateNeedsTheSettingAndItsUser(t *testing.T) {
	var directory users.Directory
	reg, err := auth.NewRegistry(&auth.SASL{Users: &directory})
	if err != nil {
		t.Fatal(err)
	}
	for _, stored := range []string{"red", "blue"} {
		directory.Set(new(users.Table).With(users.User{Name: stored}))
		for _, enabled := range []bool{false, true} {
			reg.SASL().CertLogins = enabled
			c := policy.Client{Auth: reg, Subtrees: users.Subtrees{"/red": {User: "red"}}, IDs: []messages.Identity{id("x509", "CN=red")}}
			if got := c.May(messages.PermRead, "/red", full(red)); got != (enabled && stored == "red") {
				t.Errorf("stored user %s, certificates %v: may read: %v", stored, enabled, got)
			}
		}
	}
}

func TestGuestKeepsNothingAfterItsShare(t *testing.T) {
	password := id("digest", "blue:hash")
	for _, sealed := range []bool{false, true} {
		for _, entry := range []messages.Identity{blue, password, world, id("auth", "")} {
			s := start(t, fmt.Sprintf(`{"/red":{"user":"red","sealed":%v,"shares":{"blue":15}}}`, sealed))
			guest, read := s.ConnectAs(blue, password), request{op: messages.OpGetData, path: "/red/a"}
			request{messages.OpCreate, "/red/a", full(entry), ""}.want(t, guest, messages.ErrOK)
			read.want(t, guest, messages.ErrOK)
			read.want(t, s.ConnectAs(red), messages.ErrOK)
			s.ConnectAs(messages.UserStore()).Set(messages.SubtreesPath, `{"/red":{"user":"red"}}`)
			read.want(t, guest, messages.ErrNoAuth)
		}
	}
}

func TestGuestCannotReplaceTheRoot(t *testing.T) {
	s := start(t, `{"/red":{"user":"red","shares":{"blue":15}}}`)
	guest, create := s.ConnectAs(blue), request{messages.OpCreate, "/red", full(world), ""}
	create.want(t, guest, messages.ErrNodeExists)
	for _, q := range []request{{op: messages.OpDelete, path: "/red"}, create} {
		q.want(t, guest, messages.ErrNoAuth)
		q.want(t, s.ConnectAs(red), messages.ErrOK)
	}
}

func TestWatchOnTheRootFires(t *testing.T) {
	s := start(t, `{"/red":{"user":"red"}}`)
	c := s.ConnectAs(red)
	request{op: messages.OpExists, path: "/"}.want(t, c, messages.ErrOK)
	request{op: messages.OpSetData, path: "/"}.want(t, s.ConnectAs(id("sasl", "admin")), messages.ErrOK)
	if events := c.Events(); len(events) != 1 {
		t.Errorf("events: %v, want one", events)
	}
}
