package command

import (
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/client/recipes"
	"github.com/troupekeeper/troupe/server/feature/clients"
	"github.com/troupekeeper/troupe/server/servertest"
)

const (
	curatorPrefix = "_c_3b2d4c5e-1111-2222-3333-444455556666-"
	kazooPrefix   = "0123456789abcdef0123451234567890"
	dubboProvider = "dubbo%3A%2F%2F10.0.0.7%3A20880%2Forg.example.Greeter%3Fside%3Dprovider%26timestamp%3D"
)

// realLayouts lists how applications use nodes. Each child is created by its own session. It is ephemeral, unless its name starts with =,
// and sequential if its name ends with #. A layout without children is an ephemeral node.
var realLayouts = []struct {
	path     string
	children []string
	own      func(*testing.T, *client.Conn, string) // creates the nodes instead
	recipe   string                                 // empty if the nodes are not a queue
	states   string                                 // the column STATE
	ends     bool                                   // who PATH --end ends the first session
}{
	{path: "/kafka/controller", states: "holds"},
	{path: "/kafka/brokers/ids", children: []string{"0", "1"}, states: "holds,holds"},
	{path: "/kafka/isr_change_notification", children: []string{"=isr_change_#", "=isr_change_#"}, recipe: "queue", states: ","},
	{path: "/kafka/config/changes", children: []string{"=config_change_#", "=config_change_#"}, recipe: "queue", states: ","},
	{path: "/hbase/master", states: "holds"},
	{path: "/hbase/rs", children: []string{"rs1,16020,1767500000000", "rs2,16020,1770000001234"}, states: "holds,holds"},
	{path: "/hbase/backup-masters", children: []string{"m2,16000,1767500000000"}, states: "holds"},
	{path: "/hadoop-ha/ns1", children: []string{"ActiveStandbyElectorLock", "=ActiveBreadCrumb"}, states: "holds"},
	{path: "/dubbo/Greeter/providers", children: []string{dubboProvider + "1767500000000", dubboProvider + "1767500000001"},
		states: "holds,holds"},
	{path: "/solr/live_nodes", children: []string{"10.0.0.1:8983_solr", "10.0.0.2:8983_solr"}, states: "holds,holds"},
	{path: "/solr/overseer_elect/election", children: []string{"720576-10.0.0.1:8983_solr-n_#", "144115-10.0.0.2:8983_solr-n_#"},
		recipe: "election", states: "holds,waits for 1", ends: true},
	{path: "/solr/overseer/collection-queue-work", children: []string{"qnr-#", "=qn-#"}, recipe: "sequence", states: "first,comes after 1"},
	{path: "/flink/default/leader/latch", children: []string{curatorPrefix + "latch-#", curatorPrefix + "latch-#"},
		recipe: "election", states: "holds,waits for 1", ends: true},
	{path: "/flink/default/leader/dispatcher/connection_info", states: "holds"},
	{path: "/curator/mutex", children: []string{curatorPrefix + "lock-#", curatorPrefix + "lock-#"},
		recipe: "lock", states: "holds,waits for 1", ends: true},
	{path: "/curator/rw", children: []string{curatorPrefix + "__READ__#", curatorPrefix + "__READ__#", curatorPrefix + "__WRIT__#"},
		recipe: "read/write lock", states: "reads,reads,waits for 2"},
	{path: "/curator/semaphore/leases", children: []string{curatorPrefix + "lease-#", curatorPrefix + "lease-#"},
		recipe: "semaphore", states: "holds,holds"},
	{path: "/curator/services/mail", children: []string{"3b2d4c5e-1111-2222-3333-444455556666"}, states: "holds"},
	{path: "/curator/group", children: []string{"member0", "member1"}, states: "holds,holds"},
	{path: "/curator/protected", children: []string{curatorPrefix + "node"}, states: "holds"},
	{path: "/curator/queue", children: []string{"=queue-#", "=queue-#"}, recipe: "queue", states: ","},
	{path: "/kazoo/lock", children: []string{kazooPrefix + "__lock__#", kazooPrefix + "__rlock__#"},
		recipe: "read/write lock", states: "holds,waits for 1", ends: true},
	{path: "/kazoo/semaphore", children: []string{kazooPrefix}, states: "holds"},
	{path: "/kazoo/party", children: []string{kazooPrefix + "__party__"}, states: "holds"},
	{path: "/other/workers", children: []string{"thread-#", "block-#"}, recipe: "sequence", states: "first,comes after 1"},
	{path: "/other/single", children: []string{"member_#"}, recipe: "sequence", states: "first"},
	{path: "/other/mixed", children: []string{"member_#", "lock-#"}, recipe: "sequence", states: "first,comes after 1"},
	{path: "/other/seconds", children: []string{"lock-1767500000", "lock-1767500001"}, states: "holds,holds"},
	{path: "/other/copied", children: []string{"=qn-0000000100", "=qn-0000000101", "=at-1770000001234"}, recipe: "queue", states: ","},
	{path: "/own/mutex", recipe: "lock", states: "holds", ends: true, own: func(t *testing.T, c *client.Conn, path string) {
		t.Helper()
		if _, err := recipes.NewMutex(c, path).Lock(t.Context()); err != nil {
			t.Fatal(err)
		}
	}},
	{path: "/own/rw", recipe: "read/write lock", states: "reads", ends: true, own: func(t *testing.T, c *client.Conn, path string) {
		t.Helper()
		if _, err := recipes.NewRWMutex(c, path).RLock(t.Context()); err != nil {
			t.Fatal(err)
		}
	}},
}

// createLayout creates the nodes of an entry of realLayouts.
func createLayout(t *testing.T, m *servertest.Member, path string, children []string) {
	t.Helper()
	nodes := []string{path}
	if len(children) > 0 {
		nodes = nil
	}
	for _, name := range children {
		nodes = append(nodes, path+"/"+name)
	}
	for _, node := range nodes {
		c := m.Connect()
		for i := 1; i < len(node); i++ {
			if node[i] == '/' {
				_, _ = c.Create(t.Context(), node[:i], nil, client.Persistent) // it may exist
			}
		}
		modes := []client.Mode{client.Ephemeral, client.EphemeralSequential}
		if strings.Contains(node, "/=") {
			modes = []client.Mode{client.Persistent, client.PersistentSequential}
		}
		name := strings.NewReplacer("=", "", "#", "").Replace(node)
		if _, err := c.Create(t.Context(), name, nil, modes[strings.Count(node, "#")]); err != nil {
			t.Fatal(err)
		}
	}
}

func TestRealLayouts(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	m := servertest.Standalone(t, "maxClientCnxns=0")
	c := m.Connect()
	ctx := t.Context()
	if _, err := c.Create(ctx, "/controller_epoch", nil, client.Persistent); err != nil {
		t.Fatal(err)
	}
	who := func(args ...string) (string, error) {
		return helpOutput(t, append(append([]string{"who"}, args...), "-s", m.Address())...)
	}
	for _, l := range realLayouts {
		if l.own == nil {
			createLayout(t, m, l.path, l.children)
			continue
		}
		conn, err := client.Dial(ctx, m.Address(), client.Options{Timeout: servertest.Timeout})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = conn.Close() })
		l.own(t, conn, l.path)
	}

	// Kafka's controller guards every write with a check of its epoch.
	id, _ := c.Session()
	r := startTrace(t, "--admin", m.AdminAddress(), "--session", id.String())
	guard := client.CheckOp("/controller_epoch", 0)
	for _, l := range realLayouts {
		_, _ = c.Multi(ctx, guard, client.SetOp(l.path, nil, -1), client.SetOp("/controller_epoch/none", nil, -1))
		r.next("multi /controller_epoch/none " + messages.ErrNoNode.Error())
		_, _ = c.Multi(ctx, client.CheckOp("/controller_epoch", 7), client.SetOp(l.path, nil, -1))
		r.next("multi /controller_epoch " + messages.ErrBadVersion.Error())
		_, _ = c.Multi(ctx, guard, client.SetOp(l.path, nil, -1))
		r.next("multi " + l.path + " ok")
	}
	if err := r.stop(); err != nil {
		t.Error(err)
	}

	var listed clients.Lines
	if err := json.Unmarshal([]byte(m.HTTP("GET", "/console/api/locks", "").Body), &listed); err != nil {
		t.Fatal(err)
	}
	for _, l := range realLayouts {
		var line clients.Line
		if err := json.Unmarshal([]byte(m.HTTP("GET", "/console/api/locks?path="+url.QueryEscape(l.path), "").Body), &line); err != nil {
			t.Fatal(err)
		}
		places := slices.Concat(line.Places, line.Owners)
		states := strings.Split(l.states, ",")
		if (line.Length > 0) != (l.recipe != "") || (l.recipe != "" && line.Recipe != l.recipe) || len(places) != len(states) {
			t.Fatalf("%s: the console gets %+v", l.path, line)
		}
		isListed := slices.ContainsFunc(listed.Lines, func(one clients.Line) bool { return one.Path == l.path })
		if isListed != (l.recipe != "" && l.recipe != clients.RecipeQueue) {
			t.Errorf("%s: in the console's list of locks: %v", l.path, isListed)
		}
		out, err := who(l.path)
		for i, state := range states {
			row := fmt.Sprint(i+1, " ", state, " ", places[i].Session)
			if err != nil || (state != "" && !strings.Contains(strings.Join(strings.Fields(out), " "), row)) {
				t.Errorf("%s: %v, want %q in:\n%s", l.path, err, row, out)
			}
		}
		for _, p := range line.Places {
			if p.Session == 0 {
				continue
			}
			out, err = who(l.path + "/" + p.Name)
			if err != nil || !strings.Contains(out, "in the queue of "+l.path+";") || !strings.Contains(out, " owns ") {
				t.Errorf("%s/%s: %v:\n%s", l.path, p.Name, err, out)
			}
		}
		out, err = who(l.path, "-end")
		if ended := strings.Contains(out, fmt.Sprint("session ", places[0].Session, " has ended")); ended != l.ends || (err == nil) != l.ends {
			t.Errorf("%s -end: %v:\n%s", l.path, err, out)
		}
		if l.path == "/curator/rw" {
			if out, err = who(places[0].Session.String(), "-end"); err != nil || !strings.Contains(out, "it has other holders") {
				t.Errorf("the end of one of two readers: %v:\n%s", err, out)
			}
		}
	}
}
