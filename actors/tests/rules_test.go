package tests_test

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/actors/stagetest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// ruleAt returns a stage that calls check for each item below root.
func ruleAt(place custom.Place, root string, check func(*custom.Env, *custom.Item)) custom.Spec {
	return custom.Spec{
		ID: "rule", Place: place, Filter: func(custom.Settings) custom.Filter { return custom.Filter{Paths: []string{root}} },
		New: func(env *custom.Env) (custom.Stage, error) {
			return custom.StageFunc(func(batch []custom.Item) []custom.Item {
				for i := range batch {
					check(env, &batch[i])
				}
				return batch
			}), nil
		},
	}
}

func hideAccesses(_ *custom.Env, item *custom.Item) {
	for _, a := range item.Accesses() {
		if !a.Write && a.Touches("/hidden") {
			item.Reject(messages.ErrNoAuth, "/hidden cannot be read")
		}
	}
}

func hidePath(_ *custom.Env, item *custom.Item) {
	if !item.Op().IsWrite() && messages.HasPathPrefix(item.Path(), "/hidden") {
		item.Reject(messages.ErrNoAuth, "/hidden cannot be read")
	}
}

func TestReadRulesHaveNoHoles(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	for name, check := range map[string]func(*custom.Env, *custom.Item){"Accesses": hideAccesses, "Path": hidePath} {
		for _, declared := range slices.Compact([]bool{false, name != "Path"}) {
			t.Run(fmt.Sprint(name, "/", declared), func(t *testing.T) {
				spec := ruleAt(custom.BeforeRequest, "/hidden", check)
				spec.Subtrees = declared
				stagetest.ForbidsReads(t, stagetest.Options{}, spec, "/hidden/key")
				stagetest.ForbidsReads(t, stagetest.Options{}, spec, "/hidden") // its parent has two spellings
			})
		}
	}
}

func TestWriteRulesHaveNoHoles(t *testing.T) {
	for _, place := range []custom.Place{custom.BeforeRequest, custom.BeforePrep, custom.BeforeProposal} {
		spec := ruleAt(place, "/app/frozen", func(_ *custom.Env, item *custom.Item) {
			if slices.ContainsFunc(item.Accesses(), func(a custom.Access) bool { return a.Write && a.Touches("/app/frozen") }) {
				item.Reject(messages.ErrNoAuth, "read-only")
			}
		})
		spec.Subtrees, spec.Roles = true, []custom.Role{custom.RoleLeader} // the kit's server is standalone
		stagetest.ForbidsWrites(t, stagetest.Options{}, spec, "/app/frozen/node")
	}
}

func TestDeleteRuleReceivesAPutThatReplacesTheNode(t *testing.T) {
	var env *custom.Env
	spec := ruleAt(custom.BeforePrep, "/app", func(e *custom.Env, item *custom.Item) {
		env = e
		if slices.ContainsFunc(item.Accesses(), func(a custom.Access) bool { return a.Op == messages.OpDelete && a.Path == "/app" }) {
			item.Reject(messages.ErrNoAuth, "/app cannot be deleted")
		}
	})
	spec.Filter = func(custom.Settings) custom.Filter { return custom.Filter{Ops: []messages.OpCode{messages.OpDelete}} }
	s := stagetest.New(t, stagetest.Options{}, spec)
	c := s.Connect()
	c.Create("/app", "")
	c.Delete("/app")
	var got error
	put := jute.PutRequest{Path: "/app", Mode: jute.PutReplace, ACL: messages.WorldACL(messages.PermAll)}
	env.Submit(messages.OpPut, put.Append(nil), func(a custom.Answer) []custom.Item { got = a.Err; return nil })
	if s.Pass(time.Second); !errors.Is(got, messages.ErrNoAuth) {
		t.Errorf("the put returned %v", got)
	}
}

func TestRestoringAForbiddenWatchKeepsTheOthers(t *testing.T) {
	s := stagetest.New(t, stagetest.Options{}, ruleAt(custom.BeforeRequest, "/", hideAccesses))
	c := s.Connect()
	watches := jute.SetWatches{Data: []string{}, Exist: []string{"/hidden", "/open"}, Child: []string{}}
	if r, _ := c.Do(messages.OpSetWatches, watches.Append(nil, messages.OpSetWatches)); r.Err != messages.ErrOK {
		t.Fatalf("setWatches: %v", r.Err)
	}
	if code := c.Multi(stagetest.CreateOp("/hidden", ""), stagetest.CreateOp("/open", "")); code != messages.ErrOK {
		t.Fatalf("multi: %v", code)
	}
	if got := c.Events(); !slices.Equal(got, []string{"/open"}) {
		t.Errorf("events: %v", got)
	}
}

// quota allows each tenant at most 10 children.
func quota(env *custom.Env, item *custom.Item) {
	for _, c := range item.Changes() {
		tenant := messages.ParentPath(c.Path)
		if c.Op == messages.OpCreate && messages.ParentPath(tenant) == "/tenants" && env.TreeAfter(item).NumChildren(tenant) > 10 {
			item.Reject(messages.ErrBadArguments, tenant+" may have at most 10 children")
		}
	}
}

func TestManualShowsTheTestedQuota(t *testing.T) {
	code, err := os.ReadFile("rules_test.go")
	if err != nil {
		t.Fatal(err)
	}
	page, err := os.ReadFile("../../cmd/troupe/manual/custom-actors.md")
	if err != nil {
		t.Fatal(err)
	}
	_, rule, _ := strings.Cut(string(code), "\nfunc quota(")
	if rule, _, _ = strings.Cut(rule, "\n}\n"); !strings.Contains(string(page), rule) {
		t.Error("custom-actors.md does not show the function quota of this file")
	}
}

// pipelineQuota sends writes without waiting for replies. It returns a mark for each result, and the number of the tenant's children.
func pipelineQuota(s *stagetest.Server) (results string, children int) {
	c := s.Connect()
	if code := c.Multi(stagetest.CreateOp("/tenants", ""), stagetest.CreateOp("/tenants/a", "")); code != messages.ErrOK {
		return code.Error(), 0
	}
	next := 0
	creates := func(n int, more ...jute.MultiOp) {
		for ; n > 0; n, next = n-1, next+1 {
			more = append(more, stagetest.CreateOp(fmt.Sprint("/tenants/a/", next), ""))
		}
		c.Ask(messages.OpMulti, jute.AppendMulti(nil, more))
	}
	creates(4)
	creates(1, stagetest.CreateOp("/tenants/a/0", "")) // fails, because the node exists
	creates(7)                                         // too many
	creates(3, stagetest.CreateOp("/veto", ""))        // a later stage rejects it
	creates(5)
	creates(2) // too many
	creates(1)
	creates(1, stagetest.DeleteOp("/tenants/a/0"))
	for range 4 {
		creates(1)
	}
	s.Settle()
	for _, r := range c.Take() {
		d := jute.NewDecoder(r.Body)
		if r.Err == messages.ErrOK && jute.DecodeMultiResults(&d)[0].Op != messages.OpError {
			results += "+"
		} else {
			results += "-"
		}
	}
	names, _ := c.Children("/tenants/a")
	return results, len(names)
}

func TestQuotaIsExact(t *testing.T) {
	const exact = "+---+-++----"
	veto := ruleAt(custom.BeforeProposal, "/veto", func(_ *custom.Env, item *custom.Item) { item.Reject(messages.ErrNoAuth, "veto") })
	veto.ID = "veto"
	rule := ruleAt(custom.BeforeProposal, "/tenants", quota)
	for seed := range uint64(6) {
		o, stages := stagetest.Options{Seed: seed}, []custom.Spec{rule, veto}
		if seed%2 == 1 {
			slices.Reverse(stages)
		}
		s := stagetest.New(t, o, stages...)
		if seed >= 4 {
			s = stagetest.NewEnsemble(t, o, stages...).Followers()[0]
		}
		if results, n := pipelineQuota(s); results != exact || n != 10 {
			t.Errorf("seed %d: results %s with %d children, want %s with 10", seed, results, n, exact)
		}
	}
	// The manual warns of these two rules.
	count := 0
	for name, check := range map[string]func(*custom.Env, *custom.Item){
		"in memory": func(_ *custom.Env, item *custom.Item) {
			if n := len(item.Changes()); item.Path() != "/tenants" && count+n > 10 {
				item.Reject(messages.ErrQuotaExceeded, "")
			} else if item.Path() != "/tenants" {
				count += n
			}
		},
		"in the committed tree": func(env *custom.Env, item *custom.Item) {
			if env.Committed().NumChildren("/tenants/a")+len(item.Changes()) > 10 {
				item.Reject(messages.ErrQuotaExceeded, "")
			}
		},
	} {
		results, n := pipelineQuota(stagetest.New(t, stagetest.Options{}, ruleAt(custom.BeforePrep, "/tenants", check), veto))
		if t.Logf("counting %s: %s, %d children", name, results, n); results == exact {
			t.Errorf("counting %s at BeforePrep is exact, so the writes do not test the rule", name)
		}
	}
}

// Every view must agree with a model of the tree, however the writes are divided between the tree, earlier rounds and the batch.
func TestViewsFollowTheWrites(t *testing.T) {
	describe := func(v custom.View) string {
		n, ok := v.Node("/d/n")
		return fmt.Sprintln(string(n.Data), ok, v.Exists("/d/n"), n.TTL, v.NumChildren("/d"), v.NumDescendants("/d"), len(v.Children("/d")))
	}
	want := []string{
		" false false 0s 0 0 0\n", " false false 0s 0 0 0\n", "1 true true 1m0s 1 1 1\n", "2 true true 1m0s 1 1 1\n",
		"2 true true 1m0s 2 3 2\n", " false false 0s 1 2 1\n", "3 true true 0s 2 3 2\n",
	}
	ttl := jute.CreateRequest{Path: "/d/n", Data: []byte("1"), ACL: messages.WorldACL(messages.PermAll), Flags: stage.FlagTTL, TTL: 60_000}
	for seed := range uint64(8) {
		seen := 0
		s := stagetest.New(t, stagetest.Options{Seed: seed}, ruleAt(custom.BeforeProposal, "/d", func(env *custom.Env, item *custom.Item) {
			if before, after := describe(env.TreeBefore(item)), describe(env.TreeAfter(item)); before != want[seen] || after != want[seen+1] {
				t.Errorf("seed %d, write %d: before %q, after %q", seed, seen, before, after)
			}
			if seen++; seen == 2 && (item.Changes()[0].TTL != time.Minute || custom.RequestChanges(item)[0].TTL != time.Minute) {
				t.Errorf("the TTL is missing from %+v or %+v", item.Changes(), custom.RequestChanges(item))
			}
		}))
		c := s.Connect()
		for i, ops := range [][]jute.MultiOp{
			{stagetest.CreateOp("/d", "")}, {{Op: messages.OpCreateTTL, Record: ttl}}, {stagetest.SetOp("/d/n", "2")},
			{stagetest.CreateOp("/d/m", ""), stagetest.CreateOp("/d/m/x", "")}, {stagetest.DeleteOp("/d/n")}, {stagetest.CreateOp("/d/n", "3")},
		} {
			if c.Ask(messages.OpMulti, jute.AppendMulti(nil, ops)); uint64(i) == seed {
				s.Settle()
			}
		}
		if s.Settle(); seen != len(want)-1 {
			t.Errorf("seed %d: the stage received %d writes", seed, seen)
		}
	}
}

func TestIdentitiesAreMarked(t *testing.T) {
	digest, err := auth.NewDigest("", "")
	if err != nil {
		t.Fatal(err)
	}
	alice := messages.Identity{Scheme: messages.SchemeDigest, ID: digest.ID("alice:right")}
	for _, place := range []custom.Place{custom.BeforeRequest, custom.BeforePrep, custom.BeforeProposal, custom.BeforeReply} {
		var got []string
		spec := ruleAt(place, "/n", func(_ *custom.Env, item *custom.Item) {
			who := item.Principals()
			got = append(got, fmt.Sprint(who[len(who)-1], " ", item.HasIdentity(alice), " ",
				item.HasIdentity(messages.Identity{Scheme: messages.SchemeDigest, ID: "alice"})))
		})
		follower := stagetest.NewEnsemble(t, stagetest.Options{}, spec).Followers()[0]
		for _, password := range []string{"wrong", "right"} {
			c := follower.Connect()
			if code := c.Login("alice", password); code != messages.ErrOK {
				t.Fatalf("login: %v", code)
			}
			c.Create("/n", "")
			if want := fmt.Sprint("digest:alice (unverified) ", password == "right", " false"); len(got) == 0 || got[0] != want {
				t.Errorf("%v with the %s password: %q, want %q", place, password, got, want)
			}
			c.Delete("/n")
			got = nil
		}
	}
}
