//go:build full

package recipes_test

import (
	"encoding/json"
	"maps"
	"net/url"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/client/clienttest"
	"github.com/troupekeeper/troupe/server/client/recipes"
	"github.com/troupekeeper/troupe/server/servertest"
)

func (f *fixture) service(c *clienttest.Client) *recipes.Service {
	f.Helper()
	s, err := recipes.NewService(f.ctx, c.Conn, "/services", "api")
	f.ok(err)
	f.Cleanup(s.Close)
	return s
}

func (f *fixture) addInstance(id string) {
	f.Helper()
	f.create("/services/api/"+id, `{"name":"api","id":"`+id+`","address":"`+id+`.example","port":80}`, client.Ephemeral)
}

func (f *fixture) untilList(s *recipes.Service, matches func(recipes.InstanceList) bool) recipes.InstanceList {
	f.Helper()
	return firstMatch(f, s.Changes(f.ctx), matches)
}

func (f *fixture) picks(pick func() (recipes.Instance, error), n int) map[string]int {
	f.Helper()
	counts := map[string]int{}
	for range n {
		instance, err := pick()
		f.ok(err)
		counts[instance.ID]++
	}
	return counts
}

func TestInstanceHasCuratorsJSON(t *testing.T) {
	f := newFixture(t)
	c := f.dial()
	instance := recipes.Instance{
		Name: "api", ID: "one", Address: "::1", Port: 8080, RegisteredAt: time.UnixMilli(1700000000123),
		Payload: json.RawMessage(`{"@class":"com.example.Details","zone":"b"}`),
	}
	_, err := recipes.RegisterInstance(f.ctx, c.Conn, "/services", instance)
	f.ok(err)
	f.wantData("/services/api/one", `{"name":"api","id":"one","address":"::1","port":8080,"sslPort":null,`+
		`"payload":{"@class":"com.example.Details","zone":"b"},"registrationTimeUTC":1700000000123,"serviceType":"DYNAMIC","uriSpec":null}`)
	got, err := f.service(c).Pick()
	f.ok(err)
	if got.HostPort() != "[::1]:8080" || string(got.Payload) != string(instance.Payload) || !got.RegisteredAt.Equal(instance.RegisteredAt) {
		t.Fatalf("got %+v", got)
	}
	for _, invalid := range []recipes.Instance{
		{Name: "api", ID: "x", Port: 70000}, {Name: "api", ID: "x", Type: "STATIC"}, {Name: "api", ID: "x", Payload: []byte("{")},
	} {
		if _, err := recipes.RegisterInstance(f.ctx, c.Conn, "/services", invalid); err == nil {
			t.Errorf("%+v was accepted", invalid)
		}
	}
}

func TestServiceBalancesAndSkipsFailedInstances(t *testing.T) {
	f := newFixture(t)
	for _, id := range []string{"a", "b", "c"} {
		f.addInstance(id)
	}
	f.create("/services/api/off", `{"name":"api","address":"off","enabled":false,"unknown":1}`, client.Persistent)
	s := f.service(f.dial())
	want := func(counts map[string]int) {
		t.Helper()
		if got := f.picks(s.Pick, 6); !maps.Equal(got, counts) {
			t.Fatalf("round robin picked %v, want %v", got, counts)
		}
		if got := f.picks(s.PickRandom, 300); !maps.EqualFunc(got, counts, func(int, int) bool { return true }) {
			t.Fatalf("random picked %v, want the instances in %v", got, counts)
		}
	}
	want(map[string]int{"a": 2, "b": 2, "c": 2})
	s.ReportFailure(recipes.Instance{ID: "b"}, time.Hour)
	want(map[string]int{"a": 3, "c": 3})
	s.ReportFailure(recipes.Instance{ID: "a"}, time.Hour)
	s.ReportFailure(recipes.Instance{ID: "c"}, time.Hour)
	want(map[string]int{"a": 2, "b": 2, "c": 2})
	s.ReportFailure(recipes.Instance{ID: "a"}, 0)
	want(map[string]int{"a": 6})

	f.ok(f.admin.Delete(f.ctx, "/services/api/b", -1))
	f.create("/services/api/b", `{"name":"api","port":81}`, client.Ephemeral)
	f.untilList(s, func(l recipes.InstanceList) bool { return l.Instances[1].Port == 81 })
	want(map[string]int{"a": 3, "b": 3})
}

func TestPickDoesNotAllocate(t *testing.T) {
	f := &fixture{T: t, ctx: t.Context(), ensemble: clienttest.Start(t, 1)} // AllocsPerRun excludes parallel tests
	f.admin = f.session(f.dial())
	for _, id := range numbered(1, 100) {
		f.addInstance(id)
	}
	s := f.service(f.dial())
	s.ReportFailure(recipes.Instance{ID: "1"}, time.Hour)
	if n := testing.AllocsPerRun(100_000, func() { _, _ = s.Pick() }); n > 0 {
		t.Fatalf("Pick takes %v allocations", n)
	}
}

func TestFailedInstanceIsPickedAgainAfterItsTime(t *testing.T) {
	f := newFixture(t)
	f.addInstance("a")
	f.addInstance("b")
	f.addInstance("c")
	s := f.service(f.dial())
	s.ReportFailure(recipes.Instance{ID: "a"}, time.Hour)
	s.ReportFailure(recipes.Instance{ID: "b"}, 20*time.Millisecond)
	servertest.Eventually(t, "b is picked again", func() bool { return maps.Equal(f.picks(s.Pick, 2), map[string]int{"b": 1, "c": 1}) })
}

func TestServiceKeepsItsLastListWhileDisconnected(t *testing.T) {
	f := newFixture(t)
	f.addInstance("a")
	c := f.dial()
	s := f.service(c)
	if s.List().Stale {
		t.Fatal("the first list is stale")
	}
	c.Partition()
	c.Expire()
	f.session(c).DropConnection()
	f.ok(f.admin.Delete(f.ctx, "/services/api/a", -1))
	f.addInstance("b")
	list := f.untilList(s, func(l recipes.InstanceList) bool { return l.Stale })
	if len(list.Instances) != 1 || f.picks(s.Pick, 1)["a"] != 1 {
		t.Fatalf("the stale list is %+v", list)
	}
	c.Heal()
	if list = f.untilList(s, func(l recipes.InstanceList) bool { return !l.Stale }); len(list.Instances) != 1 || list.Instances[0].ID != "b" {
		t.Fatalf("the fresh list is %+v", list)
	}
}

func TestServiceReportsAnEmptyList(t *testing.T) {
	f := newFixture(t)
	s := f.service(f.dial())
	lists := 0
	for list, err := range s.Changes(f.ctx) {
		if lists++; lists > 3 && err != nil {
			f.fails(err, client.ErrClosed)
			return
		}
		f.ok(err)
		switch n := len(list.Instances); {
		case lists == 1 && n == 0:
			f.addInstance("a")
		case lists == 2 && n == 1:
			f.ok(f.admin.Delete(f.ctx, "/services/api/a", -1))
		case lists == 3 && n == 0:
			_, err := s.Pick()
			f.fails(err, recipes.ErrNoInstances)
			s.Close()
		default:
			t.Fatalf("list %d is %+v", lists, list)
		}
	}
	t.Fatal("the iterator ended without an error")
}

func TestInvalidInstancesDoNotHideValidOnes(t *testing.T) {
	f := newFixture(t)
	f.addInstance("a")
	for id, data := range map[string]string{"empty": "", "null": "null", "text": "10.0.0.1", "port": `{"name":"api","port":-1}`} {
		f.create("/services/api/"+id, data, client.Persistent)
	}
	s := f.service(f.dial())
	if list := s.List(); len(list.Instances) != 1 || len(list.Invalid) != 4 {
		t.Fatalf("got %+v", list)
	}
	f.set("/services/api/a", "{")
	if list := f.untilList(s, func(l recipes.InstanceList) bool { return l.Invalid["a"] != nil }); list.Instances[0].Address != "a.example" {
		t.Fatalf("the last valid data is lost: %+v", list)
	}
	f.set("/services/api/text", `{"name":"api","address":"10.0.0.1"}`)
	f.untilList(s, func(l recipes.InstanceList) bool { return len(l.Instances) == 2 && l.Invalid["text"] == nil })
}

func TestDubboProvidersAreReadFromNodeNames(t *testing.T) {
	f := newFixture(t)
	add := func(provider string) {
		f.create("/dubbo/com.example.Greeter/providers/"+url.QueryEscape(provider), "", client.Ephemeral)
	}
	add("tri://10.0.0.1:50051/com.example.Greeter?methods=hello,bye&note=50%;a+b#c&version=1.0")
	add("dubbo://10.0.0.2:20880/com.example.Greeter?enabled=false")
	add("nonsense")
	s, err := recipes.NewDubboProviders(f.ctx, f.dial().Conn, "/dubbo", "com.example.Greeter")
	f.ok(err)
	defer s.Close()
	if list := s.List(); len(list.Instances) != 2 || len(list.Invalid) != 1 || len(f.picks(s.Pick, 2)) != 1 {
		t.Fatalf("got %+v", list)
	}
	got, err := s.Pick()
	f.ok(err)
	params := got.URL.Query()
	if got.HostPort() != "10.0.0.1:50051" || got.URL.Scheme != "tri" || params.Get("note") != "50%;a+b#c" || params.Get("version") != "1.0" {
		t.Fatalf("got %+v", got)
	}
}
